package import ACSReplicatedData
package import Transport

/// The collection of tombstones, and the roster that it waits for. See DESIGN.md, "Garbage collection".
extension ReplicationEngine {
    /// The engine's values for garbage collection.
    struct GarbageCollection: Sendable {
        /// The store's state, its numbers of tombstones and of rescued todos, and the node's time, as of the present input.
        var state = GCState()
        var tombstoneCount = 0
        var rescuedCount = 0
        var wallMilliseconds: Int64 = 0
        /// See `WallReading.confirmedMilliseconds`.
        var confirmedMilliseconds: Int64 = 0
        var keeper: RosterKeeper
        var collector: GarbageCollector
        var admission = Admission()
        var retirement: Retirement?
        var reportedHoldups: Set<NodeID> = []
    }

    /// Call this before each input. The confirmed time defaults to the node's time.
    package mutating func noteStore(
        _ state: GCState, tombstoneCount: Int, rescuedCount: Int = 0, wallMilliseconds: Int64,
        confirmedMilliseconds: Int64? = nil, at now: EngineInstant
    ) -> [Effect] {
        let before: Int64 = exchange(&gc.confirmedMilliseconds, with: confirmedMilliseconds ?? wallMilliseconds)
        // The comparisons have the times of clocks that were ahead.
        if gc.confirmedMilliseconds < before - WallReading.allowedSkewMilliseconds {
            ledger.capComparisons(at: nil, since: now)
        }
        (gc.tombstoneCount, gc.wallMilliseconds) = (tombstoneCount, wallMilliseconds)
        gc.rescuedCount = rescuedCount
        defer {
            let old: Roster = exchange(&gc.state, with: state).roster
            if state.roster != old { noteRoster(after: old, at: now) }
        }
        let effects: [Effect] = state.isFull && !gc.state.isFull ? [.emit(.rosterFull)] : []
        guard state.digest != gc.state.digest else { return effects }
        if state.mark != gc.state.mark { own.hastenHeartbeat(to: now + configuration.connectHeartbeatDelay) }
        if state.watermark != gc.state.watermark {
            gc.collector.watermarkRose(at: now)
            own.forget(under: state.watermark)
        }
        gc.admission.noteRoster(state.roster, own: own.id.origin, at: now)
        let gone: [Roster.Replica] = gc.state.roster.replicas.filter {
            gc.keeper.isPlaceholder($0) ? state.roster.isEvicted($0.nodeID) : state.roster.isOut($0.nodeID)
        }
        return effects + gone.map { .emit(.leftRoster($0)) }
    }

    /// Sets this node, and the members that may hold data: living ones, failed ones, and those of earlier runs.
    package mutating func setMembers(_ members: [Roster.Replica], local: Roster.Replica, at now: EngineInstant) {
        gc.keeper.setMembers(members, local: local)
        listReplicas(at: now)
    }

    /// Whether the store has this node, all members and their versions, so that a restart knows them.
    package var isRosterStored: Bool {
        let roster: Roster = gc.state.roster
        return roster.knows(own.id.origin) && gc.keeper.complete(roster) == roster
            && gc.state.versions == seenVersions
    }

    /// The node has taken over a founded identity, and may pass it on before its first sync ends. So the roster gets the
    /// members at once: whoever takes the identity from this node then waits for them too.
    package func joined() -> [Effect] {
        let roster = gc.keeper.complete(gc.state.roster)
        return roster != gc.state.roster ? [.collect(.amend(roster))] : []
    }

    /// The replicas that a garbage collection would have to wait for now, sorted by id.
    package func holdups(at now: EngineInstant) -> [Holdup] {
        let wall = gc.wallMilliseconds
        return ledger.replicas.compactMap { replica in
            guard table.has(replica.nodeID) else { return gc.state.holdup(by: replica, missedSince: wall) }
            return gc.collector.failing[replica.nodeID].map {
                Holdup(
                    replica: replica, cause: .behind, sinceMilliseconds: wall - (now - $0).wholeNanoseconds / 1_000_000)
            }
        }
    }

    /// The store has carried out the request of `.collect`; `nil`: it has failed.
    package mutating func collected(
        _ request: GCRequest, _ answer: GCAnswer?, at now: EngineInstant
    ) -> [Effect] {
        switch request {
        case .amend, .survey, .keep: []
        default: gc.collector.answered(answer, age: dueAge, at: now).map { [.collect($0)] } ?? advanceRound(at: now)
        }
    }

    /// Runs with each regular heartbeat.
    mutating func advanceGC(at now: EngineInstant) -> [Effect] {
        guard !isLeaving else { return [] }
        if gc.admission.past != .member, isSynced, peersAgree(at: now), !missesNodes {
            gc.admission.noteAgreement()
        }
        let amendment = gc.keeper.amendment(
            of: gc.state, table, isSynced: mayLead, hasCompared: lacksOnlyAbsent, versions: seenVersions,
            comparisons: ledger.saved(under: gc.state.roster), time: (gc.wallMilliseconds, gc.confirmedMilliseconds),
            at: now)
        return (amendment.map { [.collect($0)] } ?? []) + reportHoldups(at: now) + advanceRound(at: now)
    }

    mutating func advanceRound(at now: EngineInstant) -> [Effect] {
        guard gc.tombstoneCount > 0, mayLead, !gc.state.isFull, ledger.replicaIDs.allSatisfy(table.has)
        else {
            gc.collector.rest(at: now)
            guard gc.tombstoneCount > 0, !isLeaving else { return [] }
            return gc.collector.survey(age: dueAge, at: now).map { [.collect($0)] } ?? []
        }
        switch gc.collector.advance(
            ledger, gc.state, age: dueAge, isWalking: reconciliations.count(of: .round) > 0, at: now)
        {
        case .wait: return []
        case .ask(let request): return [.collect(request)]
        case .reconciliation(let nodes, let purpose, let step):
            // The next heartbeat, or the end of a reconciliation, asks again.
            var request = request(.round, with: nodes.compactMap { table[$0] }, until: now)
            (request.purpose, request.step) = (purpose, step)
            return begin(request, at: now).map(Effect.reconcile)
        }
    }

    /// The age from which a tombstone is collected. A retention of one interval or less waits for no late delete.
    private var dueAge: Duration {
        let retention: Duration = configuration.tombstoneRetention ?? configuration.gcInterval
        guard retention > configuration.gcInterval else { return retention }
        return gc.state.dueAge(retention: retention, at: gc.confirmedMilliseconds)
    }

    /// A node that may lack rows of a replica must not raise the watermark over them.
    private var mayLead: Bool {
        gc.admission.outSince == nil && (isSynced || (lacksOnlyAbsent && ledger.absent.isEmpty))
    }

    /// Whether the proof waits only for absent replicas, of this node or of its peers.
    private var lacksOnlyAbsent: Bool {
        !ledger.isProved && knowsCluster && isReady && suspension == nil && !isLeaving && !surroundings.isAsking
            && hasComparedWithPeers
    }

    /// Reports a replica once, when overdue tombstones wait for it and it has missed three rounds.
    private mutating func reportHoldups(at now: EngineInstant) -> [Effect] {
        guard gc.tombstoneCount > 0, gc.state.hasOverdueTombstones, isReady else {
            gc.reportedHoldups = []
            return []
        }
        let lasting = holdups(at: now).filter {
            .milliseconds(gc.wallMilliseconds - $0.sinceMilliseconds) >= configuration.gcInterval * 3
        }
        defer { gc.reportedHoldups = Set(lasting.map(\.replica.nodeID)) }
        return lasting.filter { !gc.reportedHoldups.contains($0.replica.nodeID) }.map { holdup in
            var holdup: Holdup = holdup
            holdup.mayBeGone = table.has(holdup.replica.nodeID) || absence(of: holdup.replica.name) == .down
            return .emit(.heldUp(holdup))
        }
    }
}
