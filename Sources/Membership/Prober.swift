internal import Transport

/// The pings whose answers this node awaits: its own probes, and indirect pings for other nodes.
struct Prober: Sendable {
    /// What the answer is for.
    private enum Purpose: Sendable {
        case probe(Probe)
        case relay(Relay)
    }

    /// Least time between dials of peers that probe this node while it knows no living member.
    private static let askingBackInterval: Duration = .milliseconds(250)
    private static let maxEvicted = 64
    private static let maxOverdue: Int = 8

    private var sequences: SequenceNumbers
    private var pings: [UInt32: Purpose] = [:]
    /// How many of `pings` are for other nodes.
    private(set) var relayCount = 0
    /// The latest probes whose time has run out. On a long link their answers still come.
    private var overdue: [(sequence: UInt32, probe: Probe)] = []
    private var askingBack = RateWindow(every: askingBackInterval)
    /// The addresses of the latest members that an operator has evicted, or forced to leave.
    private(set) var evicted: [PeerAddress] = []

    init(sequences: SequenceNumbers) { self.sequences = sequences }

    var pingCount: Int { pings.count }
    var probeCount: Int { pings.count - relayCount }

    func isAwaited(_ sequence: UInt32) -> Bool { pings[sequence] != nil }

    // MARK: - Probes

    /// Begins a probe with a fresh random number, so that a peer that has not seen the ping cannot answer it.
    mutating func begin(_ probe: Probe) -> UInt32 {
        let sequence = freshSequence()
        pings[sequence] = .probe(probe)
        return sequence
    }

    func probe(_ sequence: UInt32) -> Probe? {
        if case .probe(let probe)? = pings[sequence] { probe } else { nil }
    }

    mutating func endProbe(_ sequence: UInt32) -> Probe? {
        guard let probe = probe(sequence) else { return nil }
        pings[sequence] = nil
        return probe
    }

    /// Ends a probe that has got no answer in time.
    mutating func giveUp(_ sequence: UInt32) {
        if let probe = endProbe(sequence) { overdue = overdue.suffix(Self.maxOverdue - 1) + [(sequence, probe)] }
    }

    /// The probe that a late answer from `peer` belongs to, once.
    mutating func takeOverdue(_ sequence: UInt32, from peer: PeerAddress) -> Probe? {
        overdue.firstIndex { $0.sequence == sequence && $0.probe.address == peer }.map { overdue.remove(at: $0).probe }
    }

    mutating func endAllProbes() {
        pings = pings.filter { if case .relay = $0.value { true } else { false } }
    }

    /// Notes that helpers were asked, and that `count` of them owe a nack.
    mutating func helpersAsked(_ sequence: UInt32, owingNacks count: Int) {
        setStage(sequence, .indirect(missingNacks: count, askedForNacks: count > 0))
    }

    /// Notes a nack: the helper did not reach the target either.
    mutating func nacked(_ sequence: UInt32) {
        guard case .indirect(let missing, let asked)? = probe(sequence)?.stage, missing > 0 else { return }
        setStage(sequence, .indirect(missingNacks: missing - 1, askedForNacks: asked))
    }

    private mutating func setStage(_ sequence: UInt32, _ stage: Probe.Stage) {
        guard var probe = probe(sequence) else { return }
        probe.stage = stage
        pings[sequence] = .probe(probe)
    }

    private mutating func freshSequence() -> UInt32 {
        while true {
            let sequence = sequences.next()
            if pings[sequence] == nil { return sequence }
        }
    }

    // MARK: - For others

    /// Begins an indirect ping for another node.
    mutating func begin(_ relay: Relay) -> UInt32 {
        let sequence = freshSequence()
        pings[sequence] = .relay(relay)
        relayCount += 1
        return sequence
    }

    mutating func endRelay(_ sequence: UInt32) -> Relay? {
        guard case .relay(let relay)? = pings[sequence] else { return nil }
        pings[sequence] = nil
        relayCount -= 1
        return relay
    }

    /// Whether a peer that probes this node may be dialled now. Each `true` uses up the interval.
    mutating func mayAskBack(at now: EngineInstant) -> Bool { askingBack.take(of: 1, at: now) }

    mutating func noteEvicted(_ addresses: [PeerAddress]) { evicted = (evicted + addresses).suffix(Self.maxEvicted) }

    /// A node at this address has answered a dial, so the two know of each other again.
    mutating func noteDialled(_ peer: PeerAddress) { evicted.removeAll { $0 == peer } }
}

/// One probe under way, identified by the sequence number of its ping.
struct Probe: Sendable {
    enum Stage: Sendable {
        /// An unconfirmed member was pinged; no helpers are asked.
        case confirming
        /// The member was pinged; its ack is awaited.
        case direct
        /// Helpers were asked, and a stream ping was sent. `missingNacks` helpers still owe a nack.
        case indirect(missingNacks: Int, askedForNacks: Bool)
    }

    let target: String
    /// Where the ping went.
    let address: PeerAddress
    fileprivate(set) var stage: Stage
    let began: EngineInstant
    /// When the probe counts as failed.
    let deadline: EngineInstant

    init(of record: MemberRecord, stage: Stage, at now: EngineInstant, deadline: EngineInstant) {
        target = record.name
        address = record.address
        self.stage = stage
        began = now
        self.deadline = deadline
    }
}

/// An indirect ping that this node carries out for another, identified by the sequence number of its own ping.
struct Relay: Sendable {
    let asker: PeerAddress
    /// The asker's sequence number.
    let sequence: UInt32
    let wantsNack: Bool
}
