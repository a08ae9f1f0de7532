internal import Transport

/// The hand-over: before this node leaves, it makes sure that another node has all its
/// data, by equal roots or by a walk.
package struct HandOver: Hashable, Sendable {
    /// Together with the end of open requests and the farewell, this is shorter than the time
    /// that a stopping node is given.
    static let limit: Duration = .milliseconds(1_500)

    /// The result of the hand-over.
    package enum End: Hashable, Sendable {
        /// Another node has every write that was acknowledged here.
        case safe
        /// The roster has no other replica.
        case alone
        /// No peer has confirmed in time that it has everything.
        case unsure
    }

    let deadline: EngineInstant
    var end: End?

    init(at now: EngineInstant) { deadline = now + Self.limit }

    /// The end, if it needs no further walk. `isAlone`: the roster has no other replica.
    func verdict(_ table: PeerTable, own: TreeSummary, mark: UInt32, isAlone: Bool, at now: EngineInstant) -> End? {
        if table.isEmpty { return isAlone ? .alone : .unsure }
        let reports = table.peers.lazy.map { table.state($0.nodeID).report }
        if reports.contains(where: { $0.isReady && $0.summary == own && $0.mark == mark }) { return .safe }
        return now < deadline ? nil : .unsure
    }
}
