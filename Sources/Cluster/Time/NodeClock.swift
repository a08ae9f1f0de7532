internal import ACSReplicatedData
internal import ACSReplication
internal import Transport

/// Runs the `Timekeeper` of a member: it decides when to judge the clock, and carries the readings in heartbeats.
struct NodeClock: Sendable {
    private static let judgementInterval: Duration = .milliseconds(250)

    private(set) var timekeeper: Timekeeper
    private var nextJudgement: EngineInstant = .zero

    init(_ timekeeper: Timekeeper) { self.timekeeper = timekeeper }

    func reading(at moment: Moment) -> WallReading {
        timekeeper.hold.reading(moment.clockMilliseconds, at: moment.time)
    }

    /// Judges four times a second, and at once after `isNews`. Returns whether the node's time may have changed.
    mutating func judge(
        isNews: Bool, _ replication: inout ReplicationEngine, _ moment: Moment, _ out: inout [NodeCore.Effect]
    ) -> Bool {
        guard isNews || moment.time >= nextJudgement else { return false }
        nextJudgement = moment.time + Self.judgementInterval
        let effects: [Timekeeper.Effect] = timekeeper.advance(
            moment.clockMilliseconds, peers: replication.peers, replicaCount: replication.otherReplicaCount,
            at: moment.time)
        out += effects.map(NodeCore.Effect.init)
        return !effects.isEmpty
    }

    /// The broadcast of a heartbeat, with this node's reading and its claim about the time.
    func broadcast(_ heartbeat: ReplicationMessage.Heartbeat, at moment: Moment) -> NodeCore.Effect {
        let message: [UInt8] = ReplicationMessage.encode(timed(heartbeat, at: moment))
        return .broadcast(message, on: .replication, BroadcastOptions(replacing: "heartbeat", isRepeated: false))
    }

    /// The same for each of these peers alone.
    func send(_ heartbeat: ReplicationMessage.Heartbeat, to peers: [PeerAddress], at moment: Moment)
        -> [NodeCore.Effect]
    {
        let message: [UInt8] = ReplicationMessage.encode(timed(heartbeat, at: moment))
        return peers.map { .send(message, on: .replication, to: $0) }
    }

    private func timed(_ heartbeat: ReplicationMessage.Heartbeat, at moment: Moment) -> ReplicationMessage.Heartbeat {
        var heartbeat: ReplicationMessage.Heartbeat = heartbeat
        // The reading 0 stands for none.
        heartbeat.wallMilliseconds = UInt64(max(MachineClock.clamped(moment.clockMilliseconds), 1))
        heartbeat.others = [timekeeper.claim(moment.clockMilliseconds, at: moment.time).head] + heartbeat.others
        return heartbeat
    }

    /// A peer's heartbeat has just come.
    mutating func note(_ heartbeat: ReplicationMessage.Heartbeat, at now: EngineInstant) {
        timekeeper.note(heartbeat.wallMilliseconds, heartbeat.others, of: heartbeat.stream.origin, at: now)
    }

    mutating func expiriesShifted(isDone: Bool, at now: EngineInstant) {
        timekeeper.expiriesShifted(isDone: isDone, at: now)
    }

    /// Saves the time for the next start.
    mutating func save(at now: EngineInstant) -> NodeCore.Effect { NodeCore.Effect(timekeeper.save(at: now)) }
}

extension NodeCore.Effect {
    fileprivate init(_ effect: Timekeeper.Effect) {
        switch effect {
        case .hold(let hold): self = .holdClock(hold)
        case .save(let time): self = .collect(.keep(time))
        case .shift(let shift): self = .shiftExpiries(shift)
        case .report(let state): self = .emit(.clock(state))
        }
    }
}
