internal import ACSCluster
internal import ACSMembership
internal import ACSReplicatedData
internal import ACSReplication
internal import ACSReports
internal import ACSRuntime
internal import Transport

/// Checkers of data, clocks and bounds. They know what was promised, not how the service keeps it.
extension World {
    /// Violations that are kept for one run. The first ones explain the others.
    private static let maxViolations = 20

    func violate(_ checker: Violation.Checker, _ detail: String) {
        stats.violations += 1
        say("VIOLATION \(checker.rawValue): \(detail)")
        if stats.violations == 1 { sayWrites(toRecordIn: detail) }
        // The first of each kind is always kept.
        guard violations.count < Self.maxViolations || !violations.contains(where: { $0.checker == checker }) else {
            return
        }
        violations.append(Violation(checker: checker, detail: detail, at: now - .zero))
    }

    /// Tells each write to the record that the text names, and what the nodes have now.
    private func sayWrites(toRecordIn detail: String) {
        guard
            let key = detail.split(separator: " ").map({ ByteString(String($0)) }).first(where: {
                lives.versions[$0] != nil
            })
        else { return }
        func text(_ record: UserRecord) -> String {
            let registers: [String] = (record.fields + record.entries).map {
                "\(String(decoding: $0.name.prefix(6), as: UTF8.self)) \($0.value.count) at \($0.stamp) in \($0.life)"
            }
            return
                "\(record.isDeleted ? "deleted" : "created") \(record.presence.stamp), since \(record.since), \(registers)"
        }
        for (record, isAcknowledged) in lives.versions[key] ?? [] {
            say("\(key), \(isAcknowledged ? "written" : "tried") at \(record.latestStamp): \(text(record))")
        }
        for node in present {
            say("\(key) on \(node.name), \(node.nodeID): \(node.replica.rows[key]?.record.map(text) ?? "none")")
        }
    }

    // MARK: Clocks

    /// Each start of a node has a greater number than the one before.
    func check(start: UInt64, of node: SimulatedNode) {
        if let last = lastStarts[node.index], start <= last {
            violate(.clock, "\(node.name) numbered its start \(start) after \(last)")
        }
        lastStarts[node.index] = start
    }

    /// Stamps of a clock that was led ahead may go back from the first commit under a confirmed wall time on. A write that
    /// fails takes a stamp too, and so does a merge that finds a conflict.
    func noteCommit(under wall: WallReading, on node: SimulatedNode) {
        if wall.isAgreed, let last = lastTimes[node.index], wall.isAhead(last.time) { lastTimes[node.index] = nil }
    }

    /// A write has a later stamp than the row that it changes, and than all earlier writes of its node. A stamp that
    /// had to follow a row ahead of the wall time does not count for the second rule. The writes of a batch share a stamp.
    func check(_ written: EncodedRow, after before: Row?, isInBatch: Bool, on node: SimulatedNode, _ wall: WallReading)
    {
        let row: Row = written.todo
        let stamp = row.latestStamp
        if let before, row != before, stamp.time <= before.latestStamp.time {
            violate(.clock, "\(node.name) wrote \(row.key) at \(stamp.time) over \(before.latestStamp.time)")
        }
        guard stamp.origin == node.nodeID else { return }
        // A merge may have given a share a stamp that no field has.
        let entries: [Stamp] = (written.record?.entries ?? []).map(\.stamp).filter { $0 < stamp }
        guard !(entries + [before?.latestStamp ?? .least]).contains(where: { wall.isAhead($0.time) }) else { return }
        guard !wall.isAhead(stamp.time) || !isFloorAhead(of: wall, on: node) else { return }
        guard !isInBatch || lastTimes[node.index] != stamp else { return }
        if let last = lastTimes[node.index], last.origin == stamp.origin, stamp.time <= last.time {
            violate(.clock, "\(node.name) went from \(last.time) to \(stamp.time)")
        }
        lastTimes[node.index] = stamp
    }

    /// How far, in milliseconds, a stamp may be ahead of its node's wall time beyond that.
    private static let longestLead: Int64 = 6_000

    /// Whether a write says anything about the order of writes: its stamp is close to the true time, or had to be. The
    /// stamp of a write over a row from the future cannot be.
    func isTimely(_ row: Row, after before: Row?, on node: SimulatedNode) -> Bool {
        if let before, error(of: before) > Self.longestError + Self.longestLead { return false }
        if error(of: row) > Self.longestError, isFloorAhead(of: WallReading(milliseconds: trueMilliseconds), on: node) {
            return false
        }
        return abs(error(of: row)) <= Self.longestError + Self.longestLead || canKnowTime(node)
    }

    private func error(of row: Row) -> Int64 { row.latestStamp.time.milliseconds - trueMilliseconds }

    // MARK: Data

    /// All nodes have the same root and the same floor, for the rows that they hold.
    package var areEqual: Bool {
        present.allSatisfy {
            $0.replica.summary == dueSummary(of: $0) && $0.replica.gc.state.watermark == dueWatermark(of: $0)
        }
    }

    /// All nodes are open.
    package var areReady: Bool { present.allSatisfy { $0.process?.core.replication.isReady == true } }

    var areSynced: Bool { present.allSatisfy { $0.process?.core.replication.isSynced == true && isServing($0.index) } }

    /// After the healing: no write is lost or invented, and all replicas are equal field by field.
    func checkData() {
        for disorder in ledger.disorders { violate(.disorder, disorder) }
        for overtaking in ledger.overtakings { violate(.hangingDisk, overtaking) }
        noteCorrections()
        checkPresumedEnds()
        checkRepeats()
        checkTallies()
        checkTraces()
        for (write, excuse) in ledger.contestedLosses(in: reference.replica, graveyard) {
            excuses.exempt(write, excuse)
        }
        for check in sessions.endings { check(self) }
        for node in present {
            for fault in ledger.faults(of: node.replica, graveyard, holds: node.holds) {
                violate(fault.checker, "\(node.name): \(fault.detail)")
            }
            let isEqual = node.replica.rows == reference.replica.rows.filter { node.holds($0.key) }
            let hasEqualRoot = node.replica.summary == dueSummary(of: node)
            if !isEqual { violate(.notEqual, "\(node.name) and \(reference.name)") }
            if isEqual != hasEqualRoot { violate(.fingerprint, "\(node.name) and \(reference.name)") }
        }
    }

    /// How soon a write must be on all nodes although packets are lost. With up to 1 % loss all writes take at most
    /// 2 s, and half of them 50 ms. With up to 5 %, which hits heartbeats too, it is 4 s and 400 ms. Nine of ten writes
    /// take at most 400 ms in clusters of up to 16 nodes, if there are at least 150 writes.
    private static let longestSpread: Duration = .seconds(2)
    private static let longestSpreadUnderLoss: Duration = .seconds(4)
    private static let usualSpread: Duration = .milliseconds(400)
    private static let usualNodes = 16
    private static let usualWrites = 150
    private static let medianSpread: Duration = .milliseconds(50)
    private static let lowLoss = 0.01
    private static let highestLoss = 0.05

    /// What a hub's batches add to these times. Without loss, a write takes the promised 5 s at most.
    var batchDelay: Duration {
        !options.hasHub ? .zero : options.replication.idleHeartbeatInterval == nil ? .seconds(1) : .seconds(4)
    }

    func checkSpread() {
        let faults = options.faults
        // A damaged packet is lost, and a very late one is as good as lost for a while.
        let loss = max(faults.loss, max(faults.corruption, faults.tailRate))
        guard let times = spread?.allTimes, let slowest = times.last, loss <= Self.highestLoss else { return }
        let limit = loss <= Self.lowLoss ? Self.longestSpread : Self.longestSpreadUnderLoss
        let promised: Duration = loss == 0 ? min(limit + batchDelay, .seconds(5)) : limit + batchDelay
        if slowest > promised { violate(.lateWrite, "the slowest write took \(slowest.inSeconds.short) s") }
        let median = times[times.count / 2]
        if median > (loss <= Self.lowLoss ? Self.medianSpread : Self.usualSpread) + batchDelay {
            violate(.lateWrite, "half of them took \(median.inSeconds.short) s or more")
        }
        // In a large cluster more nodes can miss a write. Where few writes follow, the nodes notice a loss late.
        guard nodes.count <= Self.usualNodes, times.count >= Self.usualWrites else { return }
        let usual = times[times.count * 9 / 10]
        if usual > Self.usualSpread + batchDelay {
            violate(.lateWrite, "one in ten took \(usual.inSeconds.short) s or more")
        }
    }

    // MARK: Farewells

    /// A leaving node has said that the others have all its acknowledged writes. For each todo this must hold for the
    /// other databases together.
    func checkHandOver(of node: SimulatedNode) {
        let others = present.filter { $0.index != node.index }
        guard !node.isCopy else { return }
        if let told = node.process?.toldToGoAt, let write = node.files?.oldestOutsideWrite, write.at < told {
            violate(.leaving, "\(node.name) leaves, and has not taken over the edit of \(write.key)")
        }
        for row in node.replica.sortedRows {
            // The row that the others will agree on once they have exchanged theirs.
            let theirs = others.compactMap { $0.replica.rows[row.key.text] }
            let joined = theirs.dropFirst().reduce(theirs.first) { $0?.merged(with: $1) }
            guard ledger.isLacking(row, in: joined), !graveyard.hasEnded(row.key.text, row.header.presenceStamp)
            else {
                continue
            }
            // A peer's word may be all that is left of a database that was lost a moment ago.
            let excuse: Excuse? =
                excuses.lastCopies.contains(row.latestWrite) ? .lostDisk : graveyard.excuse(for: row.todo)
            violate(.leaving, "\(node.name) leaves, and nobody has its \(row.key)", of: row, unless: excuse)
            if excuse == nil { return }
            // The operator knows of that loss, and keeps this database.
            if excuse == .lostDisk, node.handOver == .safe { node.handOver = .unsure }
        }
    }

    // MARK: Starts

    func openNodes(besides index: Int) -> [SimulatedNode] {
        nodes.filter { $0.index != index && !$0.isCopy && $0.process?.core.replication.isSynced == true }
    }

    /// The nodes by which this one may become synced. A hub is synced for one site before it has the rows of all others.
    func provers(of index: Int) -> [SimulatedNode] {
        let open: [SimulatedNode] = openNodes(besides: index).filter(nodes[index].replicates)
        guard hasSeparateSites, !open.isEmpty, reference.index != index, !open.contains(where: { $0 === reference }),
            reference.process?.core.replication.isReady == true
        else { return open }
        return open + [reference]
    }

    /// What all open nodes have now, with the least stamp of each register. A node that starts now needs this much
    /// before it may say that it is synced.
    func heldByAllOpen(besides index: Int) -> [ByteString: PromisedRow] {
        let open = provers(of: index)
        guard let first = open.first else { return [:] }
        return first.replica.rows.filter { nodes[index].holds($0.key) }.compactMapValues { encoded in
            let row = encoded.latestTodo
            var least = PromisedRow(row)
            for node in open.dropFirst() {
                guard let other = node.replica.rows[row.key]?.latestTodo else { return nil }
                least.lower(to: PromisedRow(other))
            }
            return least
        }
    }

    /// A node that has just opened may become the donor of nodes that are still starting, and may be slightly behind
    /// the other open ones. So the promises for those nodes are lowered to what it has.
    func lowerPromises(to opened: SimulatedNode) {
        for node in nodes where node.replicates(with: opened) {
            guard let process = node.process, process.openSince == nil, node.index != opened.index else { continue }
            process.promised = process.promised.reduce(into: [:]) { lowered, promise in
                guard let row = opened.replica.rows[promise.key]?.latestTodo else { return }
                var least = promise.value
                least.lower(to: PromisedRow(row))
                lowered[promise.key] = least
            }
        }
    }

    /// A node serves a client. The first time its start is checked.
    func checkFirstService(of node: SimulatedNode) {
        guard let process = node.process, !process.hasServed else { return }
        node.process?.hasServed = true
        checkStart(of: node)
    }

    /// A node that opens or serves has what was promised to it, unless it says itself that it is not synced.
    func checkStart(of node: SimulatedNode) {
        guard let process = node.process else { return }
        let holders = nodes.filter { process.holders.contains($0.nodeID) }
        // Not checked: clusters with a running copy, which exchanges nothing with its original and falls behind;
        // clusters that were cut, where a node cannot know what the others have. One of the nodes that had everything
        // must still have its database, none of them may be damaged, and one that the new node could find must have
        // been well. Else the new node has to take itself for the first.
        guard process.core.isSynced(at: moment(node)) || !process.core.replication.isReady,
            !nodes.contains(where: \.isCopy),
            holders.contains(where: { $0.discardedAt ?? .zero < process.startedAt }),
            !holders.contains(where: \.disk.isDamaged),
            network.hasBeenWhole(since: process.startedAt + (.zero - Self.toldTrouble)),
            process.promisers.contains(where: { nodes[$0].hasBeenWell(since: process.startedAt) })
        else { return }
        let lacking = process.promised.filter { key, stamp in
            // A start from a saved tree finds a damaged row only afterwards, by the proof.
            if node.disk.isDamaged, node.replica.read(key) == nil { return false }
            return !((node.replica.rows[key]?.latestTodo).map(stamp.isHeld) ?? false)
                && !graveyard.excuses(key, stamp.presence)
        }
        guard let key = lacking.keys.min() else { return }
        violate(.staleStart, "\(node.name) serves without \(lacking.count) todos, such as \(key)")
    }

    /// A node opens within this time if it was well, and an open node in its reach was well too.
    private static let longestStart: Duration = .seconds(12)

    /// A node that dials a silent peer turns to a newly synced one within this time.
    private static let longestDial: Duration = .seconds(4)

    func checkStarts() {
        let since = ago(Self.longestStart)
        for process in nodes.compactMap(\.process) where !process.core.replication.isSynced { process.unsyncedAt = now }
        guard now - .zero > Self.longestStart else { return }
        for node in nodes where node.hasBeenWell(since: since) && node.process?.core.replication.isReady == false {
            guard !node.isCopy, !node.disk.isFull, node.disk.slowUntil <= since, node.disk.wellSince <= since else {
                continue
            }
            // A node does not open while a copy of its database runs, so its time counts from the copy's last sign.
            guard !isHeldBack(node), node.heldBackAt.map({ $0 <= since }) ?? true else { continue }
            // Without a synced donor the node asks its other peers too, for up to `syncTimeout`.
            let reachesPeers = (node.process?.core.replication.peers ?? []).allSatisfy { peer in
                SimulatedNode.index(peer.address).map { network.hasConnected(node.index, $0, since: since) } ?? true
            }
            let hasLostPeer =
                node.process?.core.membership.failedMembers.contains { $0.statusChangedAt > since } == true
            // The manual lets a node with a part of the data wait for a synced donor.
            let donor = nodes.first { donor in
                donor.index != node.index && node.replicates(with: donor) && !donor.isCopy
                    && donor.hasBeenWell(since: since)
                    && (!node.replica.isBulkLoading || donor.process?.unsyncedAt ?? now <= ago(Self.longestDial))
                    && (reachesPeers && !hasLostPeer || donor.process?.unsyncedAt ?? now <= ago(Self.longestDial))
                    && donor.process?.openSince.map { $0 <= since } == true
                    && network.hasConnected(node.index, donor.index, since: since)
                    && (isSeed(donor.index) || node.process?.core.membership.member(named: donor.name) != nil)
            }
            guard let donor else { continue }
            violate(.lateStart, "\(node.name) is not open, with \(donor.name) in reach")
        }
    }

    // MARK: Bounds

    /// Everything that cores and queues hold is within its declared limit, and the invariants of the engine hold.
    func checkBounds() {
        for node in nodes {
            guard let process = node.process else { continue }
            for occupancy in process.core.occupancy {
                check(occupancy, .memoryBound, of: node)
            }
            for invariant in process.core.replication.brokenInvariants {
                violate(.invariant, "in \(node.name) it is not true that \(invariant)")
            }
            let inbox = Occupancy(
                "bytes of changes waiting", process.inbox.waiting.bytes, limit: SimulatedProcess.maxInboxBytes)
            for occupancy in process.transport.occupancy + [inbox] {
                check(occupancy, .queueBound, of: node)
            }
        }
    }

    private func check(_ occupancy: Occupancy, _ checker: Violation.Checker, of node: SimulatedNode) {
        guard occupancy.count > occupancy.limit else { return }
        violate(checker, "\(node.name) has \(occupancy.count) \(occupancy.name), the limit is \(occupancy.limit)")
    }
}
