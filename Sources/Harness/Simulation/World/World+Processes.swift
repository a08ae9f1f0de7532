internal import ACSCluster
internal import ACSMembership
internal import ACSReplicatedData
internal import ACSReplication
internal import ACSStore
internal import Transport
internal import TransportUDP

/// Processes: how they start, stop and pause.
extension World {
    // MARK: Start and stop

    /// Starts a process on the node's database. Does nothing where one runs already or the node is gone for good.
    package func start(_ index: Int) {
        let node = nodes[index]
        if node.process == nil { node.clock.boot(at: now) }
        guard node.process == nil, !node.isGone, let number = openDatabase(of: node),
            let start = makeProcess(node, number)
        else { return }
        let knownMembers = options.without.contains(.memory) ? [] : node.replica.knownMembers()
        node.process = start
        node.process?.fullSeeds = fullSeeds(beside: node)
        if options.hasCheckers { node.process?.promised = heldByAllOpen(besides: index) }
        let holders = provers(of: index)
        node.process?.holders = holders.map(\.nodeID)
        node.process?.promisers = holders.map(\.index).filter { other in
            isSeed(other) || knownMembers.contains { $0.address == nodes[other].address }
        }
        trace.note(1, UInt64(index), now.nanoseconds)
        say("\(node.name) starts")
        order(
            .begin(seeds: seeds, knownMembers: knownMembers, isBulkLoading: nodes[index].replica.isBulkLoading),
            on: index)
        keepUp(node)
    }

    /// The number of this start; `nil` where the database cannot be opened. Then the node tries again after 1 s, or its
    /// operator replaces the database first.
    private func openDatabase(of node: SimulatedNode) -> UInt64? {
        let wall = WallReading(milliseconds: node.clock.milliseconds(at: now))
        if options.faults.records > 0 {
            changeDeclaration(of: node)
            if let files = node.files, !node.disk.isDamaged, !node.isCopy, diskChance(0.3) {
                files.openAndDie(after: diskPick(1..<40), wall)
                if diskChance(0.5) { changeDeclaration(of: node) }
            }
        }
        do throws(StoreError) {
            // A draw from a generator would change the history of every seed.
            let unique: UInt64 = UInt64(node.index + 1) << 56 | UInt64((now - .zero) / Duration.microseconds(1)) << 8
            let start = try node.replica.open(
                wall, shareWriter: options.without.contains(.shareWriter) ? node.nodeID.rawValue : unique,
                forgetsBound: options.without.contains(.durableClock))
            check(start: start, of: node)
            noteOutsideWrites(on: node)
            checkTable(of: node)
            if let lost = node.disk.lastContents { exempt(lost, of: node.index, replacement: node.replica) }
            node.disk.lastContents = nil
            return isNoticed(node) ? nil : start
        } catch {
            noteFailure(error, of: node.index)
            if !node.disk.isSpoilt { perform(in: .seconds(1)) { $0.start(node.index) } }
            return nil
        }
    }

    private func changeDeclaration(of node: SimulatedNode) {
        node.declaration = Things.Declaration.allCases[diskPick(0..<Things.Declaration.allCases.count)]
        node.files?.declaration.next = node.declaration
    }

    /// Looks for damage that the store does not find at a start: in an index after a clean end, or in pages without any
    /// reference. Users would notice the wrong answers; here SQLite's integrity check stands for them.
    private func isNoticed(_ node: SimulatedNode) -> Bool {
        guard node.disk.isDamaged, let fault = node.files?.integrityFault() else { return false }
        _ = node.replica.end(.killed, .notBegun, at: reading(node))
        noteFailure(.corrupt(path: "", reason: fault), of: node.index)
        return true
    }

    /// Gives the machine of a node a new address. The process notices within 1.2 s.
    package func changeAddress(of index: Int) {
        nodes[index].changeAddress()
        say("\(nodes[index].name) lives at \(nodes[index].address) now")
        let delay = generator.duration(in: .zero...(.milliseconds(1_200)))
        // Until then, and while the others learn the new address, the node is as silent as a paused one.
        nodes[index].isAwayUntil = now + delay + .milliseconds(500)
        perform(in: delay, whileRunning: index) { $0.noticeAddress(of: index) }
    }

    func noticeAddress(of index: Int) {
        guard let place = localMember(nodes[index]) else { return }
        if nodes[index].isPausedNow {
            return perform(in: .milliseconds(100), whileRunning: index) { $0.noticeAddress(of: index) }
        }
        order(.moved(place), on: index)
    }

    private func localMember(_ node: SimulatedNode) -> LocalMember? {
        let cluster = node.replica.cluster
        let tag = ClusterTag(name: node.clusterName, id: cluster.id, stage: cluster.stage)
        return try? LocalMember(
            name: node.name, nodeID: node.nodeID, address: node.address,
            tags: .node.announcing(replicationConfiguration(of: node)),
            cluster: options.tellsClusters ? tag : nil)
    }

    private func replicationConfiguration(of node: SimulatedNode) -> ReplicationConfiguration {
        var configuration: ReplicationConfiguration =
            node.profile.map { ReplicationConfiguration($0) } ?? options.replication
        if let hub = node.hub {
            configuration.place = StarPlace(of: node.name, hub: hub, site: node.site, isSeparate: node.place != nil)
        }
        return configuration
    }

    private func makeProcess(_ node: SimulatedNode, _ start: UInt64) -> SimulatedProcess? {
        guard let local = localMember(node) else { return nil }
        var replication: ReplicationConfiguration = replicationConfiguration(of: node)
        replication.retirementLimit = .seconds(4)
        replication.disabled = disabledRules()
        replication.newDatabase = node.newDatabase
        replication.awaitsEdits = node.files != nil && !options.without.contains(.editBarrier)
        if hasShortMemory { replication.syncTimeout = .seconds(5) }
        let model: any TransportModel
        switch options.transport {
        case .udp: model = Gossip(seed: generator.next(), relays: !options.without.contains(.relays))
        case .zmq: model = StreamModel(stream: generator.next(), at: node.address, hasOverlay: options.hasOverlay)
        }
        replication.maxMessageBytes = model.maxMessageBytes
        if options.without.contains(.gapPull) { replication.maxPulls = 0 }
        if options.without.contains(.standing) { replication.obstaclePatience = .seconds(86_400) }
        if hasSmallPages { (replication.readLimit.pageBytes, replication.readLimit.readAheadBytes) = (256, 256) }
        if hasSmallPages { replication.roundPageSize = 16 }
        if hasSmallPages { replication.minBackfillRows = 2 }
        if options.without.contains(.sortedMerges) { replication.readLimit.sortedBytes = 0 }
        if hasQuickGC { replication.gcInterval = .seconds(1) }
        replication.tombstoneRetention = options.without.contains(.tombstoneRetention) ? nil : tombstoneRetention
        if hasShortRetention { replication.memberRetention = .seconds(2) }
        if options.without.contains(.roster) { replication.memberRetention = .zero }
        if options.without.contains(.heads) { replication.maxHeads = 0 }
        let timekeeper = Timekeeper(
            options.without.contains(.clockHold) ? SavedTime() : node.replica.gc.state.time,
            stamps: node.replica.stampBound, clockMilliseconds: node.clock.milliseconds(at: now),
            heedsLater: !options.without.contains(.laterTime), at: now)
        let core = NodeCore(
            local, start: start,
            membership: node.profile.map { MembershipConfiguration($0) } ?? membershipConfiguration,
            replication: replication,
            keys: loadKeys(of: node), timekeeper: timekeeper,
            seed: (generator.next(), generator.next()), at: now)
        let process = SimulatedProcess(core: core, transport: model, startedAt: now)
        process.clockHold = timekeeper.hold
        return process
    }

    /// The settings for membership, adapted to short memories and to mechanisms that are off.
    var membershipConfiguration: MembershipConfiguration {
        var configuration = options.membership
        configuration.joining.disabled = disabledRules()
        if hasShortMemory {
            (configuration.failedRetention, configuration.leftRetention) = (.seconds(5), .seconds(5))
            configuration.joining.joinTimeout = .seconds(5)
            (configuration.joining.longFailed, configuration.joining.slowBackOff) = (.seconds(5), .seconds(10))
        }
        // The starts without a link have to fit into a run.
        if options.faults.oldImages > 0 { configuration.joining.joinTimeout = .seconds(1) }
        if options.without.contains(.startWait) { configuration.joining.isBootstrap = true }
        if options.without.contains(.suspicion) {
            configuration.minimumSuspicion = configuration.probeTimeout
            configuration.suspicionMultiplier = 1
        }
        if options.without.contains(.lifeguard) {
            configuration.localHealthLimit = 1
            configuration.suspicionMaximumMultiplier = 1
        }
        if options.without.contains(.pauseClock) { configuration.pauseThreshold = .seconds(86_400) }
        return configuration
    }

    /// Ends the process without a farewell. What the disk has not committed is lost.
    package func kill(_ index: Int) { end(index, .killed) }

    /// Ends the process in the given way.
    func end(_ index: Int, _ end: ProcessEnd, lastCommit: LastCommit? = nil) {
        let node = nodes[index]
        guard let process = node.process else { return }
        stats.crashes += 1
        trace.note(2, UInt64(index), now.nanoseconds)
        say("\(node.name) dies: \(end)")
        noteEndOfTime(on: node)
        noteEndOfDonor(node)
        node.process = nil
        node.epoch += 1
        node.disk.isCommitting = false
        node.disk.lastStep = nil
        if node.disk.isDamaged { node.disk.lastContents = ReplicaContents(node.replica) }
        // The commit under way is complete, not begun, or torn. Its callers were not told, nor were those of finished
        // commits in `unanswered`.
        let rest = lastCommit ?? (diskChance(0.5) ? .whole : diskChance(0.5) ? .notBegun : .after(diskPick(0..<12)))
        let isUnsynced: Bool = end == .powerCut && node.files?.synchronous == .normal
        let committed: ReplicaContents? = isUnsynced ? ReplicaContents(node.replica) : nil
        let last = node.replica.end(end, rest, at: reading(node))
        for result in process.unanswered.joined() { note(result, isAcknowledged: false, on: node) }
        for result in last {
            note(result, isAcknowledged: false, on: node)
            noteGC(result, on: node)
        }
        if let committed { exempt(unsynced: committed, of: node) }
        failedViews = failedViews.filter { $0.key.observer != index && $0.key.member != index }
        breakExchanges(of: index)
        breakConnections(of: index)
    }

    /// Crashes the process: half of the time at once, else right after a step of a commit, at the latest after 500 ms.
    package func crashSoon(_ index: Int) {
        let node = nodes[index]
        let end: ProcessEnd = diskChance(0.5) ? .killed : .powerCut
        guard node.process != nil, diskChance(0.5) else { return crash(index, end) }
        let step: SimulatedDisk.Step = [.commit, .answer, .tell][diskPick(0..<3)]
        node.disk.lastStep = (step, end)
        perform(in: .milliseconds(500), whileRunning: index) { $0.crash(index, end) }
    }

    func dieIfDue(_ index: Int, after step: SimulatedDisk.Step) {
        if let last = nodes[index].disk.lastStep, last.step == step { crash(index, last.end) }
    }

    /// Lets a process leave: it takes no more writes, hands its data over, says farewell and ends.
    package func leave(_ index: Int) {
        guard let process = nodes[index].process, !process.isPaused, !process.isLeaving else { return }
        say("\(nodes[index].name) leaves")
        process.isLeaving = true
        leaveWhenDrained(index)
    }

    /// Waits until the writes that were accepted are committed and answered.
    private func leaveWhenDrained(_ index: Int) {
        if isDrained(nodes[index]) { return order(.leave, on: index) }
        perform(in: .milliseconds(5), whileRunning: index) { $0.leaveWhenDrained(index) }
    }

    /// Whether the node is drained, and has taken over all writes of other programs.
    func isQuiet(_ node: SimulatedNode) -> Bool { isDrained(node) && !node.hasOutsideWrites }

    /// Whether no commit is under way, all callers have their answers, and the peers know all changes.
    func isDrained(_ node: SimulatedNode) -> Bool {
        !node.disk.isCommitting && !node.replica.isBusy && node.process?.unanswered.isEmpty != false
            && node.replica.committed.waiting.count == 0
    }

    /// Pauses the process for `time`. Does nothing where none runs or it is paused already.
    package func pause(_ index: Int, for time: Duration) {
        guard let process = nodes[index].process, !process.isPaused else { return }
        say("\(nodes[index].name) stands still for \(time.inSeconds) s")
        nodes[index].process?.pausedSince = now
        notePause(of: nodes[index])
        schedule(.resume, on: index, in: time)
    }

    func resume(_ index: Int) {
        guard nodes[index].process?.isPaused == true else { return }
        nodes[index].process?.pausedSince = nil
        nodes[index].lastPauseEnd = now
        if wasLong(nodes[index]) { nodes[index].longPauseEnd = now }
        // The threads of the process continue in any order: timers may run before the threads that read the sockets.
        if chance(0.5) {
            readUnread(index)
        } else {
            schedule(.unread, on: index, in: generator.duration(in: .zero...(.milliseconds(20))))
        }
        if nodes[index].process != nil { order(.tick, on: index) }
    }

    /// Hands over what arrived during a pause.
    func readUnread(_ index: Int) {
        feedHeld(index)
        let unread = nodes[index].process?.unread ?? []
        nodes[index].process?.unread = []
        for (content, from) in unread { deliver(content, from: from, to: index) }
    }
}
