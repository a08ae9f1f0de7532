internal import Synchronization

/// A flag that is set and read from any thread.
package final class AtomicFlag: Sendable {
    private let value = Atomic(false)

    /// Creates a flag that is not set.
    package init() {}

    /// Whether the flag is set.
    package var isSet: Bool { value.load(ordering: .acquiring) }

    /// Sets the flag, or clears it. May be called more than once.
    package func set(_ isSet: Bool = true) { value.store(isSet, ordering: .releasing) }

    /// Sets the flag. Returns `true` to the one caller that found it clear.
    package func setFirst() -> Bool { !value.exchange(true, ordering: .acquiringAndReleasing) }
}
