internal import Transport

/// The hand-over: before this node leaves, it makes sure that another node has all its
/// data, by equal roots or by a walk.
package struct HandOver: Hashable, Sendable {
    /// Together with the end of open requests and the farewell, this is shorter than the time
    /// that a stopping node is given.
    static let limit: Duration = .milliseconds(1_500)
    private static let retry: Duration = .milliseconds(200)
    /// After this time without an end of the walk, another peer is asked too, since the first may be gone.
    private static let patience: Duration = .milliseconds(400)
    /// Peers that are asked at the same time, at most.
    static let maxWalks = 3

    /// The result of the hand-over.
    package enum End: Hashable, Sendable {
        /// Another node has every write that was acknowledged here.
        case safe
        /// The roster has no other replica.
        case alone
        /// No peer has confirmed in time that it has everything.
        case unsure
    }

    private let deadline: EngineInstant
    /// Peers with a walk of the hand-over under way.
    private var walkingWith: Set<NodeID> = []
    /// When the last of these walks began; `nil`: the next one may begin.
    private var lastBegin: EngineInstant?
    private var retryAt: [NodeID: EngineInstant] = [:]
    private(set) var end: End?

    init(at now: EngineInstant) { deadline = now + Self.limit }

    /// The next instant at which `advance` has work; `nil`: the hand-over has ended.
    var nextDeadline: EngineInstant? {
        guard end == nil else { return nil }
        let next = lastBegin.map { $0 + Self.patience } ?? retryAt.values.min()
        return next.map { min($0, deadline) } ?? deadline
    }

    /// Chooses the next peer to walk with, or notes the end. `isAlone`: the roster has no other replica.
    mutating func advance(
        _ table: PeerTable, own: TreeSummary, mark: UInt32, isAlone: Bool, using generator: inout SeededGenerator,
        at now: EngineInstant
    ) -> ReplicationPeer? {
        guard end == nil else { return nil }
        if table.isEmpty {
            end = isAlone ? .alone : .unsure
        } else if table.peers.contains(where: { Self.hasAll(table.state($0.nodeID).report, own, mark) }) {
            end = .safe
        } else if now >= deadline {
            end = .unsure
        }
        guard end == nil else { return nil }
        if let begin = lastBegin, now < begin + Self.patience { return nil }
        lastBegin = nil
        guard walkingWith.count < Self.maxWalks else {
            lastBegin = now
            return nil
        }
        retryAt = retryAt.filter { table.has($0.key) && $0.value > now }
        let free = table.peers.filter { retryAt[$0.nodeID] == nil && !table.isWalking($0.nodeID) }
        let synced = free.filter { table.state($0.nodeID).report.isSynced }
        guard let chosen = (synced.isEmpty ? free : synced).randomElement(using: &generator) else {
            // Earlier walks are under way with all peers. They began before the hand-over, so they do not count.
            if retryAt.isEmpty, let peer = table.peers.first { retryAt[peer.nodeID] = now + Self.retry }
            return nil
        }
        walkingWith.insert(chosen.nodeID)
        lastBegin = now
        return chosen
    }

    mutating func walkFinished(with node: NodeID) {
        if walkingWith.remove(node) != nil, end == nil { end = .safe }
    }

    mutating func walkFailed(with node: NodeID, at now: EngineInstant) {
        guard walkingWith.remove(node) != nil else { return }
        retryAt[node] = now + Self.retry
        lastBegin = nil
    }

    private static func hasAll(_ report: PeerReport, _ own: TreeSummary, _ mark: UInt32) -> Bool {
        report.isReady && report.summary == own && report.mark == mark
    }
}
