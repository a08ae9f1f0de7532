internal import ACSReplicatedData
internal import Transport

/// What may account for a life of a record that has ended without a delete.
struct LifeLedger {
    /// The record after each write.
    private(set) var versions: [ByteString: [(record: UserRecord, isAcknowledged: Bool)]] = [:]
    /// The registers whose last copy went with a database.
    private var lost: [ByteString: Set<UserRecord.Field>] = [:]
    /// All copies that nodes have rescued.
    var rescued: [ByteString: Set<UserRecord>] = [:]

    mutating func note(_ record: UserRecord, isAcknowledged: Bool) {
        versions[record.key.text, default: []].append((record, isAcknowledged))
    }

    mutating func noteLoss(of record: UserRecord, survivors: [UserRecord]) {
        for write in writes(to: record.key.text)
        where record.settles(write) && !survivors.contains(where: { $0.holds(write) }) {
            lost[record.key.text, default: []].insert(write)
        }
    }

    /// The registers of acknowledged writes. One of the old form does not name its create, so that of its record counts.
    func writes(to key: ByteString, createdSince start: Stamp = .least) -> [UserRecord.Field] {
        (versions[key] ?? []).filter { $0.isAcknowledged && $0.record.presence.stamp >= start }.flatMap(
            \.record.written)
    }

    /// The earliest end that this write or a later one has given to the lives before `end`.
    func expiry(of write: UserRecord.Field, _ key: ByteString, before end: Stamp) -> Int64? {
        (versions[key] ?? []).map(\.record).filter { $0.latestStamp >= write.stamp && $0.life < end }
            .compactMap(\.expiresAtMilliseconds).min()
    }

    /// Whether the last write to this life was acknowledged, had this write, and has left it alive beyond that time.
    func isRenewed(_ write: UserRecord.Field, of key: ByteString, beyond milliseconds: Int64) -> Bool {
        let all: [(record: UserRecord, isAcknowledged: Bool)] = (versions[key] ?? []).filter {
            $0.record.life == write.life
        }
        guard let (last, isAcknowledged) = all.max(by: { $0.record.latestStamp < $1.record.latestStamp }) else {
            return false
        }
        return isAcknowledged && last.holds(write) && last.isAlive(at: milliseconds)
            && last.written.contains { $0.name == UserRecord.expiryName }
    }

    /// Whether a version with this write had expired before a create on a node that knew nothing of it.
    func hasExpired(_ write: UserRecord.Field, of key: ByteString) -> Bool {
        (versions[key] ?? []).contains { record, _ in
            let create: Stamp = record.presence.stamp
            return record.since <= write.life && create > write.life
                && expiry(of: write, key, before: create) ?? .max <= create.time.milliseconds
        }
    }

    func excuse(for write: UserRecord.Field, of key: ByteString) -> Excuse? {
        if rescued[key]?.contains(where: { $0.holds(write) }) == true { return .secondCreate }
        return lost[key]?.contains(write) == true ? .lostDisk : nil
    }
}

/// A create erases nothing that nobody has deleted.
extension World {
    func noteRescues(among rows: [EncodedRow], on node: SimulatedNode) {
        for row in rows where row.record?.isEndPresumed == true || row.record?.marks.isEmpty == false || row.hasNotes {
            if let copy = node.replica.rescued(row.key) { lives.rescued[row.key.text, default: []].insert(copy) }
        }
    }

    /// After the healing: each write under a presumed end was deleted, has expired, or is in a rescued copy.
    func checkPresumedEnds() {
        let rows: [EncodedRow] = reference.replica.sortedRows
        for node in present { noteRescues(among: rows, on: node) }
        let latest: Int64 = max(ledger.latestMilliseconds, trueMilliseconds)
        for record in rows.compactMap(\.record) where record.isEndPresumed {
            let key: ByteString = record.key.text
            guard let end = ledger.todos[key]?.ends.possible, end < record.since else { continue }
            for write in lives.writes(to: key, createdSince: end) where write.life < record.since {
                // The repeat of a keyed create has written the same again.
                if repeats.knows(key), record.fields.shown(write.name)?.value == write.value { continue }
                let hasEnded: Bool = lives.expiry(of: write, key, before: record.since) ?? .max <= latest
                guard !hasEnded || lives.isRenewed(write, of: key, beyond: latest) else { continue }
                if let excuse = lives.excuse(for: write, of: key) ?? graveyard.excuse(for: key, life: write.life) {
                    excuses.exempt(.init(key: key, stamp: write.stamp), excuse)
                } else {
                    violate(.lostWrite, "a create has erased the write to \(key) at \(write.stamp)")
                }
            }
            ledger.noteEnd(of: key, upTo: record.since)
        }
    }
}

extension UserRecord {
    /// The registers of the latest write.
    var written: [Field] {
        let stamp: Stamp = latestStamp
        return (fields + entries).filter { $0.stamp == stamp && !$0.isNote }
    }
}
