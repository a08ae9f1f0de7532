internal import ACSReplicatedData
internal import Transport

/// The promises of `Idempotency-Key`.
extension World {
    private typealias Entry = RepeatLedger.Entry

    /// After the healing, and before the other checkers of data: those have to know what nodes have corrected.
    func noteCorrections() {
        repeats.note(merged: Array(reference.replica.rows.values), in: reference.replica)
        for entry in repeats.entries.values {
            for (key, part) in entry.parts { allowCorrections(of: key, after: part) }
            stats.repeatedExecutions += max(0, (entry.parts.values.map(\.writes.count).max() ?? 0) - 1)
        }
    }

    /// After the healing.
    func checkRepeats() {
        let rows: [ByteString: EncodedRow] = reference.replica.rows
        let records: [UserRecord] = rows.values.compactMap(\.record)
        let conflicts: Set<ByteString> = Set(records.compactMap { Conflict($0)?.key.text })
        for entry in repeats.entries.values.sorted(by: { $0.request.number < $1.request.number }) {
            for increment in entry.request.increments {
                check(increment, of: entry, in: rows[increment.key]?.record)
                let hasEnded: Bool =
                    ledger.todos[increment.key]?.mayBeDeleted == true
                    || rows[increment.key]?.record?.isEndPresumed == true
                if conflicts.contains(increment.key), repeats.assignments[increment.key] == nil, !hasEnded {
                    violate(.repeats, "\(increment.key) has a conflict, though clients have only added to it")
                }
            }
            if let key = entry.request.orderKey {
                checkOrder(key, of: entry, among: records, hasConflict: conflicts.contains(key))
            }
            for node in present where node.replica.rescued(entry.request.receipt) != nil {
                violate(.repeats, "\(node.name) has rescued \(entry.receipt)")
            }
        }
    }

    /// A node that knows of two executions may write a client's text again, to beat the repeat. If a client has deleted the
    /// record between them, it may end the life that the repeat has begun, and begin the others anew.
    private func allowCorrections(of key: ByteString, after part: RepeatLedger.Part) {
        guard part.writes.count > 1, let first = part.writes.map(\.stamp).min(), let todo = ledger.todos[key] else {
            return
        }
        let delete: Stamp? = todo.presence.filter { $0.value == .deleted && $0.stamp > first }.map(\.stamp).min()
        for row in repeats.merged[key] ?? [] {
            if let text = row.text, text.stamp.origin.isOfAliases,
                todo.text.contains(where: { $0.value == text.value && first <= $0.stamp && $0.stamp < text.stamp })
            {
                ledger.allow(text: text, of: key)
            }
            if let delete, part.creates.contains(where: { delete < $0 && $0 < row.presence.stamp }),
                !todo.presence.contains(where: { $0.stamp == row.presence.stamp }),
                todo.presence.contains(where: { $0.value == row.presence.value })
            {
                ledger.allow(presence: row.presence, of: key)
            }
        }
    }

    /// An increment counts at most once. It has to count if it was acknowledged, unless a delete or an assignment may have
    /// erased it. It must not count if one has.
    private func check(_ increment: KeyedRequest.Increment, of entry: Entry, in record: UserRecord?) {
        guard let part = entry.parts[increment.key] else { return }
        let count: Int = RepeatLedger.count(of: increment.amount, in: record?[Things.count].count ?? 0)
        let ends: (certain: Stamp, possible: Stamp) = ledger.todos[increment.key]?.ends ?? (.least, .least)
        let living: [UserRecord.Field] = part.writes.filter { $0.life >= ends.possible }
        let stored: [UserRecord.Field] = living.filter { part.committed.contains($0) }
        // A write whose commit has failed may have been tried over several versions.
        let all: [UserRecord] = repeats.assignments[increment.key] ?? []
        let assignments: [UserRecord] = all.filter {
            $0.fields.shown(Things.count)?.value == record?.fields.shown(Things.count)?.value
        }
        let mayBeSeen: Bool =
            !assignments.isEmpty && all.contains { part.writes.contains(where: $0.holds) }
        let isSeen: Bool = !assignments.isEmpty && assignments.allSatisfy { stored.contains(where: $0.holds) }
        let isDue: Bool = entry.isAcknowledged && living.count == part.writes.count && !mayBeSeen
        let (least, most): (Int, Int) = (
            isDue ? 1 : 0, isSeen || part.writes.allSatisfy { $0.life < ends.certain } ? 0 : 1
        )
        guard count < least || count > most else { return }
        let cause: Excuse? = count > most ? excuse(forReceiptOf: entry) : count == 0 && part.isLost ? .lostDisk : nil
        let detail: String = "counts request \(entry.request.number) \(count) times, and not \(least) to \(most)"
        fail(increment.key, detail, of: part, unless: cause ?? record.flatMap(excuse(forDamageTo:)))
    }

    /// A request gives at most one order. An acknowledged one stays until it is deleted, and shows its last edit.
    private func checkOrder(_ key: ByteString, of entry: Entry, among records: [UserRecord], hasConflict: Bool) {
        guard let part = entry.parts[key] else { return }
        let text = FieldValue(.string(entry.request.orderText))
        if records.contains(where: { $0.key.text != key && $0[Things.text] == text }) {
            fail(key, "has a twin", of: part, unless: excuse(forReceiptOf: entry))
        }
        let todo: ClientLedger.Todo = ledger.todos[key] ?? ClientLedger.Todo()
        let edits: [ClientLedger.Version<ByteString>] = todo.text.filter {
            $0.field != nil && $0.value.string != entry.request.orderText
        }
        // An edit of the repeat's record loses to a delete of the first.
        if hasConflict, edits.count < (todo.mayBeDeleted ? 1 : 2) {
            let isEnded: Bool = records.contains { $0.key.text == key && $0.isEndPresumed }
            fail(key, "has a conflict", of: part, unless: isEnded ? .secondCreate : excuse(forReceiptOf: entry))
        }
        guard let record = records.first(where: { $0.key.text == key && !$0.isDeleted }) else {
            guard entry.isAcknowledged, !todo.mayBeDeleted else { return }
            return fail(key, "is missing", of: part, unless: part.isLost ? .lostDisk : nil)
        }
        if todo.ends.certain != .least {
            // A presumed end stands for a collected delete.
            let isCollected: Bool = graveyard.graves[key] != nil || record.isEndPresumed
            let cause: Excuse? = excuse(forReceiptOf: entry) ?? (isCollected ? .unknownCreate : nil)
            return fail(key, "is back after its delete", of: part, unless: cause ?? excuse(forDamageTo: record))
        }
        // An edit without an answer may have reached a peer, although its own node has lost it.
        let showing: [ClientLedger.Version<ByteString>] = todo.text.filter {
            $0.value.string != entry.request.orderText && FieldValue(.string($0.value.string)) == record[Things.text]
        }
        let shown: Stamp = showing.map(\.stamp).max() ?? .least
        for edit in edits where edit.isAcknowledged && edit.stamp > shown {
            guard let field = edit.field, field.life >= todo.ends.possible else { continue }
            // The lost database may have shown a later edit in its place.
            let isLost: Bool = edits.contains {
                $0.stamp >= edit.stamp && $0.field.map { part.lostTexts.contains($0.value) } == true
            }
            let cause: Excuse? = isLost ? .lostDisk : excuse(forDamageTo: record)
            fail(key, "has lost its edit of \(edit.stamp)", of: part, unless: cause)
        }
    }

    /// Why the nodes cannot know of all executions. A receipt is a record of its request's batch.
    private func excuse(forReceiptOf entry: Entry) -> Excuse? {
        let rows: [ByteString: EncodedRow] = reference.replica.rows
        let isTorn: Bool = entry.parts.contains { key, part in
            part.writes.contains {
                entry.lostOrigins.contains($0.stamp.origin) && rows[key]?.record?.settles($0) == true
            }
        }
        if isTorn { return .partOfBatch }
        if entry.spanMilliseconds >= IdempotencyKey.lifeMilliseconds { return .wrongClock }
        return graveyard.contested[entry.receipt]?.excuse ?? excuses.sweptKeys[entry.receipt]
    }

    private func fail(_ key: ByteString, _ detail: String, of part: RepeatLedger.Part, unless cause: Excuse?) {
        let contest: Excuse? = part.writes.compactMap { graveyard.excuse(for: key, life: $0.life) }.first
        guard let excuse = cause ?? contest else {
            return violate(.repeats, "\(key) \(detail); it ran at \(part.writes.map(\.stamp))")
        }
        say("excused by \(excuse.rawValue): \(key) \(detail)")
        excuses.exempt(.init(key: key, stamp: part.writes.first?.stamp ?? .least), excuse)
    }
}

extension ClientLedger.Todo {
    fileprivate var mayBeDeleted: Bool { presence.contains { $0.value == .deleted } }
}
