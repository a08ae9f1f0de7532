internal import ACSCluster
internal import ACSMembership
internal import ACSReplicatedData
internal import ACSReplication
internal import DequeModule
internal import Transport

/// Drives the cores: hands inputs to them and carries out their effects.
extension World {
    /// The time and the state of the database that a core gets with each input.
    func moment(_ node: SimulatedNode) -> Moment {
        let (gc, tombstoneCount) = node.replica.gc
        return Moment(
            time: now, clockMilliseconds: node.clock.milliseconds(at: now), summary: node.replica.summary,
            cluster: node.replica.cluster, gc: gc, tombstoneCount: tombstoneCount,
            rescuedCount: node.rescuedCount, damageCount: node.replica.damageCount,
            nextExpiry: node.replica.nextExpiry, lifeExtension: node.files?.lifeExtension ?? .ofNoRecords,
            openCommit: node.files?.openCommit, sites: node.replica.siteSummaries)
    }

    /// The node's time: that of its machine's clock, as its core has judged it.
    func reading(_ node: SimulatedNode) -> WallReading {
        let clock: Int64 = node.clock.milliseconds(at: now)
        guard let hold = node.process?.clockHold, !options.without.contains(.clockHold) else {
            return WallReading(milliseconds: clock)
        }
        return hold.reading(clock, at: now)
    }

    /// Hands one input to the core of a node. The input waits while the effects of an earlier one are carried out. All
    /// inputs but timer ticks also wait during a pause, and after it until the held ones before them were handed over.
    func feed(_ input: NodeCore.Input, to index: Int) {
        guard let process = nodes[index].process else { return }
        if process.isPaused || !process.held.isEmpty, !Self.isTick(input) { return process.held.append(input) }
        process.inputs.append(input)
        run(process, index)
    }

    private static func isTick(_ input: NodeCore.Input) -> Bool { if case .tick = input { true } else { false } }

    /// Hands over the inputs that came during a pause.
    func feedHeld(_ index: Int) {
        guard let process = nodes[index].process, !process.isPaused, !process.held.isEmpty else { return }
        process.inputs += process.held
        process.held = []
        run(process, index)
        takeChanges(index)
        settle(index)
    }

    private func run(_ process: SimulatedProcess, _ index: Int) {
        guard !process.isBusy else { return }
        process.isBusy = true
        while let next = process.inputs.popFirst() {
            for effect in process.core.handle(next, at: moment(nodes[index])) where permits(effect, of: index) {
                carryOut(effect, of: index)
            }
            // The effect may have ended the process.
            guard nodes[index].process === process else { return }
        }
        process.isBusy = false
    }

    /// Hands one input to the core of a node, and sends what follows from it.
    func order(_ input: NodeCore.Input, on index: Int) {
        switch input {
        case .leave, .retire: if let process = nodes[index].process { process.toldToGoAt = process.toldToGoAt ?? now }
        default: break
        }
        feed(input, to: index)
        settle(index)
    }

    /// Sends the packets that the transport has ready, and schedules the next wake.
    func settle(_ index: Int) {
        while let packets = nodes[index].process?.transport.take(at: now), !packets.isEmpty {
            for packet in packets { transmit(packet, from: index) }
        }
        guard let process = nodes[index].process, let next = process.nextDeadline() else { return }
        let deadline = max(next, now + .microseconds(10))
        if let planned = process.wakeAt, planned <= deadline { return }
        process.wakeAt = deadline
        schedule(.process(.wake, index, epoch: nodes[index].epoch), at: deadline)
    }

    /// Carries out `.takeChanges` as soon as changes have arrived.
    func takeChanges(_ index: Int) {
        while let process = nodes[index].process, process.wantsChanges, process.inbox.waiting.count > 0 {
            guard !process.isBusy, process.held.isEmpty else { return }
            process.wantsChanges = false
            feed(.arrived(process.inbox.takeNow(limit: NodeCore.maxArrivals), on: .replication), to: index)
        }
    }

    /// Gives the core its `.tick`. A core that asks for one tick after the other at once would occupy a processor.
    func tick(_ index: Int) {
        order(.tick, on: index)
        guard let process = nodes[index].process else { return }
        process.overdueCount = process.withCore { $0.nextDeadline } <= now ? process.overdueCount + 1 : 0
        if process.overdueCount == 100 { violate(.busyLoop, "the ticks of \(nodes[index].name) move no deadline") }
    }

    private func carryOut(_ effect: NodeCore.Effect, of index: Int) {
        let node = nodes[index]
        checkAddressee(of: effect, from: node)
        switch effect {
        case .send(let message, let channel, let peer):
            if hasSeparateSites, channel == .replication { repeatLate(message, from: node, to: peer) }
            node.process?.transport.send(message, on: channel, to: peer)
        case .broadcast(let message, let channel, let options):
            if channel == .replication { repeatLate(message, from: node) }
            node.process?.transport.broadcast(message, on: channel, options: options)
        case .setPeers(let peers):
            node.process?.transport.setPeers(peers)
            connectPeers(of: index, peers)
        case .introduce: break
        case .saveKeys(let file): save(file, on: node)
        case .setKeys(let ring): changeRing(to: ring, on: node)
        case .keysRolled(let end):
            say("\(node.name) has led keys: \(end.map { $0.members.map { $0.problem ?? "done" } })")
            node.process?.isRollingKeys = false
            if case .success(let rollout) = end { node.process?.keyMemberCount = rollout.members.count }
        case .dial(let id, let address): dial(id, address, from: index)
        case .exchange(let id, let step): follow(step, id, on: index)
        case .abandon(let id): abandon(id, on: index)
        case .farewellSaid: perform(in: NodeCore.farewell, whileRunning: index) { $0.end(index, .closed) }
        case .holdClock(let hold): node.process?.clockHold = hold
        case .shiftExpiries where options.without.contains(.expiryShift):
            feed(.expiriesShifted(isDone: true), to: index)
        case .shiftExpiries(let shift): commit(.shift(shift), on: index)
        case .merge(let token, let rows): commit(.merge(token, rows, from: trusted(.unknown, by: node)), on: index)
        case .takeChanges: node.process?.wantsChanges = true
        case .rebuild(let request): rebuild(request, on: index)
        case .collect(let request):
            if case .amend(let roster, _?, _, _) = request { checkAmendment(roster, by: node) }
            commit(.collect(mutated(request, by: node), for: nil), on: index)
        case .eviction(let answer):
            if case .success(let roster) = answer { commit(.collect(.amend(roster), for: nil), on: index) }
        case .resolve(let seed): resolve(seed, for: index)
        case .saveMembers(let members): commit(.save(members), on: index)
        case .adopt(let cluster): commit(.adopt(cluster, for: nil), on: index)
        case .waitEnded(let id, let end): sessions.waits.removeValue(forKey: id)?(self, end)
        // The last checks need replicas that have stopped writing.
        case .sweep(let time): if !isMended { commit(.sweep(upTo: time), on: index) }
        case .endBulkLoad:
            commit(.endBulkLoad, on: index)
            interruptBulkLoad(of: index)
        case .takeEdits: takeEdits(on: node)
        case .beginServing: open(index)
        case .emit(let event): note(event, of: index)
        }
    }

    private func resolve(_ seed: String, for index: Int) {
        let time = generator.duration(in: .milliseconds(1)...(.milliseconds(30)))
        schedule(.resolved(seed), on: index, in: time)
    }

    /// The name service answers with the addresses of all nodes in random order. Until all faults end, one answer in
    /// twenty is empty.
    func finishResolving(_ seed: String, by index: Int) {
        if nodes[index].isPausedNow {
            return schedule(.resolved(seed), on: index, in: .milliseconds(50))
        }
        let isSilent = !isMended && chance(0.05)
        let addresses =
            isSilent ? [] : nodes.filter { !removedSeeds.contains($0.index) }.map(\.address).shuffled(using: &generator)
        order(.resolved(seed, addresses), on: index)
    }

    private func open(_ index: Int) {
        guard let process = nodes[index].process else { return }
        process.openSince = now
        if nodes[index].replica.isBulkLoading, !process.hasFailedIndexing {
            violate(.store, "\(nodes[index].name) opens without its indexes")
        }
        if process.core.replication.isSynced {
            checkStart(of: nodes[index])
            checkEmptiness(of: nodes[index])
        }
        checkLoad(of: nodes[index])
        lowerPromises(to: nodes[index])
    }

    /// Perhaps kills a node before, during or soon after the commit that it has just asked for.
    func interruptBulkLoad(of index: Int) {
        guard !isMended, chance(options.faults.loadCrashes) else { return }
        perform(in: generator.duration(in: .zero...(.milliseconds(2))), whileRunning: index) { $0.crash(index) }
    }

    /// Whether the node serves clients now.
    func isServing(_ index: Int) -> Bool {
        guard let process = nodes[index].process, !process.isPaused, !process.isLeaving else { return false }
        return process.withCore { $0.isReady && $0.replication.suspension == nil }
            || options.without.contains(.readiness)
    }

    // MARK: - Events

    private func note(_ event: NodeEvent, of index: Int) {
        switch event {
        case .membership(let event): note(event, of: index)
        case .replication(let event): note(event, of: index)
        case .dialFailed(let peer, let error): say("\(nodes[index].name) did not reach \(peer): \(error)")
        case .clock(let state): say("\(nodes[index].name): the clock is \(state)")
        case .keys, .malformed, .dialled, .unresolved, .reconciliationServed, .serveFailed, .pushFailed: break
        }
    }

    private func note(_ event: MembershipEvent, of index: Int) {
        say("\(nodes[index].name): \(event.summary)")
        switch event {
        case .memberFailed(let member, let accuser):
            noteDetection(of: member, hasFailed: true)
            noteFailure(of: member, by: accuser, seenBy: index)
        case .memberSuspected(let member, let accuser):
            stats.suspicions += 1
            noteSuspicion(of: member, by: accuser, seenBy: index)
            noteDetection(of: member, hasFailed: false)
        case .memberJoined(let member):
            nodes[index].process?.joinTimes[member.name] = now
            noteReturn(of: member, seenBy: index)
        // The time with a name that was gone and comes back begins anew.
        case .memberHeard(let member) where nodes[index].process?.joinTimes[member.name] != nil:
            nodes[index].process?.joinTimes[member.name] = now
        case .copyFound: nodes[index].heldBackAt = now
        default: break
        }
    }

    private func note(_ event: ReplicationEvent, of index: Int) {
        say("\(nodes[index].name): \(event.summary)")
        switch event {
        case .reconciliationFinished: stats.walks += 1
        case .attachmentChanged(isAttached: true): stats.attachments += 1
        case .becameSynced: checkEmptiness(of: nodes[index])
        case .retirementEnded(.done):
            checkHandOver(of: nodes[index])
            stopRetired(index)
        case .handedOver(let end):
            nodes[index].handOver = end
            if end == .safe, options.hasCheckers { checkHandOver(of: nodes[index]) }
        case .reconciliationFailed:
            stats.walks += 1
            stats.failedReconciliations += 1
        case .syncStarted(let donor):
            noteSyncStart(of: nodes[index])
            guard !isMended, chance(options.faults.donorDeaths), let victim = SimulatedNode.index(donor.address),
                victim < nodes.count
            else { return }
            let delay = generator.duration(in: .milliseconds(1)...(.milliseconds(30)))
            perform(in: delay) { world in world.crash(victim) }
        default: break
        }
    }
}
