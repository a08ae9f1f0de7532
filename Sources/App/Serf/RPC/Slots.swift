internal import class Foundation.NSLock

/// A limit that event loops and tasks share.
///
/// `@unchecked Sendable`: the count is touched under `lock` only.
final class Slots: @unchecked Sendable {
    private let lock = NSLock()
    private var freeCount: Int

    init(_ count: Int) { freeCount = count }

    /// `false` if no slot is free.
    func take() -> Bool {
        lock.withLock {
            guard freeCount > 0 else { return false }
            freeCount -= 1
            return true
        }
    }

    func release() { lock.withLock { freeCount += 1 } }
}
