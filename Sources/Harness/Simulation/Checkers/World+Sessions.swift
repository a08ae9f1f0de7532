internal import ACSCluster
internal import ACSReplicatedData
internal import ACSReplication
internal import Transport

/// A time to live that a client has given a record.
struct GivenLife {
    /// That of the expiry.
    let stamp: Stamp
    /// The true time at which it ends.
    let end: Int64
    /// Its process has ended on a slow time, which nothing had shown to be slow.
    var isUnknown: Bool = false
}

/// The open requests of `Sessions`, and what the checkers of tokens, write concern and expiry remember.
struct SessionLedger {
    /// Sessions draw from a generator of their own, so that their rate changes no other random choice.
    var generator: SeededGenerator
    var waits: [UInt64: (World, Wait.End) -> Void] = [:]
    var answers: [UInt64: (World, DatabaseResult.Outcome) -> Void] = [:]
    /// The checks of `Stories`, for the time after the healing.
    var endings: [(World) -> Void] = []
    /// The true time of each write with a time to live.
    var renewals: [Stamp: Int64] = [:]
    /// For each record, the lives that clients have given it, in their order.
    var lives: [ByteString: [GivenLife]] = [:]
    /// The tombstones that sweeps have made.
    var sweeps: Set<Graveyard.Create> = []
    /// The nodes that were evicted when a record was swept.
    var evictedAtSweep: [ByteString: Set<NodeID>] = [:]
    private var requestCount: UInt64 = 0

    init(generator: SeededGenerator) { self.generator = generator }

    mutating func nextRequest() -> UInt64 {
        requestCount += 1
        return requestCount
    }

    mutating func pick(_ count: Int) -> Int { Int.random(in: 0..<count, using: &generator) }
}

/// The promises of docs/concurrent-writes.md.
extension World {
    /// The node serves a request with the token of this chain now.
    func checkToken(of chain: Sessions.Chain, on node: SimulatedNode) {
        for row in chain.rows where node.holds(row.key.text) {
            guard let found = node.replica.read(row.key.text), !has(row, found.row) else { continue }
            let excuse: Excuse? =
                excuses.unreliable[row.header.latestStamp.origin] ?? excuses.forgottenKeys[row.key.text]
                ?? (node.disk.isDamaged ? .damage : node.isCopy ? .oldFile : graveyard.excuse(for: row.todo))
            violate(.token, "\(node.name) takes a token, and lacks its write of \(row.key)", of: row, unless: excuse)
        }
    }

    /// A write that has waited for replicas gets its answer. The ledger shows that a write survives while one database
    /// has it.
    func checkConcern(
        _ concern: WriteConcern, _ end: Wait.End, of row: EncodedRow, since began: EngineInstant, on node: SimulatedNode
    ) {
        // A separate site counts itself and the hub, and the hub counts those that hold the row.
        func counts(_ other: SimulatedNode) -> Bool { node.replicates(with: other) && other.holds(row.key.text) }
        func holds(_ other: SimulatedNode) -> Bool {
            counts(other) && (other.discardedAt ?? .zero >= began || has(row, other.replica.rows[row.key.text]))
        }
        // A machine that has got a copy or another node id meanwhile has confirmed with two databases.
        let copies: Int = nodes.count {
            ($0.isCopy ? $0.discardedAt : $0.replacedAt) ?? .zero >= began && has(row, $0.replica.rows[row.key.text])
        }
        let (holders, members): (Int, [SimulatedNode]) = (nodes.count(where: holds) + copies, members.filter(counts))
        let isHit: Bool = excuses.forgottenKeys[row.key.text] != nil
        // Peers may take the write for another one of the same database.
        let isAmbiguous: Bool =
            (excuses.unreliable[node.nodeID] != nil && isHit)
            || nodes.contains { $0.isCopy && $0.nodeID == node.nodeID }
        let excuse: Excuse? = isAmbiguous ? .replicaCount : graveyard.excuse(for: row.todo)
        if holders < end.replicaCount {
            let isDamaged: Bool = isHit && nodes.count { holds($0) || $0.disk.isDamaged } >= end.replicaCount
            let detail: String = "\(node.name) says that \(end.replicaCount) have \(row.key), and \(holders) have it"
            violate(.concern, detail, of: row, unless: isDamaged ? .replicaCount : excuse)
        }
        guard end.cause == .met,
            concern == .all ? end.replicaCount < members.count : end.replicaCount * 2 <= members.count
        else { return }
        let detail: String = "\(node.name) takes \(end.replicaCount) of \(members.count) members for \(concern)"
        violate(.concern, detail, of: row, unless: excuses.isRewound(node.nodeID) ? .replicaCount : nil)
    }

    private func has(_ written: EncodedRow, _ found: EncodedRow?) -> Bool {
        found?.includes(written) == true || graveyard.hasEnded(written.key.text, written.header.presenceStamp)
            || isReplaced(written.record, by: found?.record)
    }

    /// Whether the id was created anew after this delete, or after this version had expired. A node leaves such a version
    /// out of its merge, and a client sees the same as with it.
    private func isReplaced(_ written: UserRecord?, by found: UserRecord?) -> Bool {
        guard let written, let found, !found.isDeleted else { return false }
        let first: Stamp = (found.fields + found.entries).reduce(found.presence.stamp) { min($0, $1.life) }
        let hasEnded: Bool = written.isDeleted || written.expiresAtMilliseconds ?? .max <= first.time.milliseconds
        return hasEnded && written.latestStamp < first
    }

    func noteRenewal(_ row: EncodedRow, for timeToLive: TimeToLive?, on node: SimulatedNode) {
        guard let stamp = row.record?.renewalStamp, stamp == row.header.latestStamp else { return }
        sessions.renewals[stamp] = trueMilliseconds
        guard case .milliseconds(let length)? = timeToLive else { return }
        sessions.lives[row.key.text, default: []].append(GivenLife(stamp: stamp, end: trueMilliseconds + length))
    }

    /// A moved expiry stands for the last life that its node has given.
    func noteLife(ofShifted row: EncodedRow) {
        guard let stamp = row.record?.renewalStamp,
            let last = sessions.lives[row.key.text]?.last(where: { $0.stamp.origin == stamp.origin })
        else { return }
        sessions.renewals[stamp] = sessions.renewals[last.stamp]
        sessions.lives[row.key.text]?.append(GivenLife(stamp: stamp, end: last.end, isUnknown: last.isUnknown))
    }

    /// No client was told of these writes.
    func noteShift(of rows: [EncodedRow]) {
        for row in rows { ledger.noteTime(row.header.latestStamp.time.milliseconds) }
    }

    /// The tombstones of a sweep are no invention, and no client was told of them.
    func noteSweep(_ result: DatabaseResult, on node: SimulatedNode) {
        var tombstones: [Row] = result.attempts.map(\.row.todo)
        for attempt in result.attempts { traces.noteSeen(attempt.before) }
        if case .swept(let records) = result.outcome {
            for record in records { traces.noteSeen(EncodedRow(record).todo) }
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
        guard let expiry = record.expiresAtMilliseconds else { return }
        sessions.evictedAtSweep[record.key.text, default: []].formUnion(dismissed)
        func fail(_ detail: String, of ended: UserRecord, unless excuse: Excuse?) {
            excuses.sweptKeys[record.key.text] = excuse
            violate(.expiry, "\(node.name) sweeps \(record.key)\(detail)", of: EncodedRow(ended), unless: excuse)
        }
        // A clock that is ahead at a start looks like a time in which the node was off.
        let isOutvoted: Bool = isAheadUnnoticed && members.allSatisfy { astray.contains($0.index) }
        let life: GivenLife? = sessions.lives[record.key.text]?.last { $0.stamp == record.renewalStamp }
        if life.map({ $0.end - Self.longestError }) ?? expiry > trueMilliseconds {
            return fail(
                " before its time", of: record, unless: isOutvoted || life?.isUnknown == true ? .wrongClock : nil)
        }
        for other in present {
            guard let theirs = other.replica.rows[record.key.text]?.record, theirs.presence == record.presence,
                case let merged = record.merged(with: theirs), merged.renewalStamp != record.renewalStamp,
                merged.isAlive(at: trueMilliseconds),
                merged.renewalStamp.flatMap({ sessions.renewals[$0] }) ?? .max < life?.end ?? expiry
            else { continue }
            let isOld: Bool = other.isCopy || [node, other].contains { excuses.isRewound($0.nodeID) }
            // An evicted node may have just returned, and have passed its renewal on.
            let sources: [NodeID?] = [other.nodeID, merged.renewalStamp?.origin]
            let excuse: Excuse? =
                sources.contains { $0.map(dismissed.contains) == true }
                ? .evictedRenewal
                : isOutvoted
                    ? .wrongClock : isOld || [node, other].contains(where: \.disk.isDamaged) ? .forgottenRenewal : nil
            fail(", which \(other.name) has renewed", of: merged, unless: excuse)
        }
    }
}

extension UserRecord {
    /// The stamp of the write that has set the record's end.
    var renewalStamp: Stamp? { fields.shown(Self.expiryName)?.stamp }
}
