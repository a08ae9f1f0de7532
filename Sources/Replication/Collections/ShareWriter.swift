package import Transport

/// Chooses the share of a counter that a process adds to.
///
/// A share is a running total, so its writer must know the latest one. A file may be an old copy, or may have lost its last
/// commits. So a process uses the share of its node only once a comparison has proved its data, and a new one otherwise.
package struct ShareWriter: Sendable {
    private let node: NodeID
    private var unproved: UInt64
    private var hasLostRows: Bool = false

    /// For a process that starts at this wall time.
    package init(_ node: NodeID, at wall: WallReading) {
        (self.node, unproved) = (node, Self.writer(after: node.rawValue, at: wall))
    }

    /// Rows may have gone back to earlier versions. The process takes a new share, and keeps it whatever is proved.
    package mutating func noteLoss(at wall: WallReading) {
        (unproved, hasLostRows) = (Self.writer(after: unproved, at: wall), true)
    }

    /// See `WriteTerms.writer`.
    package func writer(isProved: Bool) -> UInt64 { isProved && !hasLostRows ? node.rawValue : unproved }

    private static func writer(after earlier: UInt64, at wall: WallReading) -> UInt64 {
        UInt64(truncatingIfNeeded: SipHash(key0: earlier, key1: UInt64(bitPattern: wall.milliseconds)).hash([]))
    }
}
