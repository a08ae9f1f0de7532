package import ACSMembership
internal import ACSReplicatedData
package import ACSReplication
package import Transport

/// A whole node without its sockets, its database and its clients: the engines, their exchanges, and the rules that
/// connect them.
///
/// A plain value. The driver hands over each input, carries out the returned effects in their order, and gives `.tick`
/// no later than `nextDeadline`. The same seeds and inputs give the same effects. The program and the simulator drive
/// the same value.
package struct NodeCore: Sendable {
    /// How long a farewell may spread before the transport stops.
    package static let farewell: Duration = .milliseconds(200)
    /// Most messages in one input, and so in one merge and one commit.
    package static let maxArrivals = 512

    /// The membership engine, for reading.
    package private(set) var membership: MembershipEngine
    /// The replication engine, for reading.
    package private(set) var replication: ReplicationEngine
    /// The key engine, for reading.
    package private(set) var keys: KeyEngine
    /// Earliest instant at which `.tick` has work.
    package private(set) var nextDeadline: EngineInstant = .zero
    private var clock: NodeClock
    private var exchanges: Exchanges
    private var members = MemberFeed()
    private var changes = ChangeIntake()
    private var malformedMessages = 0
    /// As of the last input.
    private var damageCount = 0
    private var founding: ClusterFounding

    /// Creates a node that knows no other. Its first input must be `.begin`.
    ///
    /// `start` must be greater at each start of this node; the store numbers the starts. All randomness follows from
    /// `seed`. In production it should be unpredictable, since ping numbers come from it.
    package init(
        _ local: LocalMember, start: UInt64, membership: MembershipConfiguration = MembershipConfiguration(),
        replication: ReplicationConfiguration = ReplicationConfiguration(),
        keys: KeyConfiguration = KeyConfiguration(), timekeeper: Timekeeper,
        seed: (membership: UInt64, replication: UInt64), at now: EngineInstant = .zero
    ) {
        clock = NodeClock(timekeeper)
        self.membership = MembershipEngine(configuration: membership, local: local, seed: seed.membership, at: now)
        var replication = replication
        replication.isBootstrap = membership.joining.isBootstrap
        replication.emptyWait = membership.joining.isBootstrap ? .zero : membership.joining.joinTimeout
        self.replication = ReplicationEngine(
            configuration: replication, nodeID: local.nodeID, start: start, seed: seed.replication)
        self.keys = KeyEngine(keys, name: local.name)
        founding = ClusterFounding(name: local.cluster?.name, membership.joining, at: now)
        exchanges = Exchanges(replication: ReplicationExchanges(node: local.nodeID, replication))
        findDeadline()
    }

    // MARK: - State

    /// The node's time, for reading.
    package var timekeeper: Timekeeper { clock.timekeeper }

    /// Whether the start is over.
    package var isReady: Bool { replication.isReady }

    /// Why clients may not be served; `nil`: they may.
    package func unavailability(at moment: Moment) -> Unavailability? {
        let cause: Unavailability = membership.isHeldBackByCopy ? .copy : .nameTaken
        return replication.unavailability(heldBack: membership.isHeldBack ? cause : nil, summary: moment.summary)
    }

    /// `ReplicationEngine.isSynced` between two inputs: the store may have found damage since the last one.
    package func isSynced(at moment: Moment) -> Bool { replication.isSynced && moment.damageCount == damageCount }

    /// The seeds that keep this node from being synced.
    package func awaitedSeeds(at moment: Moment) -> [MissingSeed] {
        guard replication.needsProof else { return [] }
        return founding.awaitedSeeds(membership, moment.gc.roster, hasPeers: !replication.peers.isEmpty)
    }

    /// How long this node has heard nothing from other nodes, although there should be some: living members, and failed
    /// or missed ones that may only be cut off. 0 if there are none.
    package func silence(at now: EngineInstant) -> Duration {
        let members = membership.livingMembers + membership.failedMembers
        let hasOthers = members.contains { $0.replicationPeer != nil } || !membership.missedNodes.isEmpty
        return hasOthers ? now - replication.heardAt : .zero
    }

    /// The node's time, in milliseconds since 1970.
    package func wallMilliseconds(at moment: Moment) -> Int64 { clock.reading(at: moment).milliseconds }

    /// Bytes on the exchanges of replication.
    package var traffic: ExchangeTraffic { exchanges.replication.traffic }

    /// Number of invalid messages and requests of membership.
    package var malformedMembershipMessages: Int { malformedMessages + exchanges.membership.malformedCount }

    /// Fill level of everything that other nodes can fill.
    package var occupancy: [Occupancy] {
        membership.occupancy + replication.occupancy + exchanges.occupancy + [keys.occupancy, timekeeper.occupancy]
    }

    /// The deadline is stored, because the compiler copies the whole core for a getter.
    private mutating func findDeadline() {
        var earliest: EngineInstant = ReplicationEngine.nextDeadline(of: &replication)
        func consider(_ deadline: EngineInstant?) { if let deadline { earliest = min(earliest, deadline) } }
        consider(membership.nextDeadline)
        consider(exchanges.nextDeadline)
        consider(keys.nextDeadline)
        consider(members.nextDeadline)
        nextDeadline = earliest
    }

    // MARK: - Inputs

    /// Tells the size of the largest message that the transport takes.
    package mutating func limitMessages(toBytes count: Int) { replication.limitMessages(toBytes: count) }

    /// See `ReplicationEngine.limitWaits`.
    package mutating func limitWaits(to deadline: EngineInstant) { replication.limitWaits(to: deadline) }

    /// Handles one input and returns the effects for the driver.
    package mutating func handle(_ input: Input, at moment: Moment) -> [Effect] {
        var out: [Effect] = []
        changes.noteInput(at: moment.time)
        noteStore(moment, &out)
        dispatch(input, moment, &out)
        while let effect = keys.nextEffect(at: moment.time) { carryOut(effect, moment, &out) }
        carryOut(replication.reviewLifecycle(at: moment.time), moment, &out)
        carryOut(replication.advanceWaits(at: moment.time), moment, &out)
        if replication.takeEditRequest(at: moment.time) { out.append(.takeEdits) }
        if changes.takeRequest() { out.append(.takeChanges) }
        findDeadline()
        return out
    }

    private mutating func dispatch(_ input: Input, _ moment: Moment, _ out: inout [Effect]) {
        switch input {
        case .begin(let seeds, let known, let isBulkLoading):
            begin(seeds: seeds, known, isBulkLoading: isBulkLoading, moment, &out)
        case .arrived(let arrivals, on: .membership):
            receive(arrivals, moment, &out)
            foundCluster(moment, &out)
        case .arrived(let arrivals, on: .replication):
            membership.noteArrivals(arrivals)
            let areFresh = changes.noteBatch(count: arrivals.count, at: moment.time)
            let effects = replication.receive(
                arrivals, areFresh: areFresh, at: moment.time)
            takeIn(effects, moment, &out)
        case .connected: replication.peerConnected(at: moment.time)
        case .unheard(let peer, let publisher): membership.noteUnheard(peer, publisher: publisher)
        case .committed(let rows): carryOut(replication.committed(rows, at: moment.time), moment, &out)
        case .commitsDropped: replication.commitsDropped(at: moment.time)
        case .wait(let wait, let id): carryOut(replication.begin(wait, id: id, at: moment.time), moment, &out)
        case .merged(let token, let outcome): merged(token, outcome, moment, &out)
        case .mergeFailed(let token): merged(token, nil, moment, &out)
        case .rebuilt(let rows):
            changes.noteRebuilt(at: moment.time)
            takeIn(replication.rebuilt(rows, at: moment.time), moment, &out)
        case .collected(let request, let answer):
            carryOut(replication.collected(request, answer, at: moment.time), moment, &out)
        case .bulkLoadEnded:
            carryOut(replication.bulkLoadEnded(at: moment.time), moment, &out)
        case .editsTaken(let isDone):
            carryOut(replication.editsTaken(isDone: isDone, at: moment.time), moment, &out)
            carryOut(exchanges.replication.serveHeld(&replication, moment, &out), moment, &out)
        case .expiriesShifted(let isDone):
            clock.expiriesShifted(isDone: isDone, at: moment.time)
            judgeClock(moment, isNews: true, &out)
        case .retire: carryOut(replication.retire(at: moment.time), moment, &out)
        case .stay: carryOut(replication.stay(), moment, &out)
        case .evict(let name, let isForced):
            out.append(.eviction(replication.roster(evicting: name, isForced: isForced)))
        case .rollKeys(let change, let isForced):
            keys.roll(change, isForced: isForced, membership, moment.gc.roster, at: moment.time)
        case .keysSaved(let isDone): keys.saved(isDone: isDone, at: moment.time)
        case .accepted(let id, let peer): exchanges.accept(id, from: peer, at: moment.time, &out)
        case .exchange(let id, let input): take(input, of: id, moment, &out)
        case .resolved(let seed, let addresses):
            if addresses.isEmpty { out.append(.emit(.unresolved(seed))) }
            carryOut(membership.seedResolved(seed, addresses: addresses, at: moment.time), moment, &out)
        case .moved(let place): carryOut(membership.move(to: place, at: moment.time), moment, &out)
        case .serf(let command): carryOut(membership.handle(command, at: moment.time), moment, &out)
        case .leave:
            out.append(clock.save(at: moment.time))
            if members.endSaving() { out.append(.saveMembers(membership.knownMembers)) }
            carryOut(replication.beginHandOver(at: moment.time), moment, &out)
        case .tick: tick(moment, &out)
        }
    }

    private mutating func begin(
        seeds: [String], _ known: [KnownMember], isBulkLoading: Bool, _ moment: Moment, _ out: inout [Effect]
    ) {
        let hasData: Bool = moment.summary.count > 0 || !moment.gc.watermark.isEmpty
        replication.begin(isBulkLoading: isBulkLoading, at: moment.time)
        founding.begin(
            hasData: hasData, knowsOthers: moment.gc.roster.replicas.contains { $0.nodeID != membership.local.nodeID })
        // A part of the data is no reason to open alone.
        let effects: [MembershipEngine.Effect] = membership.join(
            seeds: seeds, knownMembers: known, hasData: hasData && !isBulkLoading, limit: replication.startLimit,
            at: moment.time)
        keys.begin(at: moment.time)
        members.tellMembers(membership, &replication, at: moment.time)
        carryOut(effects, moment, &out)
    }

    private mutating func receive(_ arrivals: [Arrival], _ moment: Moment, _ out: inout [Effect]) {
        for arrival in arrivals {
            do throws(MembershipWireError) {
                let message = try MemberlistCodec.decode(arrival.message)
                carryOut(membership.receive(message, from: arrival.sender, at: moment.time), moment, &out)
            } catch {
                malformedMessages += 1
                out.append(.emit(.malformed(from: arrival.sender)))
            }
        }
    }

    private mutating func merged(
        _ token: MergeToken, _ outcome: MergeOutcome?, _ moment: Moment, _ out: inout [Effect]
    ) {
        if let outcome {
            carryOut(replication.merged(token, outcome, at: moment.time), moment, &out)
        } else {
            replication.mergeFailed(token, at: moment.time)
        }
        let hasExchange = exchanges.replication.merged(
            token, isDone: outcome != nil, isSynced: replication.isSynced, at: moment.time, &out)
        guard !hasExchange, changes.noteMerged(token, at: moment.time) else { return }
        let effects: [ReplicationEngine.Effect] = replication.continueArrivals(at: moment.time)
        if !effects.isEmpty { takeIn(effects, moment, &out) }
    }

    /// Carries out a step for a batch of changes.
    private mutating func takeIn(_ effects: [ReplicationEngine.Effect], _ moment: Moment, _ out: inout [Effect]) {
        changes.note(effects, at: moment.time)
        carryOut(effects, moment, &out)
    }

    private mutating func take(
        _ input: ExchangeInput, of id: ExchangeID, _ moment: Moment, _ out: inout [Effect]
    ) {
        exchanges.noteDial(input, of: id, &membership)
        switch id.channel {
        case .membership:
            let effects = exchanges.membership.take(input, of: id, &membership, &keys, at: moment.time, &out)
            carryOut(effects, moment, &out)
        case .replication:
            let effects = exchanges.replication.take(input, of: id, &replication, moment, &out)
            carryOut(effects, moment, &out)
        }
    }

    private mutating func tick(_ moment: Moment, _ out: inout [Effect]) {
        carryOut(membership.advance(to: moment.time), moment, &out)
        carryOut(exchanges.membership.expire(&membership, &keys, at: moment.time, &out), moment, &out)
        keys.advance(to: moment.time, membership, moment.gc.roster)
        if members.takeDueChanges(at: moment.time) {
            changePeers(moment, &out)
            tellSurroundings(moment, &out)
        }
        members.tellLinks(&membership, &replication, at: moment.time, &out)
        let batch: [ReplicationEngine.Effect] = replication.mergeOverdueBatch(at: moment.time)
        if !batch.isEmpty { takeIn(batch, moment, &out) }
        carryOut(replication.advance(to: moment.time), moment, &out)
        carryOut(exchanges.replication.expire(&replication, moment, &out), moment, &out)
        judgeClock(moment, &out)
        if members.takeDueSaving(at: moment.time) {
            carryOut(membership.forgetAbsent(at: moment.time, where: moment.gc.roster.isOut), moment, &out)
            out.append(.saveMembers(membership.knownMembers))
        }
        foundCluster(moment, &out)
    }

    private mutating func judgeClock(_ moment: Moment, isNews: Bool = false, _ out: inout [Effect]) {
        if clock.judge(isNews: isNews, &replication, moment, &out) { noteGC(moment, &out) }
    }

    // MARK: - The store

    /// Tells the engines what has changed in the store since the last input.
    private mutating func noteStore(_ moment: Moment, _ out: inout [Effect]) {
        replication.noteRows(moment.summary, nextExpiry: moment.nextExpiry, lifeExtension: moment.lifeExtension)
        replication.noteSites(moment.sites)
        replication.noteOpenCommit(moment.openCommit, at: moment.time)
        noteCluster(moment, &out)
        noteGC(moment, &out)
        guard moment.damageCount != damageCount else { return }
        damageCount = moment.damageCount
        replication.voidProof(at: moment.time)
        tellSurroundings(moment, &out)
    }

    /// Notes when the store has taken over the identity of another cluster.
    private mutating func noteCluster(_ moment: Moment, _ out: inout [Effect]) {
        let isJoining = founding.isJoining(moment.cluster)
        // The proof was about the data of another cluster.
        if isJoining, !replication.needsProof { replication.voidProof(at: moment.time) }
        guard founding.noteChange(to: moment.cluster) else { return }
        replication.enter(moment.cluster, at: moment.time)
        if isJoining { carryOut(replication.joined(), moment, &out) }
        guard let tag = founding.tag else { return }
        carryOut(membership.setCluster(tag, at: moment.time), moment, &out)
    }

    private mutating func noteGC(_ moment: Moment, _ out: inout [Effect]) {
        let wall: WallReading = clock.reading(at: moment)
        let effects = replication.noteStore(
            moment.gc, tombstoneCount: moment.tombstoneCount, rescuedCount: moment.rescuedCount,
            wallMilliseconds: wall.milliseconds, confirmedMilliseconds: wall.confirmedMilliseconds, at: moment.time)
        guard !effects.isEmpty else { return }
        members.noteRosterChange()
        carryOut(effects, moment, &out)
    }

    // MARK: - Members

    private mutating func changePeers(_ moment: Moment, _ out: inout [Effect]) {
        founding.noteChange(peerCount: membership.clusterSize - 1, at: moment.time)
        carryOut(members.tellPeers(&membership, &replication, at: moment.time, &out), moment, &out)
    }

    /// This node relies on the hub from now on, or no longer.
    private mutating func announce(isAttached: Bool, _ moment: Moment, _ out: inout [Effect]) {
        changePeers(moment, &out)
        let value: String = MemberTags.attachment(isAttached)
        carryOut(membership.setTag(MemberTags.Key.attached, to: value, at: moment.time), moment, &out)
        carryOut(membership.swapLists(at: moment.time), moment, &out)
    }

    private mutating func tellSurroundings(_ moment: Moment, _ out: inout [Effect]) {
        let needsProof: Bool = replication.needsProof
        var surroundings: Surroundings = founding.surroundings(
            membership, moment.gc, needsProof: needsProof, hasPeers: !replication.peers.isEmpty)
        if needsProof, members.isGathering { surroundings.isAsking = true }
        carryOut(replication.setSurroundings(surroundings, at: moment.time), moment, &out)
    }

    private mutating func foundCluster(_ moment: Moment, _ out: inout [Effect]) {
        guard founding.isDue(at: moment.time) else { return }
        guard let stage = founding.nextStage(by: membership, isReady: isReady, at: moment.time) else { return }
        out.append(.adopt(moment.cluster.at(stage)))
    }

    // MARK: - Effects of membership

    private mutating func carryOut(_ effects: [MembershipEngine.Effect], _ moment: Moment, _ out: inout [Effect]) {
        // The peers change first, so that the other effects reach new members too.
        if members.mustTell(effects, membership, at: moment.time) { changePeers(moment, &out) }
        tellSurroundings(moment, &out)
        for effect in effects {
            switch effect {
            case .send(let message, let peer):
                out.append(.send(MemberlistCodec.encode(message), on: .membership, to: peer))
            case .broadcast(let message, let name):
                let bytes: [UInt8] = MemberlistCodec.encode(message)
                out.append(.broadcast(bytes, on: .membership, BroadcastOptions(replacing: name)))
                for peer in members.newsAddressees { out.append(.send(bytes, on: .membership, to: peer)) }
            case .pushPull(let peer, let isJoin):
                let effects = exchanges.membership.pushPull(
                    with: peer, isJoin: isJoin, &membership, at: moment.time, &out)
                carryOut(effects, moment, &out)
            case .streamPing(let ping, let peer): exchanges.membership.streamPing(ping, to: peer, &out)
            case .resolveSeed(let seed): out.append(.resolve(seed))
            case .emit(let event):
                switch event {
                case .memberHeard(let member), .memberJoined(let member), .memberUpdated(let member):
                    out.append(.introduce(member.address, isForeign: member.isAgent))
                default: break
                }
                out.append(.emit(.membership(event)))
                keys.note(event)
                if case .startDecided(let decision) = event { start(decision, moment, &out) }
                if case .nameConflict(let conflict) = event, conflict.claimant.nodeID == membership.local.nodeID {
                    replication.suspectCopy(at: conflict.claimant.address)
                }
                if case .copyFound = event { replication.noteCopy(at: moment.time) }
                if case .leftCluster = event { out.append(.farewellSaid) }
            }
        }
    }

    private mutating func start(_ decision: StartDecision, _ moment: Moment, _ out: inout [Effect]) {
        if decision == .first, replication.hasNewDatabase {
            let seeds: [MissingSeed] = awaitedSeeds(at: moment)
            if !seeds.isEmpty, seeds.allSatisfy({ $0.outcome == .ownAddress }) { replication.foundAlone() }
        }
        let effects =
            decision == .joined
            ? replication.beginFirstSync(at: moment.time)
            : replication.open(at: moment.time)
        carryOut(effects, moment, &out)
    }

    // MARK: - Effects of keys

    private mutating func carryOut(_ effect: KeyEngine.Effect, _ moment: Moment, _ out: inout [Effect]) {
        switch effect {
        case .ask(let call, let question, let peer):
            exchanges.membership.ask(question, of: peer, for: call, &keys, at: moment.time, &out)
        case .answer(let id, let answer): exchanges.membership.answer(id, with: answer, at: moment.time, &out)
        case .serf(let command): carryOut(membership.handle(command, at: moment.time), moment, &out)
        case .node(let effect): out.append(effect)
        }
    }

    // MARK: - Effects of replication

    private mutating func carryOut(_ effects: [ReplicationEngine.Effect], _ moment: Moment, _ out: inout [Effect]) {
        for effect in effects {
            switch effect {
            case .broadcast(let message, let options): out.append(.broadcast(message, on: .replication, options))
            case .heartbeat(let heartbeat):
                out.append(clock.broadcast(heartbeat, at: moment))
            case .addressedHeartbeat(let heartbeat, let peers):
                out += clock.send(heartbeat, to: peers, at: moment)
            case .clockRead(let heartbeat):
                clock.note(heartbeat, at: moment.time)
                judgeClock(moment, isNews: replication.peers.count <= ClusterSize.maxPromptPeers, &out)
            case .send(let message, let peer): out.append(.send(message, on: .replication, to: peer))
            case .push(let message, let peers): exchanges.replication.push(message, to: peers, &out)
            case .merge(let token, let rows): out.append(.merge(token, rows))
            case .rebuild(let request): out.append(.rebuild(request))
            case .adopt(let cluster): out.append(.adopt(cluster))
            case .collect(let request): out.append(.collect(request))
            case .waitEnded(let id, let end): out.append(.waitEnded(id, end))
            case .sweep(let time): out.append(.sweep(upTo: time))
            case .endBulkLoad: out.append(.endBulkLoad)
            case .reconcile(let peer):
                carryOut(exchanges.replication.reconcile(with: peer, &replication, moment, &out), moment, &out)
            case .emit(let event):
                out.append(.emit(.replication(event)))
                if case .becameReady = event {
                    out.append(.beginServing)
                    // A small cluster is founded before clients can write data that another cluster would get.
                    founding.hasten(at: moment.time)
                    foundCluster(moment, &out)
                }
                if case .attachmentChanged(let isAttached) = event { announce(isAttached: isAttached, moment, &out) }
                if case .reconciliationFinished = event { founding.awaitsRoster = false }
                if case .handedOver = event { carryOut(membership.leave(at: moment.time), moment, &out) }
            }
        }
    }
}
