internal import DequeModule
package import Transport

/// Counts the rows that clients and other programs have written since the start, and that no peer is known to have.
package struct UnsharedWrites: Sendable {
    /// Commits that are told apart. Older ones count as shared only together with a later one.
    static let limit: Int = 1_024
    /// A peer that gets the writes shows that within this time.
    private static let usualDelay: Duration = .seconds(3)

    /// Whether a peer has had all of this node's data since the start, so the writes of earlier starts too.
    package private(set) var hasCompared: Bool = false
    private var written: Int = 0
    private var shared: Int = 0
    /// The unshared commits, each with the stream's head and with `written` after it. One that still syncs has no time, since
    /// no comparison covers it.
    private var commits: Deque<(head: UInt64, written: Int, at: EngineInstant?)> = []
    private var progressAt: EngineInstant = .zero
    private var uncountedAt: EngineInstant?

    /// Whether `count` has all unshared writes.
    package var isComplete: Bool { hasCompared && uncountedAt == nil }

    /// A row counts once for each write.
    package var count: Int { written - shared }

    /// Whether writes wait, and no peer has shown one of them for longer than usual, and than a further `pause`.
    package func isStuck(at now: EngineInstant, after pause: Duration = .zero) -> Bool {
        count > 0 && now - progressAt > Self.usualDelay + pause
    }

    mutating func noteCommit(rowCount: Int, head: UInt64, isStored: Bool, at now: EngineInstant) {
        if count == 0 { progressAt = now }
        written += rowCount
        if commits.count == Self.limit { commits.removeFirst() }
        commits.append((head, written, isStored ? now : nil))
    }

    /// This node's store has all commits so far.
    mutating func noteOwnSync(at now: EngineInstant) {
        for index in commits.indices.reversed() {
            guard commits[index].at == nil else { return }
            commits[index].at = now
        }
    }

    /// Some commits are missing from `count`.
    mutating func noteUncounted(at now: EngineInstant) { uncountedAt = now }

    /// An equal root hash, or a second-hand head of this node's stream, lowers the count.
    mutating func note(_ heartbeat: ReplicationMessage.Heartbeat, isEqual: Bool, own: StreamID, at now: EngineInstant) {
        if isEqual { noteCompared(asOf: now, at: now) }
        note(heartbeat.others, own: own, at: now)
    }

    /// A peer has stored these heads.
    mutating func note(_ heads: [ReplicationMessage.StreamHead], own: StreamID, at now: EngineInstant) {
        for told in heads where told.stream == own { noteStored(upTo: told.head, at: now) }
    }

    /// A peer has stored this node's stream up to `head`.
    private mutating func noteStored(upTo head: UInt64, at now: EngineInstant) {
        while let first = commits.first, first.head <= head {
            (shared, progressAt) = (commits.removeFirst().written, now)
        }
    }

    /// A peer has all data that this node had at `instant`.
    mutating func noteCompared(asOf instant: EngineInstant, at now: EngineInstant) {
        hasCompared = true
        if let uncountedAt, uncountedAt <= instant { self.uncountedAt = nil }
        guard let last = commits.last(where: { $0.at.map { $0 <= instant } == true }) else { return }
        noteStored(upTo: last.head, at: now)
    }
}
