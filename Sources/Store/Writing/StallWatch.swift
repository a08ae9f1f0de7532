/// Tells when a thread that has work makes no progress, since a call to the disk does not return.
///
/// It counts looks, not time. So a process that was paused does not take the pause for a hanging disk.
package struct StallWatch: Sendable {
    /// The time between two looks.
    package static let interval: Duration = .seconds(1)
    /// Looks in a row without progress that count as a stall. So a stall shows after 4 to 5 s: before a peer gives up a
    /// walk with this node, and before this node takes its peers for silent.
    package static let looksThatCount = 4

    /// Looks in a row without progress that count as for good.
    private static let lastingLooks: Int = 60
    /// The slowest card writes this much between two looks.
    private static let leastBytesPerLook: Int64 = 256 << 10
    /// One step of SQLite may sort or drop a whole table. A thread that computes for ten minutes without a step is in a loop.
    private static let maxComputingLooks: Int = 600

    private var lastProgress: Int?
    private var stillLooks = 0
    private var computingLooks: Int = 0

    /// A watch that has seen nothing.
    package init() {}

    /// Whether the thread has stood still for `looksThatCount` looks.
    package private(set) var isStalled: Bool = false

    /// Whether it has stood still for so long that no slow disk explains it.
    package private(set) var isStuck: Bool = false

    /// Call this once in each `interval`. `progress`: a count that changes with each step of the thread; `nil`: the
    /// thread has no work. `isComputing`: it has used the processor since the last look. `extraLooks`: how much longer than
    /// usual a call to the disk may take now. `bytes`: the most that such a call may have to write.
    package mutating func look(progress: Int?, isComputing: Bool = false, extraLooks: Int = 0, bytes: Int64 = 0) {
        let isInSameStep: Bool = progress != nil && progress == lastProgress
        stillLooks = isInSameStep && !isComputing ? stillLooks + 1 : 0
        computingLooks = isInSameStep ? computingLooks + (isComputing ? 1 : 0) : 0
        isStalled = stillLooks >= Self.looksThatCount + extraLooks
        let patience: Int = Self.lastingLooks + Int(bytes / Self.leastBytesPerLook)
        isStuck = stillLooks >= patience || computingLooks >= Self.maxComputingLooks
        lastProgress = progress
    }
}
