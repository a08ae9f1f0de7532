internal import ACSCluster
internal import ACSMembership
internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSReplication
internal import ACSRuntime
internal import ACSStore
internal import Keys
internal import Logging
internal import ServiceLifecycle
internal import Transport
internal import TransportKit

/// The parts of a node that make it a member: transport, membership and replication.
final class MemberService: Sendable {
    /// How a serving node is connected to the other nodes.
    struct Contact: Sendable {
        /// The address that this node announces, if no other node reaches it there.
        var unreachableAddress: PeerAddress?
        /// How long this node has heard nothing from other nodes, although there should be some.
        var silence = Duration.zero
        /// See `ReplicationEngine.isCatchingUp`.
        var isCatchingUp: Bool = false
        /// See `ReplicationEngine.isCutOff`.
        var isCutOff: Bool = false
        /// Whether the node is not synced. That does not count while many nodes join, and each has enough to gossip.
        var lacksSync: Bool = false
        /// Whether no majority of the replicas is in reach.
        var lacksMajority: Bool = false
        /// See `ReplicationEngine.seesCopy`.
        var seesCopy: Bool = false
    }

    /// The part of a member's tags that changes while it runs.
    private struct Announcement: Equatable {
        let tags: [String: String]
        let warnings: [WarningKind]
    }

    let network: MemberNetwork
    let gate = ServingGate()
    /// Updated once a second.
    let contact = LockedBox(Contact())

    /// The bound address, if this machine does not have it any more.
    private let goneAddress = LockedBox<PeerAddress?>(nil)
    private let earlierNote: LockedBox<UnsharedNote?> = LockedBox(nil)
    private let announcer: LockedBox<WarningAnnouncer> = LockedBox(WarningAnnouncer())
    private let driverBox = LockedBox<NodeDriver?>(nil)
    private let settings: NodeSettings
    private let cluster: NodeSettings.Cluster
    private let keys: NodeKeys
    private let store: Store
    private let clock: HeldClock
    private let hooks: NodeHooks
    private let logger: Logger

    init(
        _ settings: NodeSettings, _ cluster: NodeSettings.Cluster, network: MemberNetwork, keys: NodeKeys,
        store: Store, clock: HeldClock, hooks: NodeHooks, logger: Logger
    ) {
        self.settings = settings
        self.cluster = cluster
        self.keys = keys
        self.store = store
        self.clock = clock
        self.hooks = hooks
        self.logger = logger
        self.network = network
    }

    /// `nil` until the node has begun to look for others.
    var driver: NodeDriver? { driverBox.value }

    var readiness: NodeReadiness {
        let (reason, contact) = (gate.readiness, contact.value)
        if reason != .ready, network.isAwaitingAddress, driver == nil { return .awaitingAddress }
        if reason != .ready { return reason }
        if contact.unreachableAddress != nil { return .unreachable }
        if let maxStaleness = cluster.maxStaleness, contact.silence > maxStaleness { return .stale }
        if cluster.maxStaleness != nil, contact.isCatchingUp { return .catchingUp }
        return .ready
    }

    /// Whether the node may still have to fetch what it has missed, before it opens or after.
    var isCatchingUp: Bool { gate.readiness != .ready || contact.value.isCatchingUp }

    var isolation: Isolation {
        get async {
            let earlier: UnsharedNote? = earlierNote.value
            return await driver?.look { Isolation($0, at: $1, earlier: earlier) } ?? Isolation()
        }
    }

    /// Runs until told to stop. Then the node says farewell before any part ends.
    func run() async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await self.network.run() }
            group.addTask { try await self.runEngines() }
            // The first task to end cancels the other one: the node has said farewell, or the transport has failed.
            defer { group.cancelAll() }
            try await group.next()
        }
    }

    private func runEngines() async throws {
        var connection: MemberNetwork.Connection? = await network.connectNow()
        if connection == nil, !network.servesAlone {
            connection = await cancelWhenGracefulShutdown { await self.network.connectLater() }
            guard connection != nil else { return }
        }
        let isolationWatch: IsolationWatch = await IsolationWatch(of: store, logger: logger)
        earlierNote.value = isolationWatch.earlier
        let driver = try makeDriver(at: connection?.watch ?? network.provisionalWatch)
        if let connection { await driver.connect(over: connection.transport) }
        driverBox.value = driver
        let seeds = cluster.seeds.map(\.description)
        await withTaskGroup(of: Void.self) { [connection] group in
            group.addTask { await driver.run(seeds: seeds) }
            group.addTask {
                let watch: AnnouncedAddressWatch? =
                    if let connection { connection.watch } else { await self.connectLater(driver) }
                if let watch { await self.keepPlace(watch, of: driver) }
            }
            group.addTask { await self.keepContact(of: driver) }
            group.addTask { await self.keep(isolationWatch) }
            try? await gracefulShutdown()
            await driver.leave()
            group.cancelAll()
        }
    }

    /// `nil`: the task was cancelled.
    private func connectLater(_ driver: NodeDriver) async -> AnnouncedAddressWatch? {
        guard let connection = await network.connectLater() else { return nil }
        if let place = try? localMember(at: connection.watch, announcement(at: connection.watch)) {
            await driver.move(to: place)
        }
        await driver.connect(over: connection.transport)
        return connection.watch
    }

    /// Checks once a second whether the node has another address or other tags, and announces them. A check may wait for the name
    /// service.
    private func keepPlace(_ watch: AnnouncedAddressWatch, of driver: NodeDriver) async {
        var watch = watch
        var announced: Announcement?
        while await SecondTick.next() {
            let others = await driver.look { core, _ in
                AnnouncedAddressFinder.Others(
                    addresses: core.membership.soughtAddresses, seenHosts: core.membership.seenHosts,
                    cannotReach: core.membership.isUnreachable, isInVain: core.membership.isAddressInVain)
            }
            let hasMoved: Bool = await watch.look(others)
            let present: Announcement = announcement(at: watch)
            if hasMoved || present != announced, let place = try? localMember(at: watch, present) {
                await driver.move(to: place)
            }
            announced = present
            goneAddress.value = watch.isGone ? watch.address : nil
        }
    }

    /// The warnings are read after the tags, so a member that shows new declarations also shows the roles that it lacks.
    private func announcement(at watch: AnnouncedAddressWatch) -> Announcement {
        let tags: [String: String] = hooks.tags(watch.address)
        // Each change raises the incarnation, by which a node would displace the one whose name or identity it has.
        if driver == nil || ![.closed(.copy), .closed(.nameTaken)].contains(gate.readiness) {
            var found: Set<WarningKind> = hooks.warningKinds()
            if contact.value.lacksSync { found.insert(.notSynced) }
            if contact.value.seesCopy { found.insert(.copy) }
            announcer.update { $0.note(found, at: clock.engine.now) }
        }
        return Announcement(tags: tags, warnings: announcer.value.kinds)
    }

    private func keepContact(of driver: NodeDriver) async {
        while await SecondTick.next() {
            var found: Contact = await driver.look { core, moment in
                Contact(
                    unreachableAddress: core.membership.isUnreachable ? core.membership.local.address : nil,
                    silence: core.silence(at: moment.time), isCatchingUp: core.replication.isCatchingUp,
                    isCutOff: core.replication.isCutOff,
                    lacksSync: !core.isSynced(at: moment) && !core.membership.isInRush,
                    lacksMajority: core.replication.stalls(wallMilliseconds: core.replication.confirmedMilliseconds)
                        .contains { $0.work == .majority },
                    seesCopy: core.replication.seesCopy(at: moment.time))
            }
            if let gone = goneAddress.value { found.unreachableAddress = gone }
            contact.value = found
        }
    }

    private func keep(_ watch: IsolationWatch) async {
        var watch: IsolationWatch = watch
        while await SecondTick.next() {
            let isolation: Isolation = await isolation
            watch.log(isolation, at: clock.engine.now)
            await watch.save(isolation)
        }
        await watch.save(await isolation, isLast: true)
    }

    private var profiled: ReplicationConfiguration {
        var configuration = ReplicationConfiguration(cluster.profile, maxStaleness: cluster.maxStaleness)
        configuration.place = cluster.hub.map { StarPlace(of: settings.name, hub: $0, site: cluster.site) }
        return configuration
    }

    private func makeDriver(at watch: AnnouncedAddressWatch) throws -> NodeDriver {
        let local = try localMember(at: watch, announcement(at: watch))
        var membership = MembershipConfiguration(cluster.profile)
        membership.joining.restartTimeout = cluster.restartTimeout
        membership.joining.joinTimeout = cluster.joinTimeout
        membership.joining.isBootstrap = cluster.isBootstrap
        var replication: ReplicationConfiguration = profiled
        replication.awaitsEdits = true
        replication.newDatabase = settings.database.collections.isEmpty ? .serves : .waits
        // A full node cannot store what it fetches, so it waits no longer than one behind a slow link.
        if !store.takesWrites { replication.startLimit = ReplicationConfiguration(.wan).startLimit }
        replication.syncTimeout = cluster.syncTimeout
        replication.gcInterval = settings.database.gcInterval
        replication.tombstoneRetention = settings.database.tombstoneRetention
        replication.memberRetention = cluster.memberRetention
        let core = NodeCore(
            local, start: store.streamStart, membership: membership, replication: replication, keys: keys.configuration,
            timekeeper: clock.timekeeper, seed: (.random(in: .min ... .max), .random(in: .min ... .max)),
            at: clock.engine.now)
        logger.log(
            .info, "Starting as a member",
            [
                .clusterName: cluster.name, .nodeName: settings.name, .nodeID: store.nodeID,
                .transport: cluster.transport.kind,
                .bindAddress: network.transport.map { "\($0.boundAddress)" } ?? "\(cluster.bindAddress)",
                .advertiseAddress: local.address, .todoCount: store.todoCount, .recordCount: store.recordCount,
            ])
        return try NodeDriver(
            core: core, keys: keys, store: store, clock: clock, gate: gate,
            onEvent: hooks.onMembershipEvent,
            logger: logger)
    }

    /// The warnings get the room that the other tags leave. Without any, other members take them for unknown.
    private func localMember(at watch: AnnouncedAddressWatch, _ announcement: Announcement) throws -> LocalMember {
        var tags = MemberTags.node.announcing(profiled)
        tags.values.merge(announcement.tags) { $1 }
        tags.values[MemberTags.Key.transport] = cluster.transport.kind
        func member(warning value: String?) throws(LocalMemberError) -> LocalMember {
            tags.values[MemberTags.Key.warnings] = value
            return try LocalMember(
                name: settings.name, nodeID: store.nodeID, address: watch.address, otherAddresses: watch.all,
                tags: tags,
                cluster: ClusterTag(
                    name: cluster.name, id: store.cluster.id, stage: store.cluster.stage))
        }
        for value in WarningTag.values(of: announcement.warnings) {
            if let fitting = try? member(warning: value) { return fitting }
        }
        do throws(LocalMemberError) { return try member(warning: nil) } catch {
            throw StartError("the node cannot present itself to others: \(error)")
        }
    }
}
