internal import Cluster
internal import Replication
internal import Transport

/// The open requests of `Sessions`, and what the checkers of tokens, write concern and expiry remember.
struct SessionLedger {
    /// Sessions draw from a generator of their own, so that their rate changes no other random choice.
    var generator: SeededGenerator
    var waits: [UInt64: (World, Wait.End) -> Void] = [:]
    var writes: [UInt64: (World, EncodedRow) -> Void] = [:]
    /// The ids of databases that were put back to an earlier state, or copied. They vouch for writes that they lack.
    var rewound: Set<NodeID> = []
    /// The true time of each write with a time to live.
    var renewals: [Stamp: Int64] = [:]
    /// The tombstones that sweeps have made.
    var sweeps: Set<Graveyard.Create> = []
    private var requestCount: UInt64 = 0

    init(generator: SeededGenerator) { self.generator = generator }

    mutating func nextRequest() -> UInt64 {
        requestCount += 1
        return requestCount
    }

    mutating func pick(_ count: Int) -> Int { Int.random(in: 0..<count, using: &generator) }
}

/// The promises of docs/consistency.md. None of them holds after damage to a disk.
extension World {
    private var trueMilliseconds: Int64 { NodeClock.epochMilliseconds + now.wholeMilliseconds }

    /// The node serves a request with the token of this chain now.
    func checkToken(of chain: Sessions.Chain, on node: SimulatedNode) {
        guard !ledger.allowsDamage, sessions.rewound.isDisjoint(with: chain.writers.union([node.nodeID])) else {
            return
        }
        for row in chain.rows {
            guard let found = node.replica.read(row.key.text), !has(row, found.row) else { continue }
            return violate(.token, "\(node.name) takes a token, and lacks its write of \(row.key)")
        }
    }

    /// A write that has waited for a majority gets its answer. The ledger shows that a write survives while one database
    /// has it.
    func checkConcern(_ end: Wait.End, of row: EncodedRow, since began: EngineInstant, on node: SimulatedNode) {
        guard !ledger.allowsDamage else { return }
        let holders = nodes.count { $0.discardedAt ?? .zero >= began || has(row, $0.replica.rows[row.key.text]) }
        if holders < end.replicaCount {
            violate(.concern, "\(node.name) says that \(end.replicaCount) have \(row.key), and \(holders) have it")
        }
        if end.cause == .met, end.replicaCount * 2 <= node.replica.gc.state.roster.replicas.count {
            violate(.concern, "\(node.name) takes \(end.replicaCount) for a majority")
        }
    }

    private func has(_ written: EncodedRow, _ found: EncodedRow?) -> Bool {
        found.map { $0.todo.merged(with: written.todo) == $0.todo } == true || graveyard.excuses(written.todo)
    }

    func noteRenewal(_ row: EncodedRow) {
        if row.record?.expiresAtMilliseconds != nil { sessions.renewals[row.header.latestStamp] = trueMilliseconds }
    }

    /// The tombstones of a sweep are no invention, and no client was told of them.
    func noteSweep(_ result: DatabaseResult, on node: SimulatedNode) {
        var tombstones = result.attempts
        if case .swept(let records) = result.outcome {
            tombstones += records.map { EncodedRow($0.swept(by: node.nodeID)).todo }
        }
        for tombstone in tombstones {
            sessions.sweeps.insert(Graveyard.Create(key: tombstone.key, stamp: tombstone.presence.stamp))
            ledger.committed(tombstone, .init(askedAt: now, answeredAt: now, isTimely: false), isAcknowledged: false)
        }
    }

    /// The node has replaced this record by a tombstone.
    func checkSweep(of record: UserRecord, on node: SimulatedNode) {
        say("\(node.name) sweeps \(record.key)")
        guard let expiry = record.expiresAtMilliseconds, !ledger.allowsDamage else { return }
        let roster = Set(node.replica.gc.state.roster.replicas.map(\.nodeID))
        // A node without other replicas has only its own clock, and two wrong clocks may agree.
        guard roster.count > 1, astray.count < 2 || astray.count * 2 < roster.count else { return }
        if expiry > trueMilliseconds { violate(.expiry, "\(node.name) sweeps \(record.key) before its time") }
        for other in nodes where roster.contains(other.nodeID) && !sessions.rewound.contains(other.nodeID) {
            guard let theirs = other.replica.rows[record.key.text]?.record, theirs.presence == record.presence,
                case let merged = record.merged(with: theirs), merged.isAlive(at: trueMilliseconds),
                sessions.renewals[merged.latestStamp] ?? .max < expiry
            else { continue }
            violate(.expiry, "\(node.name) sweeps \(record.key), which \(other.name) has renewed")
        }
    }
}
