internal import ACSCluster
internal import ACSReplicatedData
internal import ACSReplication
internal import ACSStore
internal import Transport

/// Databases. A node makes one commit at a time, with all or some of the writes that wait. After it the callers get
/// their answers, and the peers get the changes, in two separate steps: a process may die between any two steps.
extension World {
    /// A client writes. `false` when the node does not take the write.
    @discardableResult
    package func write(_ kind: WriteKind, key: String, on index: Int) -> Bool {
        write(kind, keys: [key], on: index, timeToLive: nil)
    }

    /// Several keys are those of records, and make a batch. `request`: see `ClientWrite.request`.
    @discardableResult
    func write(_ kind: WriteKind, keys: [String], on index: Int, timeToLive: TimeToLive?, request: UInt64? = nil)
        -> Bool
    {
        guard var write = clientWrite(kind, keys: keys, on: index) else { return false }
        write.timeToLive = timeToLive
        write.request = request
        write.isPlain = Things.isPlain(keys[0], share: options.faults.plainRecords)
        if Things.key(write.key).kind == .record, write.namesText, !write.isPlain {
            // Sessions and stories rely on the 409 of a create.
            write.tally = tally(for: keys, on: nodes[index], varying: request == nil ? options.faults.sets : 0)
            if keys[0] == Things.floor { write.maxContentBytes = limits.contentBytes }
        }
        return commit(.write(write), on: index)
    }

    /// A write that arrives now; `nil` when the node does not take it.
    func clientWrite(_ kind: WriteKind, keys: [String], on index: Int) -> ClientWrite? {
        guard let key = keys.first else { return nil }
        guard isServing(index), Things.key(ByteString(key)).kind == .todo || takesRecord(kind, on: nodes[index]) else {
            return nil
        }
        checkFirstService(of: nodes[index])
        let isConditional = options.store == .sqlite && diskChance(0.2)
        let arrival = reading(nodes[index]).milliseconds
        ledger.noteTime(arrival)
        return ClientWrite(
            key: ByteString(key), kind: kind, isConditional: isConditional, askedAt: now,
            arrival: options.without.contains(.arrivalStamps) ? nil : arrival, horizon: horizon(on: nodes[index]),
            declaration: nodes[index].declaration, clearsUnknownFields: options.without.contains(.unknownFields),
            batch: keys.count > 1 ? keys.map { ByteString($0) } : [])
    }

    /// Any write of a record, in a world without checkers. No answer comes if the process ends first.
    /// `keyedFor`: the write has a key, whose receipt lasts for so many milliseconds.
    func write(
        _ record: RecordWrite, keyedFor: Int64? = nil, on index: Int,
        then reply: @escaping (DatabaseResult.Outcome) -> Void
    ) {
        let kind: WriteKind = .update(text: nil, completed: nil)
        guard isServing(index), takesRecord(kind, on: nodes[index]) else { return reply(.refused(nil)) }
        let request: UInt64 = sessions.nextRequest()
        sessions.answers[request] = { _, outcome in reply(outcome) }
        let write = ClientWrite(
            key: record.key.text, kind: kind, isConditional: false, askedAt: now,
            arrival: reading(nodes[index]).milliseconds, request: request, record: record,
            keyed: keyedFor.map { KeyedRequest(number: request, other: record, receiptMilliseconds: $0) })
        commit(.write(write), on: index)
    }

    /// As in the REST API: the node declares the fields.
    private func takesRecord(_ kind: WriteKind, on node: SimulatedNode) -> Bool {
        if case .update(_, completed: _?) = kind, !node.declaration.hasCompleted { return false }
        return node.declaration != .none
    }

    /// `false` when the database refuses the work at once.
    @discardableResult
    func commit(_ work: DatabaseWork, on index: Int) -> Bool {
        if let refusal = nodes[index].replica.submit(work) {
            answer(refusal, on: index)
            return false
        }
        beginCommit(index)
        return true
    }

    private func beginCommit(_ index: Int) {
        let node = nodes[index]
        guard node.process != nil, !node.disk.isCommitting, node.replica.isBusy else { return }
        node.disk.isCommitting = true
        // Mostly the writer thread begins at once. Else it comes late and finds more work.
        let delay: Duration = diskChance(0.9) ? .zero : diskGenerator.duration(in: .zero...(.milliseconds(2)))
        schedule(.begin, on: index, in: delay)
    }

    /// The writer thread begins a transaction with all that waits, or with a part of it.
    func beginTransaction(_ index: Int) {
        let node = nodes[index]
        if node.process?.isPaused == true {
            return schedule(.begin, on: index, in: .milliseconds(10))
        }
        var size = TransactionSize(localRequests: .max, mergeRows: .max)
        if diskChance(0.2) { size = TransactionSize(localRequests: diskPick(1..<8), mergeRows: diskPick(1..<200)) }
        guard node.replica.beginTransaction(size) else { return node.disk.isCommitting = false }
        schedule(.commit, on: index, in: generator.duration(in: commitTime(on: node)))
    }

    private func commitTime(on node: SimulatedNode) -> ClosedRange<Duration> {
        .microseconds(100)...(now < node.disk.slowUntil ? options.faults.slowCommit : .milliseconds(1))
    }

    /// The commit has sent its rows. Its sync takes further time, in which the node's core and readers go on.
    private func beginSync(on node: SimulatedNode) {
        stats.earlyCommits += 1
        let (index, time): (Int, Duration) = (node.index, diskGenerator.duration(in: commitTime(on: node)))
        schedule(.tell, on: index, in: step())
        guard !isMended, diskChance(options.faults.lostSyncs) else { return schedule(.commit, on: index, in: time) }
        schedule(.commit, on: index, in: time + .microseconds(1))
        perform(in: time, whileRunning: index) { world in
            world.end(index, .powerCut, lastCommit: .notBegun)
            world.perform(in: world.diskGenerator.duration(in: world.options.faults.downTime)) { $0.start(index) }
        }
    }

    func finishCommit(_ index: Int) {
        let node = nodes[index]
        // The kernel finishes the commit of a paused process, which learns of it after the pause.
        if node.process?.isPaused == true {
            return schedule(.commit, on: index, in: .milliseconds(10))
        }
        if !isMended, now < node.disk.hangsUntil {
            schedule(.commit, on: index, in: .milliseconds(10))
            return watchDisk(of: node)
        }
        let wasSent: Bool = node.isSyncing
        node.replica.compaction = compaction(on: node)
        let results = node.replica.commitTransaction(at: reading(node))
        guard !node.isSyncing else { return beginSync(on: node) }
        node.disk.isCommitting = false
        stats.commits += 1
        node.commitCount += 1
        noteOutsideWrites(on: node)
        for result in results where options.hasCheckers {
            noteGC(result, on: node)
            // A full disk cannot tell the clients of such a commit that nobody has their writes.
            if wasSent, node.disk.isFull, case .failed(.ioError) = result.outcome { continue }
            noteCommit(result, on: node)
        }
        node.floorBeforeCommit = node.replica.gc.state.watermark
        node.process?.unanswered.append(results)
        schedule(.answer, on: index, in: step())
        schedule(.tell, on: index, in: step())
        dieIfDue(index, after: .commit)
        beginCommit(index)
    }

    /// Random clients make few entries.
    private func compaction(on node: SimulatedNode) -> Compaction {
        var rule: Compaction = options.faults.sets > 0 ? .eager : .standard
        rule.limits = limits
        if hasCopiedDisks { rule.keptShareCount = Compaction.standard.keptShareCount }
        // A sum of corrections drops those for the executions of an outsider. The manual says so, and no excuse covers it.
        if options.faults.repeats > 0, hasOutsider(for: node) { rule.minShareCount = nil }
        rule.retention = tombstoneRetention ?? .zero
        rule.waitsForEvicted = !options.without.contains(.keptRemovals)
        if options.without.contains(.setCompaction) { rule.minElementCount = nil }
        if options.without.contains(.shareHandoff) { rule.minShareCount = nil }
        return rule
    }

    /// Whether a database may have writes that no sweep of this node waits for.
    private func hasOutsider(for node: SimulatedNode) -> Bool {
        let replicas: [NodeID] = node.replica.gc.state.roster.replicas.map(\.nodeID)
        return present.contains { $0.isCopy || !replicas.contains($0.nodeID) }
    }

    /// Commits may come between the read and its answer.
    func rebuild(_ request: Rebuilding, on index: Int) {
        let rows: [EncodedRow?] = nodes[index].replica.rebuild(request)
        stats.rebuiltDeltas += rows.count { $0 != nil }
        stats.mismatchedDeltas += rows.count { $0 == nil }
        schedule(.rebuilt(rows), on: index, in: step())
    }

    /// The delay until another thread continues after a commit.
    private func step() -> Duration {
        diskGenerator.duration(in: .zero...(diskChance(0.95) ? .microseconds(100) : .milliseconds(10)))
    }

    /// Checks a result that is durable now, before anyone is told.
    private func noteCommit(_ result: DatabaseResult, on node: SimulatedNode) {
        noteCommit(under: reading(node), on: node)
        if case (.walkMerge(_, _, _, mode: .bulkLoad), .merged) = (result.work, result.outcome) { noteLoad(on: node) }
        switch (result.work, result.outcome) {
        case (.write(let write), .written(let encoded, let before)):
            let wall = reading(node)
            check(encoded, after: before, isInBatch: !write.batch.isEmpty, on: node, wall)
            checkTime(of: node)
            checkUnnamedFields(of: write, before, encoded.todo, on: node)
            ledger.noteTime(encoded.todo.latestStamp.time.milliseconds)
            spread?.committed(encoded.key.text, for: nodes.count { $0.holds(encoded.key.text) }, at: now)
            noteRenewal(encoded, for: write.timeToLive, on: node)
        case (.shift, .shifted(let rows)): for row in rows { noteLife(ofShifted: row) }
        case (.sweep, .swept(let records)): for record in records { checkSweep(of: record, on: node) }
        case (.merge(_, let rows, _), .merged(let outcome)), (.walkMerge(_, let rows, _, _), .merged(let outcome)):
            for (row, isNews) in zip(rows, outcome.isNews) where isNews { spread?.merged(row.todo.key, at: now) }
            // The conflict that a restarted node has found may be stamped ahead of every clock.
            for row in rows where Conflict.isKey(row.key) { ledger.noteTime(row.header.latestStamp.time.milliseconds) }
            noteRescues(among: rows, on: node)
            repeats.note(merged: rows, in: node.replica)
        case (_, .failed(let error)): noteFailure(error, of: node.index)
        default: break
        }
    }

    // MARK: After a commit

    /// Answers the clients and walks whose work is in the oldest unanswered commit.
    func answerOldest(_ index: Int) {
        guard let process = nodes[index].process, !process.unanswered.isEmpty else { return }
        if process.isPaused { return schedule(.answer, on: index, in: .milliseconds(10)) }
        for result in process.unanswered.removeFirst() { answer(result, on: index) }
        takeChanges(index)
        settle(index)
        dieIfDue(index, after: .answer)
    }

    /// Tells the peers what was committed here.
    func tell(_ index: Int) {
        if nodes[index].isPausedNow { return schedule(.tell, on: index, in: .milliseconds(10)) }
        let rows = nodes[index].replica.committed.takeNow(limit: 4_096)
        guard !rows.isEmpty else { return }
        order(.committed(rows), on: index)
        dieIfDue(index, after: .tell)
    }

    func answer(_ result: DatabaseResult, on index: Int) {
        note(result, isAcknowledged: !result.isLate, on: nodes[index])
        guard !result.isLate else { return }
        if case .write(let write) = result.work {
            checkAnswerTime(of: write, on: nodes[index])
            write.request.flatMap { sessions.answers.removeValue(forKey: $0) }?(self, result.outcome)
            guard options.hasCheckers else { return }
        }
        switch (result.work, result.outcome) {
        case (.write, .written(let encoded, _)):
            checkWritten(encoded, on: nodes[index])
            expectSoon([encoded], from: index)
        case (.merge(let token, _, _), .merged(let merge)): feed(.merged(token, merge), to: index)
        case (.merge(let token, _, _), _): feed(.mergeFailed(token), to: index)
        case (.walkMerge(let id, _, _, _), .merged(let merge)):
            feed(.exchange(id, .answered(.merge(merge))), to: index)
        case (.adopt(_, for: let id?), .adopted): feed(.exchange(id, .answered(.adopted)), to: index)
        case (.collect(_, for: let id?), .collected(let answer)):
            feed(.exchange(id, .answered(.collect(answer))), to: index)
        case (.walkMerge(let id, _, _, _), _), (.adopt(_, for: let id?), _), (.collect(_, for: let id?), _):
            feed(.exchange(id, .storeFailed), to: index)
        case (.collect(let request, for: nil), .collected(let answer)): feed(.collected(request, answer), to: index)
        case (.collect(let request, for: nil), _): feed(.collected(request, nil), to: index)
        case (.endBulkLoad, let outcome):
            if case .failed = outcome { nodes[index].process?.hasFailedIndexing = true }
            feed(.bulkLoadEnded, to: index)
        case (.shift, .shifted): feed(.expiriesShifted(isDone: true), to: index)
        case (.shift, _): feed(.expiriesShifted(isDone: false), to: index)
        case (.write, _), (.save, _), (.sweep, _), (.adopt(_, for: nil), _): break
        }
    }

    /// Enters a client's write into the ledger: an acknowledged one, or one that may be durable although the client got
    /// no answer.
    func note(_ result: DatabaseResult, isAcknowledged: Bool, on node: SimulatedNode) {
        guard options.hasCheckers else { return }
        if case .shifted(let rows) = result.outcome { return noteShift(of: rows) }
        if case .sweep = result.work { return noteSweep(result, on: node) }
        guard case .write(let write) = result.work else { return }
        tallies.note(write, result, isAcknowledged: isAcknowledged, isOutside: !node.isMember || node.formerIDs != [])
        repeats.note(write, result, isAcknowledged: isAcknowledged, isDiskDamaged: node.disk.isDamaged)
        if case .refused(let row?) = result.outcome { checkRefusal(of: write, over: row, on: node) }
        for (row, before) in result.attempts { noteTrace(of: row, over: before, isAcknowledged: false) }
        func note(
            _ row: Row, _ isTimely: Bool, _ isAcknowledged: Bool, _ record: UserRecord? = nil, over before: Row? = nil
        ) {
            let span = ClientLedger.Span(
                askedAt: write.askedAt, answeredAt: now, isTimely: isTimely, horizon: write.horizon)
            ledger.committed(row, span, isAcknowledged: isAcknowledged, record: record, over: before)
        }
        // A full disk promises that no node has the write.
        if case .failed(.diskFull) = result.outcome { return }
        for attempt in result.attempts { note(attempt.row.todo, false, false) }
        if case .written(let encoded, let before) = result.outcome {
            noteTrace(of: encoded, over: before, isAcknowledged: isAcknowledged)
            note(
                encoded.todo, isTimely(encoded.todo, after: before, on: node), isAcknowledged, encoded.record,
                over: before)
        }
    }

    // MARK: Damage

    /// Flips a bit on the disk of a node. Writes that only this database holds may be lost or changed by it.
    func flipBit(of index: Int) {
        let node = nodes[index]
        guard !node.isCopy, !node.hasOutsideWrites else { return }
        exempt(node.replica, of: index)
        let keys: [ByteString] = Array(node.replica.rows.keys)
        guard node.files?.flipBit() == true else { return }
        node.disk.needsRestart = true
        noteDamage(of: node, to: keys)
    }

    /// Like `flipBit`, but in the text of a todo, which SQLite's integrity check cannot notice.
    func flipText(of index: Int) {
        let node = nodes[index]
        let rows = node.replica.sortedRows.filter { !$0.todo.isDeleted }
        guard !node.isCopy, !node.hasOutsideWrites, !rows.isEmpty else { return }
        exempt(node.replica, of: index)
        let key = rows[diskPick(0..<rows.count)].key
        if node.files?.flipBit(ofText: key.text) == true { noteDamage(of: node, to: [key.text]) }
    }

    /// `keys`: those that the damage may have hit.
    private func noteDamage(of node: SimulatedNode, to keys: [ByteString]) {
        node.disk.isDamaged = true
        ledger.allowsDamage = true
        excuses.unreliable[node.nodeID] = excuses.unreliable[node.nodeID] ?? .damage
        for key in keys { excuses.forgottenKeys[key] = .damage }
    }

    /// Reports a store error that no fault of the disk explains. For a damaged database the operator brings an empty
    /// one.
    func noteFailure(_ error: StoreError, of index: Int) {
        let node = nodes[index]
        let words = "\(node.name): \(VirtualDisk.unnumbered(error.description))"
        say(words)
        switch error {
        case .corrupt, .notADatabase, .foreign, .newerVersion, .invalidRow, .failed, .cannotOpen, .rowChanged:
            if !node.disk.isDamaged, !node.isCopy { violate(.store, words) }
            replaceSoon(index)
        case .inUse, .busy, .stampsUsedUp, .tooLarge, .closed, .cancelled, .nameTaken, .tableChanges, .beyondHistory:
            violate(.store, words)
        case .diskFull: if !node.disk.isFull { violate(.store, words) }
        case .ioError where node.disk.isDamaged && node.files?.isLogLost == true:
            // A failed sync has met a flipped bit in the log. `/health/live` fails, so the supervisor restarts the node.
            perform(in: .seconds(1), whileRunning: index) { world in
                world.kill(index)
                world.start(index)
            }
        case .ioError:
            // An error without a process comes from the end of that process.
            if node.process != nil, !node.disk.isFailing { violate(.store, words) }
        case .overloaded, .diskHangs: break
        }
    }

    /// After the healing: SQLite's integrity check finds no fault in files that were never damaged.
    func checkFiles() {
        for node in present where !node.disk.isDamaged {
            if let fault = node.files?.integrityFault() { violate(.store, "\(node.name): \(fault)") }
            checkTable(of: node)
            if node.files?.isBulkLoading == true, node.process?.core.isReady == true, !options.without.contains(.scrub)
            {
                violate(.store, "\(node.name) has not built its indexes")
            }
        }
    }

    /// An update keeps the fields that it does not name, also those that its node does not declare.
    private func checkUnnamedFields(of write: ClientWrite, _ before: Row?, _ after: Row, on node: SimulatedNode) {
        guard case .update(let text, let completed) = write.kind,
            text == nil && before?.text != after.text || completed == nil && before?.completed != after.completed
        else { return }
        violate(.lostWrite, "a write on \(node.name) has changed a field of \(write.key) that it does not name")
    }

    /// The table of the declared collection shows the node's records, and nothing else.
    func checkTable(of node: SimulatedNode) {
        guard options.hasCheckers, !node.disk.isDamaged, node.files?.tableDiffers() == true else { return }
        violate(.store, "the table of \(node.name) differs from its records")
    }

    private func replaceSoon(_ index: Int) {
        let node = nodes[index]
        guard !node.disk.isSpoilt else { return }
        node.disk.isSpoilt = true
        let time = isMended ? .milliseconds(100) : diskGenerator.duration(in: options.faults.downTime)
        perform(in: time) { world in
            guard node.disk.isSpoilt else { return }
            world.discardDatabase(of: index, for: nil)
            world.start(index)
        }
    }

    // MARK: Chance

    /// Databases draw from a generator of their own, so that the kind of database does not change any other random
    /// choice.
    func diskChance(_ probability: Double) -> Bool {
        probability > 0 && Double.random(in: 0..<1, using: &diskGenerator) < probability
    }

    func diskPick(_ range: Range<Int>) -> Int { Int.random(in: range, using: &diskGenerator) }

    /// An empty database with an identity of its own, of the kind that the options name.
    func makeDatabase(_ nodeID: NodeID, for clusterName: String) -> any NodeDatabase {
        let made = UInt64(clamping: now.wholeMilliseconds + NodeClock.epochMilliseconds)
        let cluster = ClusterIdentity(madeAt: made, using: &diskGenerator).named(clusterName)
        switch options.store {
        case .memory: return MemoryDatabase(MemoryReplica(nodeID: nodeID, cluster: cluster, without: options.without))
        case .sqlite:
            let disk = VirtualDisk(seed: diskGenerator.next())
            disk.faults.ignoresSync = options.without.contains(.sync)
            return SQLiteDatabase(
                nodeID: nodeID, cluster: cluster, of: clusterName, on: disk, checkpointPages: diskPick(8..<200),
                synchronous: synchronous, without: options.without)
        }
    }
}
