internal import Synchronization

/// A number that any thread adds to.
package final class AtomicCount: Sendable {
    private let count = Atomic(0)

    package init() {}

    /// The sum of everything added.
    package var value: Int { count.load(ordering: .relaxed) }

    /// `amount` may be negative.
    package func add(_ amount: Int = 1) { count.wrappingAdd(amount, ordering: .relaxed) }
}
