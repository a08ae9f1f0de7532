internal import ACSReplication
internal import Transport

/// Compares this node's wall clock with those of the cluster, and reports relevant changes.
struct ClockGuard: Sendable {
    /// With few peers the clocks are compared after every heartbeat. In larger clusters heartbeats come all the time and
    /// seldom change the result, so this time lies between comparisons.
    private static let interval: Duration = .milliseconds(250)

    private var hold = ClockHold.none
    private(set) var state = ClockState.alone
    private var judgedAt = EngineInstant.zero

    /// Call after heartbeats. Returns effects if the store or an operator has to learn of a change.
    mutating func judge(_ engine: ReplicationEngine, _ moment: Moment) -> [NodeCore.Effect] {
        guard engine.peers.count <= ClusterSize.maxPromptPeers || moment.time - judgedAt >= Self.interval else {
            return []
        }
        judgedAt = moment.time
        let (newHold, newState) = engine.judgeClock(wallMilliseconds: moment.wallMilliseconds, at: moment.time)
        var out: [NodeCore.Effect] = []
        if newHold.isFar(from: hold) {
            hold = newHold
            out.append(.holdClock(newHold))
        }
        if newState.isNews(after: state) {
            state = newState
            out.append(.emit(.clock(newState)))
        }
        return out
    }
}
