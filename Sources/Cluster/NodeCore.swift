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
    /// The node's time, for reading.
    package private(set) var timekeeper: Timekeeper
    /// Earliest instant at which `.tick` has work.
    package private(set) var nextDeadline: EngineInstant = .zero
    private var membershipExchanges = MembershipExchanges()
    private var replicationExchanges: ReplicationExchanges
    private var peerChanges = PeerChanges()
    private var saving = MemberSaving()
    private var changes = ChangeIntake()
    private var malformedMessages = 0
    /// As of the last input.
    private var damageCount = 0
    private var nextClockJudgement: EngineInstant = .zero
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
        self.timekeeper = timekeeper
        self.membership = MembershipEngine(configuration: membership, local: local, seed: seed.membership, at: now)
        var replication = replication
        replication.isBootstrap = membership.joining.isBootstrap
        replication.emptyWait = membership.joining.isBootstrap ? .zero : membership.joining.joinTimeout
        self.replication = ReplicationEngine(
            configuration: replication, nodeID: local.nodeID, start: start, seed: seed.replication)
        self.keys = KeyEngine(keys, name: local.name)
        founding = ClusterFounding(name: local.cluster?.name, membership.joining, at: now)
        replicationExchanges = ReplicationExchanges(node: local.nodeID, replication)
        findDeadline()
    }

    // MARK: - State

    /// Whether the start is over.
    package var isReady: Bool { replication.isReady }

    /// Why clients may not be served; `nil`: they may.
    package func unavailability(at moment: Moment) -> Unavailability? {
        if isReady || replication.suspension != nil { return replication.suspension }
        if membership.isHeldBack { return membership.isHeldBackByCopy ? .copy : .nameTaken }
        return replication.startClosure(moment.summary)
    }

    /// `ReplicationEngine.isSynced` between two inputs: the store may have found damage since the last one.
    package func isSynced(at moment: Moment) -> Bool { replication.isSynced && moment.damageCount == damageCount }

    /// The seeds that keep this node from being synced. A seed of another cluster always counts: this cluster may be the
    /// wrong one of two.
    package func awaitedSeeds(at moment: Moment) -> [MissingSeed] {
        guard replication.needsProof, !membership.configuration.joining.isBootstrap else { return [] }
        let missing = membership.missingSeeds
        return dependsOnSeeds(at: moment) ? missing : missing.filter { $0.outcome == .otherCluster }
    }

    private func dependsOnSeeds(at moment: Moment) -> Bool {
        replication.needsProof && !membership.configuration.joining.isBootstrap
            && founding.dependsOnSeeds(moment.gc.roster, hasPeers: !replication.peers.isEmpty)
    }

    /// Most messages of a channel that the core takes now. On replication there are none while the last batch is being
    /// merged, so that a slow disk fills the transport's queue and nothing else.
    package func wantedArrivals(on channel: Channel) -> Int {
        switch channel {
        case .membership: Self.maxArrivals
        case .replication: changes.isMerging ? 0 : Self.maxArrivals
        }
    }

    /// How long this node has heard nothing from other nodes, although there should be some: living members, and failed
    /// or missed ones that may only be cut off. 0 if there are none.
    package func silence(at now: EngineInstant) -> Duration {
        let members = membership.livingMembers + membership.failedMembers
        let hasOthers = members.contains { $0.replicationPeer != nil } || !missedNodes.isEmpty
        return hasOthers ? now - replication.heardAt : .zero
    }

    /// The node's time, in milliseconds since 1970.
    package func wallMilliseconds(at moment: Moment) -> Int64 {
        timekeeper.hold.reading(moment.clockMilliseconds, at: moment.time).milliseconds
    }

    /// Bytes on the exchanges of replication.
    package var traffic: ExchangeTraffic { replicationExchanges.traffic }

    /// Number of invalid messages and requests of membership.
    package var malformedMembershipMessages: Int { malformedMessages + membershipExchanges.malformedCount }

    /// Fill level of everything that other nodes can fill.
    package var occupancy: [Occupancy] {
        membership.occupancy + replication.occupancy + [
            membershipExchanges.occupancy, keys.occupancy, timekeeper.occupancy,
        ]
            + replicationExchanges.occupancy
    }

    /// The deadline is stored, because the compiler copies the whole core for a getter.
    private mutating func findDeadline() {
        var earliest: EngineInstant = ReplicationEngine.nextDeadline(of: &replication)
        func consider(_ deadline: EngineInstant?) { if let deadline { earliest = min(earliest, deadline) } }
        consider(membership.nextDeadline)
        consider(membershipExchanges.nextDeadline)
        consider(replicationExchanges.nextDeadline)
        consider(keys.nextDeadline)
        consider(peerChanges.deadline)
        consider(saving.deadline)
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
        noteCluster(moment, &out)
        noteGC(moment, &out)
        noteRecords(moment, &out)
        replication.noteExpiry(moment.nextExpiry)
        replication.noteRoot(moment.summary)
        if moment.damageCount != damageCount {
            damageCount = moment.damageCount
            replication.voidProof(at: moment.time)
            tellSurroundings(moment, &out)
        }
        switch input {
        case .begin(let seeds, let known, let isBulkLoading):
            let hasData = moment.summary.count > 0 || !moment.gc.watermark.isEmpty
            replication.begin(moment.summary, isBulkLoading: isBulkLoading, at: moment.time)
            let others = moment.gc.roster.replicas.filter { $0.nodeID != membership.local.nodeID }
            founding.begin(hasData: hasData, knowsOthers: !others.isEmpty)
            // A part of the data is no reason to open alone.
            let effects = membership.join(
                seeds: seeds, knownMembers: known, hasData: hasData && !isBulkLoading, limit: replication.startLimit,
                at: moment.time)
            keys.begin(at: moment.time)
            tellMembers(at: moment.time)
            carryOut(effects, moment, &out)
        case .arrived(let arrivals, on: .membership):
            receive(arrivals, moment, &out)
            foundCluster(moment, &out)
        case .arrived(let arrivals, on: .replication):
            membership.noteArrivals(arrivals)
            let areFresh = changes.isFresh(count: arrivals.count, at: moment.time)
            let effects = replication.receive(
                arrivals, areFresh: areFresh, summary: moment.summary, at: moment.time)
            takeIn(effects, moment, &out)
        case .connected: carryOut(replication.peerConnected(at: moment.time), moment, &out)
        case .unheard(let peer, let publisher): membership.noteUnheard(peer, publisher: publisher)
        case .committed(let rows): carryOut(replication.committed(rows, at: moment.time), moment, &out)
        case .commitsDropped: replication.commitsDropped(at: moment.time)
        case .wait(let wait, let id): carryOut(replication.begin(wait, id: id, at: moment.time), moment, &out)
        case .merged(let token, let outcome): merged(token, outcome, moment, &out)
        case .mergeFailed(let token): merged(token, nil, moment, &out)
        case .rebuilt(let rows):
            changes.noteRebuilt(at: moment.time)
            takeIn(replication.rebuilt(rows, summary: moment.summary, at: moment.time), moment, &out)
        case .collected(let request, let answer):
            carryOut(replication.collected(request, answer, at: moment.time), moment, &out)
        case .bulkLoadEnded:
            carryOut(replication.bulkLoadEnded(summary: moment.summary, at: moment.time), moment, &out)
        case .editsTaken(let isDone):
            carryOut(replication.editsTaken(isDone: isDone, summary: moment.summary, at: moment.time), moment, &out)
            carryOut(replicationExchanges.serveHeld(&replication, moment, &out), moment, &out)
        case .expiriesShifted(let isDone):
            timekeeper.expiriesShifted(isDone: isDone, at: moment.time)
            judgeClock(moment, isNews: true, &out)
        case .retire: carryOut(replication.retire(at: moment.time), moment, &out)
        case .stay: carryOut(replication.stay(), moment, &out)
        case .evict(let name, let isForced):
            out.append(.eviction(replication.roster(evicting: name, isForced: isForced)))
        case .rollKeys(let change, let isForced):
            keys.roll(change, isForced: isForced, membership, moment.gc.roster, at: moment.time)
        case .keysSaved(let isDone): keys.saved(isDone: isDone, at: moment.time)
        case .accepted(let id, let peer): accept(id, from: peer, at: moment.time, &out)
        case .exchange(let id, let input): take(input, of: id, moment, &out)
        case .resolved(let seed, let addresses):
            if addresses.isEmpty { out.append(.emit(.unresolved(seed))) }
            carryOut(membership.seedResolved(seed, addresses: addresses, at: moment.time), moment, &out)
        case .moved(let place): carryOut(membership.move(to: place, at: moment.time), moment, &out)
        case .serf(let command): carryOut(membership.handle(command, at: moment.time), moment, &out)
        case .leave:
            carryOut(timekeeper.save(at: moment.time), &out)
            if saving.end() { out.append(.saveMembers(knownMembers)) }
            carryOut(replication.beginHandOver(summary: moment.summary, at: moment.time), moment, &out)
        case .tick: tick(moment, &out)
        }
        while let effect = keys.nextEffect(at: moment.time) { carryOut(effect, moment, &out) }
        carryOut(replication.judgeClosure(moment.summary, at: moment.time), moment, &out)
        if replication.hasWaits { carryOut(replication.advanceWaits(at: moment.time), moment, &out) }
        if replication.edits.takeRequest(at: moment.time) { out.append(.takeEdits) }
        findDeadline()
        return out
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
        _ token: ReplicationEngine.MergeToken, _ outcome: MergeOutcome?, _ moment: Moment, _ out: inout [Effect]
    ) {
        if let outcome {
            carryOut(replication.merged(token, outcome, at: moment.time), moment, &out)
        } else {
            carryOut(replication.mergeFailed(token, at: moment.time), moment, &out)
        }
        let hasExchange = replicationExchanges.merged(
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

    private mutating func accept(
        _ id: ExchangeID, from peer: PeerAddress, at now: EngineInstant, _ out: inout [Effect]
    ) {
        switch id.channel {
        case .membership: membershipExchanges.accept(id, from: peer, at: now, &out)
        case .replication: replicationExchanges.accept(id, from: peer, at: now, &out)
        }
    }

    private mutating func take(
        _ input: ExchangeInput, of id: ExchangeID, _ moment: Moment, _ out: inout [Effect]
    ) {
        switch input {
        case .opened: noteDial(id, isOpen: true)
        case .ended(.refused), .ended(.noAnswer): noteDial(id, isOpen: false)
        default: break
        }
        switch id.channel {
        case .membership:
            let effects = membershipExchanges.take(input, of: id, &membership, &keys, at: moment.time, &out)
            carryOut(effects, moment, &out)
        case .replication:
            let effects = replicationExchanges.take(input, of: id, &replication, moment, &out)
            carryOut(effects, moment, &out)
        }
    }

    private mutating func noteDial(_ id: ExchangeID, isOpen: Bool) {
        guard id.isDialled, let peer = membershipExchanges.peer(of: id) ?? replicationExchanges.peer(of: id) else {
            return
        }
        membership.noteDial(to: peer, isOpen: isOpen)
    }

    private mutating func tick(_ moment: Moment, _ out: inout [Effect]) {
        carryOut(membership.advance(to: moment.time), moment, &out)
        carryOut(membershipExchanges.expire(&membership, &keys, at: moment.time, &out), moment, &out)
        keys.advance(to: moment.time, membership, moment.gc.roster)
        if peerChanges.takeDue(at: moment.time) {
            changePeers(moment, &out)
            tellSurroundings(moment, &out)
        }
        replication.dialOutOnly = membership.dialOutOnly
        if membership.takeLinkReview() { reviewLinks(at: moment.time, &out) }
        carryOut(replication.advance(to: moment.time, summary: moment.summary), moment, &out)
        carryOut(replicationExchanges.expire(&replication, moment, &out), moment, &out)
        judgeClock(moment, &out)
        if saving.takeDue(at: moment.time) {
            carryOut(membership.forgetAbsent(at: moment.time, where: moment.gc.roster.isOut), moment, &out)
            out.append(.saveMembers(knownMembers))
        }
        foundCluster(moment, &out)
    }

    private mutating func reviewLinks(at now: EngineInstant, _ out: inout [Effect]) {
        let replicas: [String] = replication.otherReplicaNames
        let events: [MembershipEvent] = membership.reviewLinks(
            replicas: replicas, silent: replication.silentPeers(at: now))
        for event in events { out.append(.emit(.membership(event))) }
        replication.knownAbsences = Absence.known(of: replicas, by: membership.linkFaults)
    }

    // MARK: - Time

    /// Judges four times a second, and at once after `isNews`.
    private mutating func judgeClock(_ moment: Moment, isNews: Bool = false, _ out: inout [Effect]) {
        guard isNews || moment.time >= nextClockJudgement else { return }
        nextClockJudgement = moment.time + .milliseconds(250)
        let effects: [Timekeeper.Effect] = timekeeper.advance(
            moment.clockMilliseconds, peers: replication.peers, isAlone: !replication.hasOtherReplicas, at: moment.time)
        for effect in effects { carryOut(effect, &out) }
        if !effects.isEmpty { noteGC(moment, &out) }
    }

    private func carryOut(_ effect: Timekeeper.Effect, _ out: inout [Effect]) {
        switch effect {
        case .hold(let hold): out.append(.holdClock(hold))
        case .save(let time): out.append(.collect(.keep(time)))
        case .shift(let shift): out.append(.shiftExpiries(shift))
        case .report(let state): out.append(.emit(.clock(state)))
        }
    }

    // MARK: - The cluster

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

    /// The node gives up the versions that cannot carry its records.
    private mutating func noteRecords(_ moment: Moment, _ out: inout [Effect]) {
        guard replication.noteRecords(of: moment.recordVersion) else { return }
        let versions = VersionChoice.tag(of: replication.versions)
        carryOut(membership.setTag(MemberTags.Key.replication, to: versions, at: moment.time), moment, &out)
        if membership.clusterSize > 1 { changePeers(moment, &out) }
    }

    private mutating func noteGC(_ moment: Moment, _ out: inout [Effect]) {
        let wall: WallReading = timekeeper.hold.reading(moment.clockMilliseconds, at: moment.time)
        let effects = replication.noteStore(
            moment.gc, tombstoneCount: moment.tombstoneCount, rescuedCount: moment.rescuedCount,
            wallMilliseconds: wall.milliseconds, confirmedMilliseconds: wall.confirmedMilliseconds, at: moment.time)
        guard !effects.isEmpty else { return }
        // Replicas have left the roster. The next saving forgets them.
        saving.noteChange()
        carryOut(effects, moment, &out)
    }

    private mutating func tellMembers(at now: EngineInstant) {
        replication.setMembers(
            knownMembers.compactMap { member in member.nodeID.map { Roster.Replica(nodeID: $0, name: member.name) } },
            local: Roster.Replica(nodeID: membership.local.nodeID, name: membership.local.name), at: now)
        replication.setVersions(of: membership.members.compactMap(\.replicationPeer))
    }

    private mutating func tellSurroundings(_ moment: Moment, _ out: inout [Effect]) {
        var surroundings = Surroundings()
        let awaited: [MissingSeed] = awaitedSeeds(at: moment)
        surroundings.seeds = Surroundings.Seeds(awaited)
        // Only a node that knows its cluster stores a common version. So that outlives a restart, also in a cluster
        // that has no data or is not founded yet.
        let hasKnown: Bool = founding.hasRestartedAsMember && moment.gc.commonVersion > 0
        surroundings.mayLackReplicas =
            (dependsOnSeeds(at: moment) && !hasKnown) || founding.awaitsRoster
            || awaited.contains { $0.outcome == .otherCluster }
        surroundings.isAsking = replication.needsProof && (peerChanges.deadline != nil || membership.isAsking)
        surroundings.hasLostName = membership.hasLostName
        carryOut(replication.setSurroundings(surroundings, summary: moment.summary, at: moment.time), moment, &out)
    }

    private mutating func foundCluster(_ moment: Moment, _ out: inout [Effect]) {
        guard founding.isDue(at: moment.time) else { return }
        guard let stage = founding.nextStage(by: membership, isReady: isReady, at: moment.time) else { return }
        out.append(.adopt(moment.cluster.at(stage)))
    }

    // MARK: - Effects of membership

    private mutating func carryOut(_ effects: [MembershipEngine.Effect], _ moment: Moment, _ out: inout [Effect]) {
        notePeers(effects, moment, &out)
        tellSurroundings(moment, &out)
        for effect in effects {
            switch effect {
            case .send(let message, let peer):
                out.append(.send(MemberlistCodec.encode(message), on: .membership, to: peer))
            case .broadcast(let message, let name):
                out.append(
                    .broadcast(MemberlistCodec.encode(message), on: .membership, BroadcastOptions(replacing: name)))
            case .pushPull(let peer, let isJoin):
                let effects = membershipExchanges.pushPull(
                    with: peer, isJoin: isJoin, &membership, at: moment.time, &out)
                carryOut(effects, moment, &out)
            case .streamPing(let ping, let peer): membershipExchanges.streamPing(ping, to: peer, &out)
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

    /// Changes the peers before the other effects of the same input, so that those reach new members too.
    private mutating func notePeers(
        _ effects: [MembershipEngine.Effect], _ moment: Moment, _ out: inout [Effect]
    ) {
        guard effects.contains(where: { if case .emit(let event) = $0 { event.changesPeers } else { false } }) else {
            return
        }
        if peerChanges.note(peerCount: membership.clusterSize - 1, at: moment.time) { changePeers(moment, &out) }
    }

    private mutating func changePeers(_ moment: Moment, _ out: inout [Effect]) {
        founding.noteChange(peerCount: membership.clusterSize - 1, at: moment.time)
        tellMembers(at: moment.time)
        let living = membership.livingMembers
        let effects = replication.setPeers(
            living.current.compactMap(\.replicationPeer),
            isInRush: membership.isInRush,
            summary: moment.summary, at: moment.time)
        // A member that does not replicate with this node gets none of its changes.
        let replicating = Set(replication.peers.map(\.address))
        let peers = living.map { member in
            Peer(
                address: member.address, channels: replicating.contains(member.address) ? member.channels : .membership)
        }
        out.append(.setPeers(peers))
        carryOut(effects, moment, &out)
        saving.noteChange()
    }

    /// The members to try at the next start: living and failed ones, and those of earlier runs that were not met.
    /// Members that left are not among them, nor are former names of renamed nodes.
    private var knownMembers: [KnownMember] {
        let members = (membership.livingMembers.current + membership.failedMembers).map {
            KnownMember(name: $0.name, nodeID: $0.nodeID, address: $0.address)
        }
        let nodes = Set(members.compactMap(\.nodeID))
        let addresses = Set(membership.livingMembers.map(\.address))
        let missed = missedNodes.filter { missed in
            !addresses.contains(missed.address) && (missed.nodeID.map { !nodes.contains($0) } ?? true)
        }
        return members + missed
    }

    /// The missed members of earlier runs that may hold data. A missed agent is tried during one run only.
    private var missedNodes: [KnownMember] { membership.missedMembers.filter { $0.nodeID != nil } }

    private mutating func start(_ decision: StartDecision, _ moment: Moment, _ out: inout [Effect]) {
        let effects =
            decision == .joined
            ? replication.beginFirstSync(summary: moment.summary, at: moment.time)
            : replication.open(summary: moment.summary, at: moment.time)
        carryOut(effects, moment, &out)
    }

    // MARK: - Effects of keys

    private mutating func carryOut(_ effect: KeyEngine.Effect, _ moment: Moment, _ out: inout [Effect]) {
        switch effect {
        case .ask(let call, let question, let peer):
            membershipExchanges.ask(question, of: peer, for: call, &keys, at: moment.time, &out)
        case .answer(let id, let answer): membershipExchanges.answer(id, with: answer, at: moment.time, &out)
        case .serf(let command): carryOut(membership.handle(command, at: moment.time), moment, &out)
        case .node(let effect): out.append(effect)
        }
    }

    // MARK: - Effects of replication

    private mutating func carryOut(_ effects: [ReplicationEngine.Effect], _ moment: Moment, _ out: inout [Effect]) {
        for effect in effects {
            switch effect {
            case .broadcast(let message, let options): out.append(.broadcast(message, on: .replication, options))
            case .heartbeat(var heartbeat, let version):
                // The reading 0 stands for none.
                heartbeat.wallMilliseconds = UInt64(max(MachineClock.clamped(moment.clockMilliseconds), 1))
                heartbeat.others = timekeeper.claims(moment.clockMilliseconds, at: moment.time) + heartbeat.others
                let message = ReplicationMessage.encode(heartbeat, version: version)
                var options = BroadcastOptions(replacing: "heartbeat", isRepeated: false)
                if message.first == WireVersion.deltas {
                    options.forListeners = ReplicationMessage.encode(
                        heartbeat, version: WireVersion.lives)
                }
                out.append(.broadcast(message, on: .replication, options))
            case .clockRead(let heartbeat):
                let (clock, node): (UInt64, NodeID) = (heartbeat.wallMilliseconds, heartbeat.stream.origin)
                timekeeper.note(clock, heartbeat.others, of: node, at: moment.time)
                judgeClock(moment, isNews: replication.peers.count <= ClusterSize.maxPromptPeers, &out)
            case .send(let message, let peer): out.append(.send(message, on: .replication, to: peer))
            case .push(let message, let peers): replicationExchanges.push(message, to: peers, &out)
            case .merge(let token, let rows): out.append(.merge(token, rows))
            case .rebuild(let request): out.append(.rebuild(request))
            case .adopt(let cluster): out.append(.adopt(cluster))
            case .collect(let request): out.append(.collect(request))
            case .waitEnded(let id, let end): out.append(.waitEnded(id, end))
            case .sweep(let time): out.append(.sweep(upTo: time))
            case .endBulkLoad: out.append(.endBulkLoad)
            case .reconcile(let peer):
                carryOut(replicationExchanges.walk(with: peer, &replication, moment, &out), moment, &out)
            case .emit(let event):
                out.append(.emit(.replication(event)))
                if case .becameReady = event {
                    out.append(.openAPI)
                    // A small cluster is founded before clients can write data that another cluster would get.
                    founding.hasten(at: moment.time)
                    foundCluster(moment, &out)
                }
                if case .reconciliationFinished = event { founding.awaitsRoster = false }
                if case .handedOver = event { carryOut(membership.leave(at: moment.time), moment, &out) }
            }
        }
    }
}

extension [Member] {
    /// Without the former names of renamed nodes.
    fileprivate var current: Self { filter { !$0.isReplaced } }
}
