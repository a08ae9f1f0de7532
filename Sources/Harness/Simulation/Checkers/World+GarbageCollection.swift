internal import ACSReplicatedData
internal import Transport

/// Garbage collection brings no deleted todo back, takes no living one away, and leaves no tombstone for ever.
extension World {
    /// Checks a result that is durable now. A commit that failed may be durable too.
    func noteGC(_ result: DatabaseResult, on node: SimulatedNode) {
        switch (result.work, result.outcome) {
        case (.write, .written(let encoded, let before)):
            guard before?.presence != encoded.todo.presence else { return }
            checkCreate(encoded.todo, on: node)
            noteStored(encoded.todo, on: node)
        case (.merge(_, let rows, _), .merged(let outcome)), (.walkMerge(_, let rows, _, _), .merged(let outcome)):
            for (row, isNews) in zip(rows, outcome.isNews) where isNews {
                noteStored(row.todo, on: node)
                checkLives(of: row, on: node)
                noteLives(of: row.key, on: node)
            }
        case (.adopt, _): noteAdoption(on: node)
        case (.collect(.meet(let peer), _), .collected): noteOffer(by: node, to: peer.watermark)
        case (.collect(.open, _), .collected(.opened(let proposal, _))):
            if let proposal { node.noteProposal(proposal) }
            if node.replica.gc.state.round?.visited.isEmpty == true { node.roundBeganAt = now }
            node.roundTombstones = node.replica.rows.filter { $0.value.header.isDeleted }
        case (.collect, .collected(.closed(let page?, _))): noteRound(node.completing(page), of: node)
        case (.collect(.close, _), .failed):
            // The commit may have reached the disk.
            guard let watermark = node.replica.gc.state.round?.watermark else { return }
            let covered: [EncodedRow] = node.roundTombstones.values.filter { watermark.covers($0.header) }
            noteRound(Proposal(watermark: watermark, tombstones: covered.sorted { $0.key < $1.key }), of: node)
        case (.collect(.forget, _), .collected(let answer)), (.collect(.dispute, _), .collected(let answer)):
            for row in answer.removed { noteForgotten(row, by: node) }
        case (.collect(.forget(let refused), _), .failed):
            // The commit may have reached the disk. Its rows are among the rescued ones then.
            if graveyard.expectsGuests || hasShortRetention {
                for row in refused {
                    graveyard.contest(
                        row.key.text, upTo: (node.replica.rows[row.key.text] ?? row).todo.latestStamp, .rescued)
                }
            }
        case (.collect(.enter, _), .collected(.done(let removed))):
            for row in removed { noteForgotten(row, by: node) }
            stats.entries += 1
            traces.entryTimes[node.nodeID, default: []].append(reading(node).milliseconds)
            say("\(node.name) enters as a guest")
            if options.faults.onlyCollect { violate(.guest, "\(node.name) is a guest, though nothing went wrong") }
        default: break
        }
    }

    /// A node that joins a founded cluster gives up its own floor, and with it the deletes that no other floor has.
    /// Only an old file or an eviction can have let it collect them apart.
    private func noteAdoption(on node: SimulatedNode) {
        guard !node.replica.gc.state.watermark.includes(node.floorBeforeCommit) else { return }
        node.floorBeforeCommit = Watermark()
        if excuses.isRewound(node.nodeID) || dismissed.contains(node.nodeID) { noteLoss(of: node) }
    }

    /// A reconciliation has begun with a peer that would take these creates, so that peer can have them. The node is sure to
    /// learn of their deletes only while this process runs and is not evicted.
    private func noteOffer(by node: SimulatedNode, to floor: Watermark) {
        let isTrusted: Bool = node.replica.gc.state.watermark.includes(floor)
        for create in node.lonelyCreates where node.offers[create] == nil {
            guard isTrusted || !floor[Things.key(create.key).site].covers(create.stamp) else { continue }
            node.offers[create] = node.epoch
        }
        guard !node.offers.isEmpty, nodes.contains(where: { $0.replica.gc.state.roster.isOut(node.nodeID) }) else {
            return
        }
        node.lonelyCreates.subtract(node.offers.keys)
    }

    private func noteRound(_ proposal: Proposal, of leader: SimulatedNode) {
        stats.rounds += 1
        checkRetention(of: proposal)
        say("\(leader.name) collects \(proposal.tombstones.map(\.key))")
        // This round of an old file may pass for one that it has forgotten, whose deleted rows it still has.
        if excuses.isRewound(leader.nodeID) {
            for row in leader.replica.sortedRows.map(\.header)
            where !row.isDeleted && graveyard.hasEnded(row.key.text, row.presenceStamp) {
                graveyard.contest(row.key.text, upTo: row.latestStamp, .snapshot)
            }
        }
        let roster = Set(leader.replica.gc.state.roster.replicas.map(\.nodeID))
        // The round stands for all members, whether or not it has waited for them. An old file may not know them.
        // Neither may an evicted leader, since new members are admitted without it.
        let known: [NodeID] = members.map(\.nodeID).filter {
            !dismissed.contains(leader.nodeID) || leader.replica.gc.state.roster.knows($0)
        }
        let awaited: Set<NodeID> = roster.union(excuses.isRewound(leader.nodeID) ? [] : known)
        let replicas = nodes.filter { node in
            node === leader
                || (awaited.contains(node.nodeID) && !nodes.contains { $0.isCopy && $0.nodeID == node.nodeID })
        }
        let whole = replicas.filter {
            !$0.disk.isDamaged && !$0.isCopy && $0.discardedAt ?? .zero < leader.roundBeganAt
        }
        graveyard.rounds.append(
            (proposal.watermark, Set(proposal.tombstones.map(\.key.text)), Set(whole.map(\.nodeID))))
        // A loading replica has got these keys. A later create of one of them is no part of its load.
        for node in replicas { node.loadingKeys?.subtract(proposal.tombstones.map(\.key.text)) }
        /// The round may have visited the file that an image has replaced since, and so not have seen the image's own creates.
        func isUnvisited(_ create: Graveyard.Create, on node: SimulatedNode) -> Bool {
            create.stamp.origin == node.nodeID && excuses.isRewound(node.nodeID)
                && node.discardedAt ?? .zero > leader.roundBeganAt
        }
        for tombstone in proposal.tombstones {
            let creates = (ledger.todos[tombstone.key.text]?.presence ?? []).map {
                Graveyard.Create(key: tombstone.key.text, stamp: $0.stamp)
            }
            // After a wrong clock, the floor covers only those creates of an evicted node that the leader saw end.
            let held = creates.filter { create in
                replicas.contains { $0.heldCreates.contains(create) && !isUnvisited(create, on: $0) }
                    && (proposal.watermark.covers(create.stamp) || !isAheadAndOut(create.stamp.origin, on: leader))
            }
            graveyard.bury(tombstone.todo, with: held, under: proposal.watermark)
        }
    }

    /// While all clocks are right, no tombstone goes before its retention has passed.
    private func checkRetention(of proposal: Proposal) {
        guard let tombstoneRetention, astray.isEmpty else { return }
        let latest: Int64 = nodes.map { $0.clock.milliseconds(at: now) }.max() ?? 0
        for tombstone in proposal.tombstones.map(\.header)
        where .milliseconds(latest - tombstone.presenceStamp.time.milliseconds) < tombstoneRetention {
            violate(.tombstones, "that of \(tombstone.key.text) goes within its retention")
        }
    }

    private func isAheadAndOut(_ origin: NodeID, on leader: SimulatedNode) -> Bool {
        let state = leader.replica.gc.state
        return state.roster.isOut(origin) && state.superseded[origin].map(reading(leader).isAhead) == true
    }

    /// A node stamps a create after every delete under its own floor, unless a wrong clock has led a floor ahead.
    private func checkCreate(_ row: Row, on node: SimulatedNode) {
        guard !row.isDeleted, let grave = graveyard.graves[row.key], node.floorBeforeCommit.includes(grave.floor),
            row.presence.stamp <= grave.tombstone.presence.stamp, !isFloorAhead(of: reading(node), on: node)
        else { return }
        violate(.clock, "\(node.name) creates \(row.key) before its collected delete")
    }

    /// A database has stored a row. It must not take back a create that its floor has ended.
    func noteStored(_ row: Row, on node: SimulatedNode) {
        guard !row.isDeleted else { return }
        let create = Graveyard.Create(key: row.key, stamp: row.presence.stamp)
        if create.stamp.origin != node.nodeID { for other in nodes { other.lonelyCreates.remove(create) } }
        if !node.disk.isDamaged { node.heldCreates.insert(create) }
        // A tombstone may have taken an edit along that is later than a stranger's create.
        guard let grave = graveyard.graves[row.key], create.stamp <= grave.tombstone.latestStamp,
            node.replica.visible(row.key)?.presence == row.presence
        else { return }
        if graveyard.buried[create] == nil { graveyard.contest(row.key, upTo: row.latestStamp, .unknownCreate) }
        if isBuried(create, on: node) { violate(.resurrection, "\(node.name) takes \(row.key) back") }
    }

    /// A database has merged a record. It must not show values of a life that its floor has ended.
    private func checkLives(of row: EncodedRow, on node: SimulatedNode) {
        guard let record = row.record, graveyard.graves[row.key.text] != nil else { return }
        let old: [UserRecord.Field] = (record.fields + record.entries).filter {
            isBuried(Graveyard.Create(key: row.key.text, stamp: $0.life), on: node)
        }
        guard !old.isEmpty, let stored = node.replica.rows[row.key.text]?.record, !stored.isDeleted,
            (stored.fields + stored.entries).contains(where: old.contains)
        else { return }
        violate(.resurrection, "\(node.name) takes deleted values of \(row.key.text) back")
    }

    private func noteLives(of key: RowKey, on node: SimulatedNode) {
        guard let stored = node.replica.rows[key.text]?.record else { return }
        let lives: [Stamp] = (stored.fields + stored.entries).map { $0.life }
        guard lives.contains(where: { $0 != stored.presence.stamp }) else { return }
        let create = Graveyard.Create(key: key.text, stamp: stored.presence.stamp)
        graveyard.mergedLives[create, default: []].formUnion(lives)
    }

    private func isBuried(_ create: Graveyard.Create, on node: SimulatedNode) -> Bool {
        guard let floor = graveyard.buried[create], node.floorBeforeCommit.includes(floor) else { return false }
        return !graveyard.lostDeletes.contains(create.key) || !graveyard.isContested(create.key, create.stamp)
    }

    /// A guest has given up a row. A node that every round has waited for has no todo to give up.
    private func noteForgotten(_ row: RowHeader, by node: SimulatedNode) {
        // Peers cannot get a tombstone that the node no longer has. Whether it may give that up is judged below.
        if row.isDeleted { node.view.lose(row.key.text) } else { node.view.forget(row.key.text) }
        if !row.isDeleted, Receipt.isKey(row.key) { violate(.repeats, "\(node.name) rescues \(row.key.text)") }
        if !row.isDeleted {
            node.rescuedCount += 1
            graveyard.rescued[row.key.text, default: []].append(row)
        }
        let isEnded = graveyard.hasEnded(row.key.text, row.presenceStamp)
        let endsCreate: Bool = ledger.hasUncollectedCreate(of: row.key.text, upTo: row.presenceStamp, graveyard)
        guard !row.isDeleted || !isEnded && endsCreate else { return }
        if node.rescued.insert(row.key.text).inserted { stats.rescued += 1 }
        let name: String = row.isDeleted ? "the tombstone of \(row.key.text)" : "\(row.key.text)"
        say("\(node.name) gives up \(name), which \(isEnded ? "was" : "was not") deleted")
        // A round without the node may have collected the delete, and the floor of another round covers the row.
        // The tombstone of a sweep is as old as its record, so the floor of an earlier round may cover it.
        let isSwept: Bool =
            row.isDeleted && sessions.sweeps.contains(.init(key: row.key.text, stamp: row.presenceStamp))
        // A living receipt is reported as deleted, but any create that the floor has buried later covers it.
        // The filter also refuses a record for an earlier life, which the header does not show.
        let lives: Set<Stamp> = graveyard.mergedLives[.init(key: row.key.text, stamp: row.presenceStamp)] ?? []
        func isCovered(by whole: Watermark) -> Bool {
            let floor: Watermark = whole[row.key.site]
            guard Receipt.isKey(row.key) else {
                return floor.covers(row) || lives.contains { $0 != .least && floor.covers($0) }
            }
            return floor.covers(row.presenceStamp) || lives.contains { floor.covers($0) }
        }
        // An old image may have made the row after the round. A peer that has got it cannot tell that from a deleted one.
        let isOfImage: Bool = row.presenceStamp.origin != node.nodeID && excuses.isRewound(row.presenceStamp.origin)
        let wasAwaited =
            !node.isCopy && !isSwept && !isOfImage && !(row.isDeleted && endsUnseenCreate(row))
            && graveyard.rounds.allSatisfy { round in
                round.databases.contains(node.nodeID)
                    || !(isCovered(by: round.floor) || (isEnded && round.keys.contains(row.key.text)))
            }
        let create = Graveyard.Create(key: row.key.text, stamp: row.presenceStamp)
        if !row.isDeleted, node.lonelyCreates.contains(create), node.offers[create] ?? node.epoch == node.epoch {
            violate(.lostWrite, "\(node.name) takes \(row.key.text) for deleted, though no peer can have had it")
        }
        let isRobbed = options.faults.onlyRevert && !isEnded && !node.isReverted && !node.isOverruled
        if wasAwaited || isRobbed || !(graveyard.expectsGuests || hasShortRetention) {
            violate(.guest, "\(node.name) gives up \(row.key.text)")
        }
        if !graveyard.hasEnded(row.key.text, row.latestStamp) {
            graveyard.contest(row.key.text, upTo: row.latestStamp, .rescued)
        }
    }

    /// Whether an old image has deleted a row that no other database has had. No round can have known that tombstone.
    private func endsUnseenCreate(_ tombstone: RowHeader) -> Bool {
        let image: NodeID = tombstone.presenceStamp.origin
        let creates: [Graveyard.Create] = (ledger.todos[tombstone.key.text]?.presence ?? [])
            .filter { $0.value != .deleted }.map { Graveyard.Create(key: tombstone.key.text, stamp: $0.stamp) }
        return excuses.isRewound(image) && creates.allSatisfy { $0.stamp.origin == image }
            && nodes.allSatisfy { $0.nodeID == image || $0.heldCreates.isDisjoint(with: creates) }
    }

    /// The node's database, or a part of it, is thrown away. Deletes are lost with it if no other floor stands for them.
    func noteLoss(of lost: SimulatedNode) {
        graveyard.expectsGuests = true
        lost.heldCreates = []
        for index in graveyard.rounds.indices { graveyard.rounds[index].databases.remove(lost.nodeID) }
        let floors = nodes.filter { $0 !== lost && !$0.isLost }.map(\.replica.gc.state.watermark)
        for (key, grave) in graveyard.graves {
            // The floor of a forgotten round includes that of an old image, but stands for none of its unseen rows.
            let tombstone: RowHeader = EncodedRow(grave.tombstone).header
            let isUnseen: Bool = tombstone.presenceStamp.origin == lost.nodeID && endsUnseenCreate(tombstone)
            guard isUnseen || !floors.contains(where: { $0.includes(grave.floor) }) else { continue }
            graveyard.contest(key, upTo: .least, .lostDisk)
        }
    }

    /// Whether creates may have to follow a floor that a wrong clock has led ahead.
    func isFloorAhead(of wall: WallReading, on node: SimulatedNode) -> Bool {
        graveyard.graves.values.contains { wall.isAhead($0.floor.time) }
            || (!wall.isAgreed && wall.isAhead(node.replica.gc.state.proposed))
    }

    /// After the healing: the operator evicts the nodes that are gone, and all tombstones go. Those of a clock that was
    /// ahead wait for their time, and a long retention outlasts the run.
    func checkTombstones() {
        guard hasQuickGC, tombstoneRetention ?? .zero < .seconds(30) else { return }
        let limit = present.map { min(reading($0).milliseconds, $0.clock.milliseconds(at: now)) }.min() ?? 0
        // A site without a replica may return with records that only it has. So a hub that has not followed it keeps them.
        let isHubNew: Bool = reference.discardedAt != nil
        func mayStay(_ row: EncodedRow) -> Bool {
            guard let site = SiteKeys.site(of: row.key.text), !present.contains(where: { $0.place?.site == site })
            else { return false }
            return isHubNew || !graveyard.rounds.contains { !$0.floor[SiteID(site)].isEmpty }
        }
        func isCollected() -> Bool {
            areEqual && areSynced && isQuiet
                && !reference.replica.rows.values.contains {
                    $0.todo.isDeleted && $0.todo.latestStamp.time.milliseconds < limit - 3_000 && !mayStay($0)
                }
        }
        for _ in 0..<240 {
            if isCollected() { return }
            let gone = Set(present.flatMap { $0.replica.gc.state.roster.replicas.map(\.nodeID) })
                .subtracting(present.map(\.nodeID))
            for node in gone.sorted() { evict(node, on: reference.index) }
            run(until: now + .milliseconds(250))
        }
        violate(.tombstones, "\(reference.replica.gc.tombstoneCount) are left after a minute")
    }
}

extension SimulatedNode {
    fileprivate func noteProposal(_ proposal: Proposal) {
        let earlier: [EncodedRow] = proposed?.watermark == proposal.watermark ? proposed?.tombstones ?? [] : []
        let added: [EncodedRow] = proposal.tombstones.filter { !earlier.contains($0) }
        proposed = Proposal(watermark: proposal.watermark, tombstones: earlier + added)
    }

    /// The replicas remove the tombstones that they were proposed, also one that a create has replaced on the leader since.
    fileprivate func completing(_ page: Proposal) -> Proposal {
        guard let listed = proposed.take(), listed.watermark == page.watermark else { return page }
        let replaced: [EncodedRow] = listed.tombstones.filter { !page.tombstones.contains($0) }
        return Proposal(watermark: page.watermark, tombstones: page.tombstones + replaced)
    }
}
