internal import ACSReplication
internal import Transport

/// The increments and texts that clients have written to records. Increments add up, and a text leaves a trace.
struct TraceLedger {
    /// An increment that a node has taken, and has not refused since.
    struct Increment {
        let origin: NodeID
        /// The record after the write; `nil`: the outcome is unknown.
        var record: UserRecord?
        var isAcknowledged: Bool = false
    }

    /// By key and amount. No two requests have the same amount.
    var increments: [ByteString: [Int64: Increment]] = [:]
    /// The acknowledged writes of a text.
    var texts: [ByteString: [UserRecord.Field]] = [:]
    /// The texts that a later write or delete has replaced on a node that showed them.
    var seen: Set<ExcuseLedger.Write> = []
    /// Earlier texts of a key need no trace. The write with this stamp had the old form, or an unknown outcome.
    var untracedUpTo: [ByteString: Stamp] = [:]
    /// The records of conflicts that went with a database.
    var lostConflicts: Set<ByteString> = []
    var lastAmount: Int64 = 0

    mutating func noteUntraced(_ key: ByteString, upTo stamp: Stamp) {
        untracedUpTo[key] = max(stamp, untracedUpTo[key] ?? stamp)
    }
}

/// The promises of counters and of history.
extension World {
    private static let endOfTime: Stamp = Stamp(time: HybridTime(rawValue: .max), origin: NodeID(0))

    /// The amount for a write of these keys.
    func sendIncrement(to keys: [String], on node: SimulatedNode) -> Int64 {
        traces.lastAmount += 1
        for key in keys {
            traces.increments[ByteString(key), default: [:]][traces.lastAmount] = .init(origin: node.nodeID)
        }
        return traces.lastAmount
    }

    func noteTraces(of write: ClientWrite, _ result: DatabaseResult, isAcknowledged: Bool) {
        for attempt in result.attempts { traces.noteUntraced(attempt.key, upTo: attempt.latestStamp) }
        if case .refused = result.outcome, let amount = write.increment, result.attempts.isEmpty {
            for key in write.batch + [write.key] { traces.increments[key]?[amount] = nil }
        }
        guard case .written(let row, let before) = result.outcome, let record = row.record else { return }
        let (key, text): (ByteString, UserRecord.Field?) = (row.key.text, record.fields.shown(Things.text))
        if let amount = write.increment, !record.isDeleted {
            traces.increments[key]?[amount]?.record = record
            traces.increments[key]?[amount]?.isAcknowledged = isAcknowledged
        }
        if record.marks.isEmpty { noteUntraced(key) }
        if let old = before?.text?.stamp, old != text?.stamp { traces.seen.insert(.init(key: key, stamp: old)) }
        if isAcknowledged, let text, text.stamp == record.latestStamp { traces.texts[key, default: []].append(text) }
    }

    /// The checker does not know what some write to this key has seen.
    func noteUntraced(_ key: ByteString) { traces.noteUntraced(key, upTo: Self.endOfTime) }

    /// A database is thrown away or damaged, and with it what no other one has.
    func exemptTraces(in lost: any Replica, survivors: [[ByteString: EncodedRow]]) {
        for (key, row) in lost.rows {
            guard let record = row.record else { continue }
            let others: [UserRecord] = survivors.compactMap { $0[key]?.record }
            if Conflict.isKey(row.key), others.isEmpty { traces.lostConflicts.insert(key) }
            if let text = record.fields.shown(Things.text),
                !others.contains(where: { $0.fields.shown(Things.text) == text })
            {
                traces.seen.insert(.init(key: key, stamp: text.stamp))
            }
            for (amount, increment) in traces.increments[key] ?? [:] where increment.isAcknowledged {
                guard let written = increment.record,
                    let share = written.entries.first(where: { $0.stamp == written.latestStamp }),
                    record.settles(share), !others.contains(where: { $0.settles(share) })
                else { continue }
                traces.increments[key]?[amount]?.isAcknowledged = false
                excuses.exempt(.init(key: key, stamp: share.stamp), .lostDisk)
            }
        }
    }

    /// After the healing.
    func checkTraces() {
        let rows: [ByteString: EncodedRow] = present[0].replica.rows
        for key in traces.increments.keys.sorted() {
            guard let record = rows[key]?.record, !record.isDeleted, graveyard.contested[key] == nil,
                excuses.forgottenKeys[key] != .damage
            else { continue }
            checkSum(of: record)
        }
        for (key, texts) in traces.texts.sorted(by: { $0.key < $1.key }) {
            for text in texts where text.stamp > traces.untracedUpTo[key] ?? .least {
                checkTrace(of: text, key, in: rows)
            }
        }
    }

    /// An increment counts once. It may be lost if a delete has ended a life that its record had.
    private func checkSum(of record: UserRecord) {
        let (key, sum): (ByteString, Int64) = (record.key.text, record[Things.count].count)
        let ends: (certain: Stamp, possible: Stamp) = ledger.todos[key]?.ends ?? (.least, .least)
        var (least, most, excusable): (Int64, Int64, [(ExcuseLedger.Write, Excuse, Int64)]) = (0, 0, [])
        for (amount, increment) in traces.increments[key] ?? [:] {
            if increment.record.map({ $0.life >= ends.certain }) ?? true { most += amount }
            guard increment.isAcknowledged, let written = increment.record,
                written.entries.allSatisfy({ $0.life >= ends.possible })
            else { continue }
            least += amount
            // A node that has forgotten its share may overwrite it.
            if let excuse = excuses.unreliable[increment.origin] {
                excusable.append(
                    (.init(key: key, stamp: written.latestStamp), excuse == .damage ? .damage : .oldShare, amount))
            }
        }
        guard sum < least || sum > most else { return }
        guard sum <= most, sum >= least - excusable.reduce(0, { $0 + $1.2 }) else {
            return violate(.counter, "\(key) counts \(sum), and clients have added \(least) to \(most)")
        }
        for (write, excuse, _) in excusable { excuses.exempt(write, excuse) }
    }

    /// A text is current, was replaced by a write that had seen it, is a listed conflict, or has lost to an equal text.
    private func checkTrace(of text: UserRecord.Field, _ key: ByteString, in rows: [ByteString: EncodedRow]) {
        let write: ExcuseLedger.Write = .init(key: key, stamp: text.stamp)
        guard !traces.seen.contains(write), rows[key]?.record?.fields.shown(Things.text)?.stamp != text.stamp else {
            return
        }
        let conflict: Conflict = Conflict(
            key: Things.key(key), field: text.name, lost: text.value, kept: .null, stamp: text.stamp)
        let own: ByteString = conflict.ownKey.text
        guard rows[own]?.record.flatMap(Conflict.init)?.lost != text.value,
            ledger.todos[key]?.text.contains(where: {
                $0.stamp != text.stamp && $0.value.utf8.elementsEqual(text.value.bytes)
            }) != true
        else { return }
        let isRescued: Bool = nodes.contains { $0.rescued.contains(key) || $0.rescued.contains(own) }
        let isCollected: Bool = graveyard.hasEnded(key, text.life) && (graveyard.expectsGuests || hasShortRetention)
        let excuse: Excuse? =
            excuses.exempted[write] ?? excuses.unreliable[text.stamp.origin] ?? excuses.forgottenKeys[key]
            ?? graveyard.contested[key]?.excuse
            ?? (traces.lostConflicts.contains(own)
                ? .lostDisk : isRescued ? .rescued : isCollected ? .collectedDelete : nil)
        guard let excuse else { return violate(.trace, "the text of \(key) at \(text.stamp) is gone without a trace") }
        excuses.exempt(write, excuse)
    }
}

extension UserRecord {
    /// Whether the record has this write, a later one that replaces it, or a delete that ends it.
    func settles(_ write: Field) -> Bool {
        since > write.life
            || (fields + entries).contains { $0.name == write.name && $0.life >= write.life && $0.stamp >= write.stamp }
    }
}
