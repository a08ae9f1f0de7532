internal import Cluster
internal import Keys
internal import Logging
internal import Membership
internal import Replication
internal import Runtime
internal import ServiceLifecycle
internal import Store
internal import Transport

/// The parts of a node that make it a member: transport, membership and replication.
final class ClusterCore: Service {
    let transport: any Transport
    let gate = ServingGate()
    /// Updated once a second.
    let standing = LockedBox(ClusterContact())

    /// The node is not ready after it has heard no other node for this long; `nil`: there is no such limit.
    var maxStaleness: Duration? { cluster.maxStaleness }

    /// The bound address, if this machine does not have it any more.
    private let goneAddress = LockedBox<PeerAddress?>(nil)
    private let driverBox = LockedBox<NodeDriver?>(nil)
    private let settings: Settings
    private let cluster: Settings.Cluster
    private let keys: NodeKeys
    private let store: Store
    private let clock: HeldClock
    private let httpPort: UInt16
    private let feed: EventFeed
    private let logger: Logger

    init(
        _ settings: Settings, _ cluster: Settings.Cluster, transport: any Transport, keys: NodeKeys, store: Store,
        clock: HeldClock, httpPort: UInt16, feed: EventFeed, logger: Logger
    ) {
        self.settings = settings
        self.cluster = cluster
        self.keys = keys
        self.store = store
        self.clock = clock
        self.httpPort = httpPort
        self.feed = feed
        self.logger = logger
        self.transport = transport
        if cluster.keyring.acceptsClear, !transport.boundAddress.isLoopback {
            logger.log(
                .warning,
                "No cluster.encrypt_key, or clear among the keys: any host that reaches this address can read and change all todos",
                [.bindAddress: transport.boundAddress])
        }
    }

    /// `nil` until the node has begun to look for others.
    var driver: NodeDriver? { driverBox.value }

    /// Runs until told to stop. Then the node says farewell before any part ends.
    func run() async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await self.runTransport() }
            group.addTask { try await self.runEngines() }
            // The first task to end cancels the other one: the node has said farewell, or the transport has failed.
            defer { group.cancelAll() }
            try await group.next()
        }
    }

    private func runTransport() async throws {
        do {
            try await transport.run()
        } catch {
            throw StartError.transport(error)
        }
    }

    private func runEngines() async throws {
        var watch = AnnouncedAddressWatch(
            bound: transport.boundAddress, configured: cluster.advertiseAddress, logger: logger)
        // `false`: the node was told to stop before the name of its own address was resolved.
        guard await watch.begin(towards: cluster.seeds) else { return }
        let driver = try makeDriver(at: watch)
        driverBox.value = driver
        let seeds = cluster.seeds.map(\.description)
        await withTaskGroup(of: Void.self) { [watch] group in
            group.addTask { await driver.run(seeds: seeds) }
            group.addTask { await self.keepPlace(watch, of: driver) }
            group.addTask { await self.keepStanding(of: driver) }
            try? await gracefulShutdown()
            await driver.leave()
            group.cancelAll()
        }
    }

    /// Checks once a second whether the node has another address, and announces it. A check may wait for the name
    /// service.
    private func keepPlace(_ watch: AnnouncedAddressWatch, of driver: NodeDriver) async {
        var watch = watch
        while await SecondTick.next() {
            let others = await driver.look { core, _ in
                AnnouncedAddressFinder.Others(
                    addresses: core.membership.soughtAddresses, seenHosts: core.membership.seenHosts,
                    cannotReach: core.membership.isUnreachable, isInVain: core.membership.isAddressInVain)
            }
            if await watch.look(others), let place = try? localMember(at: watch) { await driver.move(to: place) }
            goneAddress.value = watch.isGone ? watch.address : nil
        }
    }

    private func keepStanding(of driver: NodeDriver) async {
        while await SecondTick.next() {
            let (unreachable, silence) = await driver.look { core, moment in
                (
                    core.membership.isUnreachable ? core.membership.local.address : nil,
                    core.silence(at: moment.time)
                )
            }
            standing.value = ClusterContact(unreachableAddress: goneAddress.value ?? unreachable, silence: silence)
        }
    }

    private func makeDriver(at watch: AnnouncedAddressWatch) throws -> NodeDriver {
        let local = try localMember(at: watch)
        var membership = MembershipConfiguration()
        membership.joining.joinTimeout = cluster.joinTimeout
        membership.joining.isBootstrap = cluster.isBootstrap
        var replication = ReplicationConfiguration()
        replication.syncTimeout = cluster.syncTimeout
        replication.collectionInterval = settings.database.collectionInterval
        replication.memberRetention = cluster.memberRetention
        replication.maxMessageBytes = transport.maxMessageBytes
        let core = NodeCore(
            local, start: store.streamStart, membership: membership, replication: replication, keys: keys.configuration,
            seed: (.random(in: .min ... .max), .random(in: .min ... .max)), at: clock.engine.now)
        logger.log(
            .info, "Starting as a member",
            [
                .clusterName: cluster.name, .nodeName: settings.nodeName, .nodeID: store.nodeID,
                .transport: transport.kind,
                .bindAddress: transport.boundAddress, .advertiseAddress: local.address, .todoCount: store.todoCount,
            ])
        return try NodeDriver(
            core: core, transport: transport, keys: keys, store: store, clock: clock, gate: gate, events: feed,
            logger: logger)
    }

    private func localMember(at watch: AnnouncedAddressWatch) throws -> LocalMember {
        var tags = MemberTags.node
        tags.values[MemberTags.Key.version] = BuildInfo.version
        tags.values[MemberTags.Key.role] = "todo"
        tags.values[MemberTags.Key.transport] = transport.kind
        if cluster.rpc != nil { tags.values[MemberTags.Key.rpc] = "on" }
        tags.values[MemberTags.Key.http] = httpAddress(advertised: watch.address)
        do throws(LocalMemberError) {
            return try LocalMember(
                name: settings.nodeName, nodeID: store.nodeID, address: watch.address, otherAddresses: watch.all,
                tags: tags,
                cluster: ClusterTag(
                    name: cluster.name, id: store.cluster.id, stage: store.cluster.stage))
        } catch {
            throw StartError.unusableIdentity("\(error)")
        }
    }

    /// The URL of this node's REST API for other nodes. If the API listens on all interfaces, the URL has the address
    /// that the node announces to the cluster.
    private func httpAddress(advertised: PeerAddress) -> String {
        let host = settings.http.host
        let isWildcard = host == "0.0.0.0" || host == "::"
        return isWildcard
            ? settings.http.url(advertised.with(port: httpPort))
            : settings.http.url(HostAndPort(host: host, port: httpPort))
    }
}
