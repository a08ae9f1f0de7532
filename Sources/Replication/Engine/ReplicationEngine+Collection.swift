package import Transport

/// The collection of tombstones, and the roster that it waits for. See DESIGN.md, "Collection".
extension ReplicationEngine {
    /// The engine's values for collection.
    struct Collecting: Sendable {
        /// The store's state, its numbers of tombstones and of rescued todos, and the wall clock, as of the present input.
        var state = CollectionState()
        var tombstoneCount = 0
        var rescuedCount = 0
        var wallMilliseconds: Int64 = 0
        var keeper: RosterKeeper
        var collector: Collector
        var admission = Admission()
        var retirement: Retirement?
        var reportedHoldups: Set<NodeID> = []
    }

    /// Call this before each input. `wallMilliseconds`: the reading of this node's wall clock.
    package mutating func noteStore(
        _ state: CollectionState, tombstoneCount: Int, rescuedCount: Int = 0, wallMilliseconds: Int64,
        at now: EngineInstant
    ) -> [Effect] {
        (collection.tombstoneCount, collection.wallMilliseconds) = (tombstoneCount, wallMilliseconds)
        collection.rescuedCount = rescuedCount
        defer { collection.state = state }
        if state.isFull, !collection.state.isFull { return [.emit(.rosterFull)] + noteChange(to: state, at: now) }
        return noteChange(to: state, at: now)
    }

    private mutating func noteChange(to state: CollectionState, at now: EngineInstant) -> [Effect] {
        guard state.digest != collection.state.digest else { return [] }
        if state.mark != collection.state.mark { own.hastenHeartbeat(to: now + configuration.connectHeartbeatDelay) }
        if state.floor != collection.state.floor {
            collection.collector.floorRose(at: now)
            own.forget(under: state.floor)
        }
        collection.admission.noteRoster(state.roster, own: own.id.origin, at: now)
        return collection.state.roster.replicas.filter { state.roster.isOut($0.nodeID) }.map { .emit(.leftRoster($0)) }
    }

    /// Sets this node, and the members that may hold data: living ones, failed ones, and those of earlier runs.
    package mutating func setMembers(_ members: [Roster.Replica], local: Roster.Replica) {
        collection.keeper.setMembers(members, local: local)
    }

    /// The replicas that a collection would have to wait for now, sorted by id.
    package func holdups(at now: EngineInstant) -> [Holdup] {
        let wall = collection.wallMilliseconds
        return otherReplicas.compactMap { replica in
            guard table.has(replica.nodeID) else { return collection.state.holdup(by: replica, missedSince: wall) }
            return collection.collector.failing[replica.nodeID].map {
                Holdup(
                    replica: replica, cause: .behind, sinceMilliseconds: wall - (now - $0).wholeNanoseconds / 1_000_000)
            }
        }
    }

    /// The store has carried out the request of `.collect`; `nil`: it has failed.
    package mutating func collected(
        _ request: CollectionRequest, _ answer: CollectionAnswer?, at now: EngineInstant
    ) -> [Effect] {
        if case .amend = request { return [] }
        return collection.collector.answered(answer, at: now).map { [.collect($0)] } ?? advanceRound(at: now)
    }

    /// Runs with each regular heartbeat.
    mutating func advanceCollection(at now: EngineInstant) -> [Effect] {
        guard !isLeaving, versions.hasCollection else { return [] }
        if collection.admission.past != .member, isSynced, peersAgree(at: now), !missesNodes {
            collection.admission.noteAgreement()
        }
        let amendment = collection.keeper.amendment(
            of: collection.state, table, isSynced: mayLead, hasCompared: lacksOnlyAbsent,
            wallMilliseconds: collection.wallMilliseconds, at: now)
        return (amendment.map { [.collect($0)] } ?? []) + reportHoldups(at: now) + advanceRound(at: now)
    }

    mutating func advanceRound(at now: EngineInstant) -> [Effect] {
        guard collection.tombstoneCount > 0, versions.hasCollection, mayLead, !collection.state.isFull,
            case let replicas = otherReplicas.map(\.nodeID), replicas.allSatisfy(table.has)
        else {
            collection.collector.rest(at: now)
            return []
        }
        switch collection.collector.advance(replicas, collection.state, at: now) {
        case .wait: return []
        case .ask(let request): return [.collect(request)]
        case .walk(let nodes, let purpose):
            // The next heartbeat, or the end of a walk, asks again.
            var request = request(.round, with: nodes.compactMap { table[$0] }, until: now)
            request.purpose = purpose
            let begun = begin(request, at: now)
            collection.collector.walksBegan(with: begun.map(\.nodeID))
            return begun.map(Effect.walk)
        }
    }

    /// A node that may lack rows of a replica must not raise the floor over them. A missing seed is no replica, and the
    /// tombstones of a node that waits for one must not pile up.
    private var mayLead: Bool {
        collection.admission.outSince == nil && (isSynced || (lacksOnlyAbsent && missingReplicas.isEmpty))
    }

    /// Whether the proof waits for absent nodes alone.
    private var lacksOnlyAbsent: Bool {
        !proof.holds && isReady && closure == nil && !isLeaving && !surroundings.isAsking && hasComparedWithPeers
    }

    /// A peer of version 1 counts even if it was evicted. It cannot return to the roster, and takes writes all the same.
    var otherReplicas: [Roster.Replica] {
        var roster = collection.keeper.complete(collection.state.roster)
        for member in collection.keeper.members where table[member.nodeID]?.versions.hasCollection == false {
            roster.admit(member)
        }
        return roster.replicas.filter { $0.nodeID != own.id.origin }
    }

    /// Reports a replica once, when tombstones wait for it and it has missed three rounds.
    private mutating func reportHoldups(at now: EngineInstant) -> [Effect] {
        guard collection.tombstoneCount > 0, isReady else {
            collection.reportedHoldups = []
            return []
        }
        let lasting = holdups(at: now).filter {
            .milliseconds(collection.wallMilliseconds - $0.sinceMilliseconds) >= configuration.collectionInterval * 3
        }
        defer { collection.reportedHoldups = Set(lasting.map(\.replica.nodeID)) }
        return lasting.filter { !collection.reportedHoldups.contains($0.replica.nodeID) }.map { .emit(.heldUp($0)) }
    }
}
