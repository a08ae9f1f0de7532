internal import class Foundation.NSLock

/// A value that can be replaced while other threads use it. Each of them gets the current one.
///
/// `@unchecked Sendable`: the value is touched under `lock` only.
package final class LockedBox<Value: Sendable>: @unchecked Sendable {
    private let lock = NSLock()
    private var current: Value

    /// Holds `value` until another replaces it.
    package init(_ value: Value) { current = value }

    /// Replaces the value and returns the old one, in one step.
    package func exchange(_ new: Value) -> Value {
        lock.withLock {
            defer { current = new }
            return current
        }
    }

    /// Changes the value in place, in one step.
    package func update<Result>(_ change: (inout Value) -> Result) -> Result { lock.withLock { change(&current) } }

    package var value: Value {
        get { lock.withLock { current } }
        set { lock.withLock { current = newValue } }
    }
}
