internal import Transport

/// The followed streams of other nodes, and which of them moved lately. Beyond the limit
/// the oldest stream is forgotten.
///
/// A stream outlives the membership of its origin. A node that comes back goes on where it was.
struct FollowedStreams: Sendable {
    /// Heads in a heartbeat where all changes go to everyone. Each peer tells that many of them, chosen at random, and
    /// only nodes that are cut off from a writer need them.
    private static let maxDirectHeads = 8

    private let limit: Int
    private var followed: [NodeID: FollowedStream] = [:]
    /// Origins in the order in which they were first followed.
    private var order: [NodeID] = []
    /// Streams that moved lately, and how. Heartbeats tell their heads.
    private var moved: [NodeID: Move] = [:]
    /// The heads that the answer of the first sync's donor covers; `nil`: no answer yet.
    private var answer: [NodeID: ReplicationMessage.StreamHead]?
    /// The whole answer has come and is in the store.
    private var hasAnswer = false

    private struct Move: Sendable {
        var at: EngineInstant
        var isEpidemic: Bool
    }

    init(limit: Int) { self.limit = limit }

    var count: Int { followed.count }
    var movedCount: Int { moved.count }
    /// Numbers remembered beyond gaps, in the stream with the most of them.
    var maxPendingCount: Int { followed.values.reduce(0) { max($0, $1.window.pendingCount) } }

    subscript(origin: NodeID) -> FollowedStream? { followed[origin] }

    /// Changes a stream in place; `nil`: it is not followed.
    @discardableResult
    mutating func update<Result>(_ origin: NodeID, _ body: (inout FollowedStream) -> Result) -> Result? {
        guard let index = followed.index(forKey: origin) else { return nil }
        return body(&followed.values[index])
    }

    /// Whether the change with this number of this start has arrived, or came by a reconciliation.
    func has(_ sequence: UInt64, of id: StreamID) -> Bool {
        followed[id.origin].map { $0.start == id.start && $0.window.has(sequence) } ?? false
    }

    /// Whether a later start of the origin is followed.
    func isOfEarlierStart(_ id: StreamID) -> Bool { followed[id.origin].map { $0.start > id.start } ?? false }

    /// Follows the stream if it is not followed yet, and notes that it has come to `head`. A new stream is followed
    /// from where the donor's answer ends. `isSyncing`: the answer may still come, and is expected to
    /// bring all changes sent before now.
    mutating func open(_ id: StreamID, head: UInt64, isSyncing: Bool) {
        let known = followed[id.origin]
        if let known {
            guard id.start > known.start else {
                if id.start == known.start { update(id.origin) { $0.noteEnd(head) } }
                return
            }
        } else {
            order.append(id.origin)
            if order.count > limit { followed[order.removeFirst()] = nil }
        }
        let isUnanswered = isSyncing && answer == nil && known == nil
        var window = StreamWindow(head: isUnanswered ? head : min(head, answered(id)))
        window.noteEnd(head)
        followed[id.origin] = FollowedStream(start: id.start, window: window, isExpectant: isSyncing && known == nil)
    }

    /// Changes of any stream may have gone from the store.
    mutating func noteAllLost() {
        hasAnswer = false
        for origin in order { update(origin) { $0.noteLost() } }
    }

    // MARK: The first sync

    /// Whether a donor has accepted, and its answer has not failed.
    var isAnswered: Bool { answer != nil }

    /// Follows each stream anew from its end, as if its changes reached this node only from now on.
    mutating func skipToEnds() {
        followed = followed.mapValues { stream in
            // A reconciliation under way has noted the count of losses, so that count stays.
            var window = stream.window
            window.repaired(upTo: window.end, lossCount: window.lossCount)
            return FollowedStream(start: stream.start, window: window, isExpectant: true)
        }
    }

    private func answered(_ id: StreamID) -> UInt64 {
        guard let told = answer?[id.origin], told.stream.start == id.start else { return 0 }
        return told.head
    }

    /// The donor's answer brings the changes up to these heads, and none of a stream without a head. Returns the
    /// origins of streams with gaps, in order.
    mutating func expect(_ heads: [ReplicationMessage.StreamHead]) -> [NodeID] {
        hasAnswer = false
        answer = Dictionary(heads.prefix(ReconciliationMessage.maxHeads).map { ($0.stream.origin, $0) }) { first, _ in
            first
        }
        for (origin, stream) in followed {
            let first = answered(StreamID(origin: origin, start: stream.start))
            update(origin) { $0.expect(upTo: first) }
        }
        return followed.keys.filter { followed[$0]?.hasGap == true }.sorted()
    }

    /// No answer has come, or only a part of it.
    mutating func expectNothing() { answer = nil }

    /// The whole answer has come.
    mutating func noteAnswered() { hasAnswer = true }

    /// How far these streams have come, counting only changes in the store. `firstUnmerged`: the lowest number of each
    /// stream that is not in the store yet.
    func storedHeads(
        of origins: some Sequence<NodeID>, firstUnmerged: [StreamID: UInt64]
    ) -> [ReplicationMessage.StreamHead] {
        origins.compactMap { storedHead(of: $0, firstUnmerged: firstUnmerged) }
    }

    /// The same for one stream.
    func storedHead(of origin: NodeID, firstUnmerged: [StreamID: UInt64]) -> ReplicationMessage.StreamHead? {
        guard let stream = followed[origin] else { return hasAnswer ? answer?[origin] : nil }
        // Changes that were given up, or sent before this node followed the stream, may be missing in the store.
        guard !stream.window.isDamaged, !stream.lacksBeginning else { return nil }
        let id = StreamID(origin: origin, start: stream.start)
        return .init(stream: id, head: min(stream.window.head, firstUnmerged[id].map { $0 - 1 } ?? .max))
    }

    /// Follows the stream anew, from the head that its origin tells. Earlier changes may be lost.
    mutating func reopen(_ id: StreamID, head: UInt64) {
        var window = StreamWindow(head: head)
        window.noteLost()
        followed[id.origin] = FollowedStream(start: id.start, window: window)
    }

    // MARK: Heads

    mutating func noteMoved(_ origin: NodeID, isEpidemic: Bool, at now: EngineInstant) {
        moved[origin] = Move(at: now, isEpidemic: isEpidemic)
    }

    /// Heads of the streams that moved lately, or of some of them chosen at random, counting only changes in the store.
    /// `firstUnmerged`: as for `storedHeads`.
    mutating func movedHeads(
        _ configuration: ReplicationConfiguration, firstUnmerged: [StreamID: UInt64],
        using generator: inout SeededGenerator, at now: EngineInstant
    ) -> [ReplicationMessage.StreamHead] {
        guard !moved.isEmpty else { return [] }
        moved = moved.filter { now - $0.value.at < configuration.headsInterval && followed[$0.key] != nil }
        let isEpidemic = moved.values.contains(where: \.isEpidemic)
        let limit = min(configuration.maxHeads, isEpidemic ? .max : Self.maxDirectHeads)
        var origins = moved.keys.sorted()
        if origins.count > limit { origins.shuffle(using: &generator) }
        return storedHeads(of: origins.prefix(limit), firstUnmerged: firstUnmerged)
    }
}
