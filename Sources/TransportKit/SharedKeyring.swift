internal import class Foundation.NSLock
public import Keys

/// The keyring of a running node. The node replaces the ring, and its plugin follows.
///
/// A ring that accepts clear messages never changes, and no other ring begins to accept them.
///
/// `@unchecked Sendable`: `lock` guards the mutable state.
public final class SharedKeyring: @unchecked Sendable {
    private let lock = NSLock()
    private var ring: Keyring
    private var follower: (@Sendable (Keyring) -> Void)?

    /// Begins with `ring`.
    public init(_ ring: Keyring) { self.ring = ring }

    /// The ring at this moment.
    public var current: Keyring { lock.withLock { ring } }

    /// Calls `follower` with each later ring, in order, instead of any earlier follower. `follower` must neither wait
    /// nor use this object.
    public func follow(_ follower: @escaping @Sendable (Keyring) -> Void) {
        lock.withLock { self.follower = follower }
    }

    /// Replaces the ring. Neither the old ring nor the new one may accept clear messages.
    public func replace(with new: Keyring) {
        lock.withLock {
            precondition(!ring.acceptsClear, "the ring \(ring.names) is replaced")
            precondition(!new.acceptsClear, "the new ring is \(new.names)")
            ring = new
            follower?(new)
        }
    }
}
