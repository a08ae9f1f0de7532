internal import ACSCluster
internal import ACSMembership
package import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSReplication
internal import ACSRuntime
internal import ACSStore
package import Logging
internal import ServiceLifecycle
package import Transport

/// One replica of a cluster, with its own SQLite file. It is a `Service`: give it to a `ServiceGroup`, or call
/// ``run(_:)``.
///
/// Read and write through ``collection(_:of:)``. A node runs once; to start again, make a new one on the same file.
/// Several nodes can run in one process.
public final class Node: Sendable {
    /// These appear while the node starts. Every property answers from the first moment, long before a large database is
    /// read.
    private final class Parts: Sendable {
        let store: Store
        /// `nil` for a node that stands alone.
        let member: MemberService?

        init(_ store: Store, _ member: MemberService?) { (self.store, self.member) = (store, member) }
    }

    /// All that the node was configured with.
    package let configuration: Settings
    /// The one that was handed in.
    package let logger: Logger
    /// The addresses that the node and its listeners wait for.
    package let addressWaits: AddressWaits
    /// The node's one time.
    package let clock: HeldClock = HeldClock()
    let keeper: DeclarationKeeper
    /// A new node that gets shared declarations with its first sync opens only with their tables.
    let awaitsFirstTables = AtomicFlag()
    let beganEmpty = AtomicFlag()
    /// Rings if the store cannot tell whether the shared declarations have changed.
    let unknownChanges: (stream: AsyncStream<Void>, continuation: AsyncStream<Void>.Continuation) =
        AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    let life: NodeLife = NodeLife()
    let subscriptions: ChangeSubscriptions = ChangeSubscriptions()
    /// The collections that the library was asked for, by name.
    let shapes: LockedBox<[String: LockedBox<CollectionShape>]> = LockedBox([:])
    /// The store makes one backup at a time, and the core one change of keys.
    let turns: (backups: AsyncSemaphore, keys: AsyncSemaphore) = (
        .init(1, maximumWaiting: 8), .init(1, maximumWaiting: 8)
    )
    /// `nil`: the node makes no backups by itself.
    let backupSchedule: BackupSchedule?
    /// See `noteCrowding`.
    let crowdings: LockedBox<RepeatedLog> = LockedBox(RepeatedLog())
    /// See `collectionFigures`.
    let survey: CollectionSurvey = CollectionSurvey()
    /// See `watchProgram`.
    let programState: LockedBox<@Sendable () -> ProgramState?> = LockedBox({ nil })
    /// See `watchHistories`.
    let hasShortHistory: LockedBox<Bool> = LockedBox(false)
    let findings: LockedBox<RecentFindings> = LockedBox(RecentFindings())
    private let settings: NodeSettings
    private let scrubPasses = AtomicCount()
    private let isOpening = AtomicFlag()
    /// Written once, before `hasParts` is set, and read only after that. Each request reads it several times.
    nonisolated(unsafe) private var publishedParts: Parts?
    private let hasParts: AtomicFlag = AtomicFlag()
    /// Whether the settings have no cluster.
    package let standsAlone: Bool

    /// Opens and binds nothing.
    package init(settings: Settings, logger: Logger) {
        (configuration, self.settings, self.logger) = (settings, settings.node, logger)
        keeper = DeclarationKeeper(settings)
        addressWaits = AddressWaits(databasePath: settings.node.database.path, logger: logger)
        backupSchedule = BackupSchedule(settings)
        standsAlone = settings.node.cluster == nil
    }

    private var parts: Parts? { hasParts.isSet ? publishedParts : nil }
    /// `nil` until the database is open.
    var store: Store? { parts?.store }
    /// `nil` until the database is open and the transport is bound, and for a node that stands alone.
    package var transport: (any Transport)? { parts?.member?.network.transport }
    /// `nil` until the node has begun to look for others.
    package var driver: NodeDriver? { parts?.member?.driver }
    /// The address that this node announces, if no other node reaches it there.
    package var unreachableAddress: PeerAddress? { parts?.member?.contact.value.unreachableAddress }
    /// How far this node is apart from the other replicas.
    package var isolation: Isolation { get async { await parts?.member?.isolation ?? Isolation() } }
    /// `isolation.isCutOff` as of the last second, without a wait for the core.
    package var isCutOff: Bool { parts?.member?.contact.value.isCutOff == true }
    /// Whether the node has had the warning `no_majority` in the last second.
    package var lacksMajority: Bool { parts?.member?.contact.value.lacksMajority == true }
    /// The passes of the scrub that have ended.
    package var scrubPassCount: Int { scrubPasses.value }
    /// Whether clients may read and write the store.
    package var isServing: Bool {
        guard let parts, parts.member?.gate.isOpen != false else { return false }
        return !awaitsFirstTables.isSet && !parts.store.isOverwritten
    }

    /// The replicas whose writes this node may lack, since it is not synced or is cut off from most of them. Empty
    /// otherwise. It is the `Sync-Missing` of the REST API, and has `unknown members` if the node cannot name them all.
    public var missingReplicas: [String] {
        guard standsAlone else { return parts?.member?.gate.missingReplicas ?? [] }
        return store?.holdupsAlone.map(\.replica.name).sorted() ?? []
    }

    /// A caller of `run(with:)` adds `stopping` itself.
    package var readiness: NodeReadiness {
        if life.isStopping { return .stopping }
        guard let parts else { return isOpening.isSet ? .opening : .starting }
        if parts.store.isOverwritten { return .overwritten }
        let readiness: NodeReadiness =
            parts.store.diskFault == .hanging ? .diskHangs : parts.member?.readiness ?? .ready
        return readiness == .ready && awaitsFirstTables.isSet ? .opening : readiness
    }

    /// Starts the node, and runs it until the graceful shutdown of its `ServiceGroup`. Call this once, and `close`
    /// afterwards. The description of an error is one sentence for the operator.
    package func run(with own: NodeHooks) async throws {
        let hooks: NodeHooks = completing(own)
        // The transport is bound before the database is opened. The system accepts connections from then on, so other
        // nodes do not take this one for absent while it reads a large database.
        let keys = try await Blocking.run { [settings, logger] in
            try settings.cluster.map { try NodeKeys(settings, $0, logger: logger) }
        }
        var network: MemberNetwork?
        if let cluster = settings.cluster, let keys {
            network = try await MemberNetwork(cluster, keyring: keys.shared, waits: addressWaits, logger: logger)
        }
        isOpening.set(true)
        var opened: Store?
        do { opened = try await openStore(hooks) } catch {
            await network?.release()
            throw error
        }
        guard let store = opened else {
            await network?.release()
            return
        }
        if store.summary.count == 0, store.gc.state.roster.replicas.allSatisfy({ $0.nodeID == store.nodeID }) {
            addressWaits.noteNewDatabase()
        }
        logger.note(store.outsideChanges)
        findings.update { $0.note(store.outsideChanges, at: SecondTick.now) }
        beganEmpty.set(store.summary.count == 0)
        await takeDeclarations(atStartOf: store, isStopping: hooks.isStopping)
        async let _ = watchDeclarations(in: store)
        let schedule = UpkeepSchedule(
            gcInterval: standsAlone ? settings.database.gcInterval : nil,
            tombstoneRetention: settings.database.tombstoneRetention)
        let upkeep = Upkeep(
            store: store, isCatchingUp: { [self] in parts?.member?.isCatchingUp ?? (parts == nil) }, schedule: schedule,
            passes: scrubPasses, logger: logger)
        async let _ = upkeep.run()
        async let _ = prepareConflicts(in: store)
        async let _ = backupSchedule?.run(for: self)
        async let _ = DeclarationCheck(store: store, logger: logger).run(atStartOf: declarations.collections)
        if let cluster = settings.cluster, let network, let keys {
            let member = MemberService(
                settings, cluster, network: network, keys: keys, store: store, clock: clock, hooks: hooks,
                logger: logger)
            async let _ = watchHistories(in: store)
            publish(Parts(store, member))
            try await member.run()
        } else {
            // Nobody broadcasts these rows, so they would only fill the queue.
            store.committed.finish()
            let time = StandaloneTime(clock: clock, store: store, logger: logger)
            async let _ = time.run()
            publish(Parts(store, nil))
            logger.log(
                .info, "Node is ready, standing alone",
                [.path: store.path, .todoCount: store.todoCount, .recordCount: store.recordCount])
            for stall in store.stallsAlone { logger.note(stall) }
            try? await gracefulShutdown()
            await time.save()
        }
    }

    /// Repairs what other programs have just done to the files, and closes the store. Call this after `run`, also after
    /// its failure.
    package func close() async {
        do throws(StoreError) { try await store?.repair(after: nil) } catch {
            logger.log(
                .error, "The node stops with a fault of its database", [.reason: "\(error)"])
        }
        if await driver?.hasLateEdits == true {
            logger.warning("Another program has written during the stop, which other nodes may lack: keep the database")
        }
        await store?.close()
    }

    private func publish(_ parts: Parts) {
        guard !hasParts.isSet else { return }
        publishedParts = parts
        hasParts.set()
    }

    /// Adds the tags and the warnings of every node, and the readers of changes.
    private func completing(_ own: NodeHooks) -> NodeHooks {
        var hooks: NodeHooks = own
        hooks.tags = { [keeper] address in
            var tags: [String: String] = own.tags(address)
            (tags[MemberTags.Key.version], tags[MemberTags.Key.role]) = (BuildInfo.version, "todo")
            tags[MemberTags.Key.declaration] = keeper.served.value.digest
            tags[DeclarationKeeper.tag] = keeper.follows ? keeper.obstacle.value.rawValue : nil
            return tags
        }
        hooks.warningKinds = { [weak self] in self?.announcedKinds ?? [] }
        hooks.onChanges = { [subscriptions, weak self] in
            self?.noteDeclarations(among: $0[.record])
            own.onChanges($0)
            subscriptions.note($0[.record])
        }
        return hooks
    }

    /// `nil` if the node was told to stop first. The file is unchanged then.
    private func openStore(_ hooks: NodeHooks) async throws -> Store? {
        var configuration = StoreConfiguration(path: settings.database.path)
        configuration.wallClock = { [clock] in clock.reading }
        configuration.onSavedTime = { [clock] in clock.begin(after: $0, stamps: $1) }
        configuration.synchronous = settings.database.synchronous
        configuration.isCancelled = hooks.isStopping
        configuration.standaloneName = standsAlone ? self.configuration.nodeName : nil
        configuration.place = settings.cluster.map {
            ClusterPlace(name: $0.name, leads: $0.seeds.map(\.description).sorted().joined(separator: " "))
        }
        configuration.collections = settings.database.collections
        configuration.layoutsOfSource = { [keeper] in keeper.resume(from: $0) }
        configuration.layoutsOverFormer = { [keeper] in keeper.start(over: $0) }
        // A further reader costs several megabytes, so only a node that may get collections later has one in reserve.
        configuration.expectsCollections = self.configuration.declarationFiles.count > 1 || keeper.buildsTables
        if !standsAlone {
            configuration.caughtUpTo = { [weak self] in self?.parts?.member?.gate.caughtUpTo.value ?? 0 }
        }
        var compaction: Compaction = .standard
        compaction.retention = settings.database.tombstoneRetention
        configuration.compaction = { [compaction] in compaction }
        configuration.onCommit = hooks.onCommit
        configuration.onChanges = hooks.onChanges
        configuration.onOutsideChanges = { [logger, findings] changes in
            logger.note(changes)
            findings.update { $0.note(changes, at: SecondTick.now) }
        }
        configuration.slowQueryTime = min(configuration.slowQueryTime, settings.database.queryTimeout)
        let slowQueries: LockedBox<RepeatedLog> = LockedBox(RepeatedLog(interval: .seconds(60)))
        configuration.onSlowQuery = { [logger] query in
            guard let repeats = slowQueries.update({ $0.note(query.collection, at: SecondTick.now) }) else { return }
            logger.note(query, repeats: repeats)
        }
        let final = configuration
        do {
            return try await Blocking.run { [logger] in
                let store = try Store.open(final)
                logger.noteReaders(of: store.path)
                hooks.onOpened()
                return store
            }
        } catch StoreError.cancelled {
            return noteStop()
        } catch StoreError.busy where hooks.isStopping() {
            // The wait for another program's lock does not check whether the node must stop.
            return noteStop()
        }
    }

    private func noteStop() -> Store? {
        logger.info("Told to stop while the database was being opened: it is as it was")
        return nil
    }
}

extension Logger {
    /// Warns if every user of this machine can read the database file or its log. Files that the node creates are for
    /// their owner alone.
    fileprivate func noteReaders(of path: String) {
        guard ["", "-wal"].contains(where: { SmallFile.isReadableByAll(path + $0) }) else { return }
        log(
            .warning, "Every user of this machine can read the database: chmod 600 this file, and its -wal and -shm",
            [.path: path])
    }

    fileprivate func note(_ query: SlowQuery, repeats: Int) {
        let milliseconds: Int = Int(query.duration / Duration.milliseconds(1))
        let plan: String = String(query.plan.joined(separator: "; ").prefix(2_000))
        log(
            .warning, "A query was slow",
            [.collection: query.collection, .durationMilliseconds: milliseconds, .plan: plan, .repeats: repeats])
    }

    /// Logs rows that differ from what this node had written.
    fileprivate func note(_ changes: OutsideChanges) {
        if changes.takenOver + changes.edited + changes.removed > 0 {
            log(
                .info, "Took over rows written by another program",
                [.takenOver: changes.takenOver, .edited: changes.edited, .removed: changes.removed])
        }
        if changes.recoveredFiles > 0 {
            warning("A file of the database was removed: the node has written the database anew, with all data")
        }
        if changes.alteredTables > 0 {
            log(
                .warning,
                "Another program has dropped or altered the table of a collection: its rows are kept as 'NAME (replaced N)', and the node makes the table anew once the name is free",
                [.count: changes.alteredTables])
        }
        if changes.invalidIDs > 0 {
            log(
                .warning,
                "Another program has written ids that no record can have, such as ones that are not UTF-8: their rows are kept in 'NAME (invalid ids)'",
                [.count: changes.invalidIDs])
        }
        for dropped in changes.dropped {
            log(
                .warning, "Dropped what another program had put on a table, since the node could not write with it",
                [.reason: dropped])
        }
        for name in changes.unindexed.sorted() {
            log(
                .warning, "There is no disk space for an index, so lists are slow: free some, and restart the node",
                [.collection: name])
        }
        for name in changes.deferred.sorted() {
            log(.info, "Lists do without their indexes until this node has caught up", [.collection: name])
        }
        if changes.damaged > 0 {
            log(
                .warning, "Rows of the database file were damaged: copies on other nodes replace them",
                [.count: changes.damaged])
        }
        if changes.damagedIndexes > 0 {
            log(
                .warning, "Indexes or other derived data of the database file were damaged: made anew of the rows",
                [.count: changes.damagedIndexes])
        }
    }
}
