internal import ACSCluster
internal import ACSReplicatedData
internal import ACSReplication
internal import ACSStore
internal import Transport

/// A write of another program to one todo. It has no stamp until the store takes it over.
struct OutsideWrite {
    let key: ByteString
    let kind: WriteKind
    /// The row that it has changed.
    let before: Row?
    let at: EngineInstant
}

/// Other programs write to the databases of nodes.
extension World {
    func writeOutside() {
        func pick(_ count: Int) -> Int { Int.random(in: 0..<count, using: &outsideGenerator) }
        let node = nodes[pick(nodes.count)]
        // No checksum covers a row between an outside write and its stamp, so damage is kept apart from these writes.
        guard let database = node.files, !node.disk.isDamaged, !node.isCopy else { return }
        let rows = database.sortedRows.filter {
            !$0.key.isBookkeeping && !repeats.knows($0.key.text) && SiteKeys.site(of: $0.key.text) == nil
        }
        guard !rows.isEmpty else { return }
        let row = rows[pick(rows.count)].todo
        guard !database.hasOutsideWrite(to: row.key) else { return }
        writeCount += 1
        let (key, text) = (row.key.string, "outside \(writeCount)")
        let (created, target) = (Timestamp.format(reading(node).milliseconds), "extern_id = '\(key)'")
        let replace = "REPLACE INTO todos (id, extern_id, todo, created_at)"
        let record = Things.key(row.key)
        let column = database.declaration.made.textColumn
        guard record.kind == .todo || column != nil else { return }
        let (sql, kinds): (String, [(String, WriteKind)]) =
            switch record.kind == .todo ? pick(row.isDeleted ? 3 : 7) : row.isDeleted ? 7 : 8 + pick(2) {
            case 7:
                (
                    "INSERT INTO things (id, \(column ?? "")) VALUES ('\(record.id)', '\(text)')",
                    [(key, .create(text: text))]
                )
            case 8:
                (
                    "UPDATE things SET \(column ?? "") = '\(text)' WHERE id = '\(record.id)'",
                    [(key, .update(text: text, completed: nil))]
                )
            case 9: ("DELETE FROM things WHERE id = '\(record.id)'", [(key, .delete)])
            case 0: ("CREATE TABLE IF NOT EXISTS notes (text); INSERT INTO notes VALUES ('\(text)')", [])
            case 1: ("PRAGMA wal_checkpoint(TRUNCATE)", [])
            case 2: ("\(replace) VALUES (NULL, '\(key)', '\(text)', '\(created)')", [(key, .create(text: text))])
            case 3: ("UPDATE todos SET todo = '\(text)' WHERE \(target)", [(key, .update(text: text, completed: nil))])
            case 4:
                (
                    "UPDATE todos SET completed = 1 - completed WHERE \(target)",
                    [(key, .update(text: nil, completed: row.completed?.value != true))]
                )
            case 5: ("DELETE FROM todos WHERE \(target)", [(key, .delete)])
            default:
                (
                    "\(replace) SELECT id, '\(text)', '\(text)', '\(created)' FROM todos WHERE \(target)",
                    [(key, .delete), (text, .create(text: text))]
                )
            }
        let writes = kinds.map { OutsideWrite(key: ByteString($0), kind: $1, before: $0 == key ? row : nil, at: now) }
        let logs: [(Mechanism, String)] = [(.changeLog, "acs_changes"), (.tableEdits, "acs_edits")]
        let rest = logs.filter { options.without.contains($0.0) }.map { "; DELETE FROM \($0.1)" }.joined()
        guard database.runOutside(sql + rest, at: node.clock.milliseconds(at: now), making: writes) else { return }
        say("\(node.name): \(sql)")
        if record.kind == .record { traces.noteSeen(row) }
        for write in writes { ledger.allow(write, by: node.nodeID) }
        if pick(4) == 0 { checkCatchUp(of: nodes[pick(nodes.count)], with: node) }
    }

    /// A catch-up that begins now does not succeed while an earlier edit waits on one of its replicas.
    private func checkCatchUp(of asker: SimulatedNode, with writer: SimulatedNode) {
        guard isServing(asker.index), asker.replicates(with: writer), let files = writer.files else {
            return
        }
        wait(for: .caughtUp, on: asker.index) { [began = now] world, end in
            guard end.cause == .met, let write = files.oldestOutsideWrite, write.at <= began, writer.files === files,
                asker.replica.gc.state.roster.replicas.contains(where: { $0.nodeID == files.nodeID }),
                !world.nodes.contains(where: { $0.isCopy && $0.nodeID == files.nodeID })
            else { return }
            world.violate(.token, "\(asker.name) has caught up without the edit of \(write.key) on \(writer.name)")
        }
    }

    /// Carries out `NodeCore.Effect.takeEdits`, step by step.
    func takeEdits(on node: SimulatedNode, before mark: Int? = nil) {
        guard let files = node.files else { return }
        let time: Duration = now < node.disk.slowUntil ? options.faults.slowCommit : files.editStepTime
        perform(in: time, whileRunning: node.index) { world in
            var mark: Int? = mark
            guard let isDone = world.stepEdits(on: node, &mark) else { return world.takeEdits(on: node, before: mark) }
            world.order(.editsTaken(isDone: isDone), on: node.index)
        }
    }

    /// See `SteppedStore.takeWaitingEdits`.
    private func stepEdits(on node: SimulatedNode, _ mark: inout Int?) -> Bool? {
        guard !node.isPausedNow, isMended || now >= node.disk.hangsUntil, !node.isSyncing else { return nil }
        var isDone: Bool? = false
        do throws(StoreError) {
            try node.files?.keepUp(at: reading(node)) { (store) throws(StoreError) in
                isDone = try store.takeWaitingEdits(before: &mark)
            }
        } catch { noteFailure(error, of: node.index) }
        noteOutsideWrites(on: node)
        if node.replica.committed.waiting.count > 0 { schedule(.tell, on: node.index, in: .zero) }
        return isDone
    }

    /// Enters the outside writes that the store has taken over into the ledger. From now on they must not be lost. Call
    /// this after each start, commit and upkeep.
    func noteOutsideWrites(on node: SimulatedNode) {
        guard let database = node.files else { return }
        let writes = database.takeStampedWrites()
        if !writes.isEmpty, database.readingCount > 0, !node.disk.isDamaged {
            violate(.store, "\(node.name) has read all rows for a write of another program")
        }
        for write in writes {
            // A merge or a client may have written in the same transaction, and a guest may have given the row up.
            guard let row = database.rows[write.key]?.todo, row != write.before else {
                // The rest of the transaction is noted first.
                perform(in: .zero) { world in
                    guard !node.rescued.contains(write.key),
                        !world.graveyard.hasEnded(write.key, write.before?.presence.stamp ?? .least)
                    else { return }
                    world.violate(.lostWrite, "\(node.name): \(write.key)")
                }
                continue
            }
            ledger.noteTime(row.latestStamp.time.milliseconds)
            guard row.latestStamp.origin == node.nodeID, write.kind.isShown(by: row) else { continue }
            let span = ClientLedger.Span(askedAt: write.at, answeredAt: now, isTimely: false)
            ledger.committed(
                row, span, isAcknowledged: true, record: database.rows[write.key]?.record, over: write.before)
            noteStored(row, on: node)
            if let stored = database.rows[write.key] { noteTrace(of: stored, over: write.before, isAcknowledged: true) }
        }
    }
}

extension SimulatedNode {
    /// Whether the store has yet to take over a write of another program.
    var hasOutsideWrites: Bool { files?.hasOutsideWrites == true }
}

extension WriteKind {
    /// Whether the latest write to the row is of this kind and has these values.
    fileprivate func isShown(by row: Row) -> Bool {
        switch self {
        case .create(let text): row.presence.stamp == row.latestStamp && row.text?.value == ByteString(text)
        case .update(let text?, _): row.text == Register(ByteString(text), row.latestStamp)
        case .update(nil, let completed): row.completed == completed.map { Register($0, row.latestStamp) }
        case .delete: row.presence == Register(.deleted, row.latestStamp)
        }
    }
}
