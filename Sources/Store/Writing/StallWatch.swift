/// Tells when a thread that has work makes no progress, since a call to the disk does not return.
///
/// It counts looks, not time. So a process that was paused does not take the pause for a hanging disk.
package struct StallWatch: Sendable {
    /// The time between two looks.
    package static let interval: Duration = .seconds(1)
    /// Looks in a row without progress that count as a stall. So a stall shows after 4 to 5 s: before a peer gives up a
    /// walk with this node, and before this node takes its peers for silent.
    package static let looksThatCount = 4

    private var lastProgress: Int?
    private var stillLooks = 0

    /// A watch that has seen nothing.
    package init() {}

    /// Whether the thread has stood still for `looksThatCount` looks.
    package private(set) var isStalled: Bool = false

    /// Call this once in each `interval`. `progress`: a count that changes with each step of the thread; `nil`: the
    /// thread has no work. `extraLooks`: how much longer than usual a call to the disk may take now.
    package mutating func look(progress: Int?, extraLooks: Int = 0) {
        stillLooks = progress != nil && progress == lastProgress ? stillLooks + 1 : 0
        isStalled = stillLooks >= Self.looksThatCount + extraLooks
        lastProgress = progress
    }
}
