package import Transport

/// Finds the nodes that run and can only dial out, as behind NAT: this node fails to reach them again and again, and they
/// give signs of life in between. It only observes.
struct DialOutWatch: Sendable {
    /// A crash causes one round, and a cut that ends at a bad moment two.
    private static let roundsThatCount: Int = 3
    /// Rounds that are further apart have different causes.
    private static let roundMemory: Duration = .seconds(120)
    /// A node that gives no sign of life for this long may be down.
    static let lifeMemory: Duration = .seconds(60)
    /// Any host can invent names. Further ones are not watched.
    static let limit: Int = 64

    private struct Entry {
        var rounds: Int = 1
        var roundAt: EngineInstant
        /// The first sign of life since `roundAt`.
        var answeredAt: EngineInstant?
        var livedAt: EngineInstant?

        func isProved(at now: EngineInstant) -> Bool {
            rounds >= roundsThatCount && livedAt.map { now - $0 < lifeMemory } == true
        }
    }

    private var entries: [String: Entry] = [:]

    var count: Int { entries.count }

    /// Sorted.
    func names(at now: EngineInstant) -> [String] { entries.filter { $0.value.isProved(at: now) }.keys.sorted() }

    /// The node has dialled this one, or has answered a ping itself.
    mutating func lived(_ name: String, at now: EngineInstant) {
        guard var entry = entries[name] else { return }
        (entry.answeredAt, entry.livedAt) = (entry.answeredAt ?? now, now)
        entries[name] = entry
    }

    /// An attempt to reach the node has failed, after `lasted` at most. It counts if it began after a sign of life.
    mutating func failed(_ name: String, lasted: Duration, at now: EngineInstant) {
        guard var entry = entries[name] else {
            if entries.count < Self.limit { entries[name] = Entry(roundAt: now) }
            return
        }
        guard let answeredAt = entry.answeredAt, now - answeredAt >= lasted else { return }
        (entry.rounds, entry.roundAt, entry.answeredAt) = (entry.rounds + 1, now, nil)
        entries[name] = entry
    }

    /// This node has reached the other one, or that one has started anew.
    mutating func forget(_ name: String) { entries[name] = nil }

    mutating func sweep(at now: EngineInstant) {
        entries = entries.filter { $0.value.isProved(at: now) || now - $0.value.roundAt < Self.roundMemory }
    }
}

extension MembershipEngine {
    /// The transports give a dial 5 s.
    private static let longestDial: Duration = .seconds(6)

    /// The names of the nodes that can only dial out, sorted. This node is among them if its peers answer it, and none reaches it.
    package var dialOutOnly: [String] {
        let names: [String] = dialOuts.names(at: clock.time)
        return own.reachability.onlyDialsOut(at: clock.time) ? (names + [local.name]).sorted() : names
    }

    /// Call this when an exchange that this node dialled has opened, was refused, or got no answer.
    package mutating func noteDial(to address: PeerAddress, isOpen: Bool) {
        guard !isOpen || dialOuts.count > 0,
            let slot = table.livingSlot(at: address) ?? table[.retired].first(where: { table[$0].address == address }),
            table[slot].nodeID != nil
        else { return }
        let name: String = table[slot].name
        if isOpen { dialOuts.forget(name) } else { dialOuts.failed(name, lasted: Self.longestDial, at: clock.time) }
    }

    /// Call this before the caller's list is merged. A caller below its known incarnation has started anew.
    mutating func noteCall(of caller: AliveBody) {
        let isRestarted: Bool =
            table.slot(named: caller.node).map { caller.incarnation < table[$0].incarnation } ?? false
        if isRestarted { dialOuts.forget(caller.node) } else { dialOuts.lived(caller.node, at: clock.time) }
    }
}
