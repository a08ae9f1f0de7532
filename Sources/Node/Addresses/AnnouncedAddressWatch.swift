internal import ACSNodeConfiguration
internal import Logging
internal import ServiceLifecycle
internal import Transport

/// Keeps the announced address up to date while a node runs. If the configuration has an address, its name is resolved
/// again and again. Otherwise `AnnouncedAddressFinder` chooses.
struct AnnouncedAddressWatch: Sendable {
    private static let resolveInterval: Duration = .seconds(10)

    /// The address that this node announces.
    var address: PeerAddress { named ?? finder?.address ?? bound }
    /// All addresses that lead to this node.
    private(set) var all: [PeerAddress] = []
    /// Whether the machine does not have the bound address any more.
    private(set) var isGone = false

    private let bound: PeerAddress
    private let configured: HostAndPort?
    private let logger: Logger
    private var named: PeerAddress?
    private var finder: AnnouncedAddressFinder?
    private var resolvedAt = ContinuousClock.now
    private var isVersionTold = false

    init(bound: PeerAddress, configured: HostAndPort?, logger: Logger) {
        self.bound = bound
        self.configured = configured
        self.logger = logger
    }

    /// Finds the first address. Waits if the name in the configuration has no address yet. Returns `false` if the node
    /// is told to stop first.
    mutating func begin(towards seeds: [HostAndPort]) async -> Bool {
        all = MachineAddresses.all(bound: bound) ?? all
        guard configured == nil else { return await waitForName() }
        let port = bound.port
        finder = AnnouncedAddressFinder(
            bound: bound,
            machine: .init(
                all: { [bound] in MachineAddresses.all(bound: bound) },
                source: { MachineAddresses.source(towards: $0, port: port) }),
            towards: seeds.compactMap { PeerAddress($0.description) })
        return true
    }

    private mutating func waitForName() async -> Bool {
        var isTold = false
        while true {
            await resolve()
            if named != nil { return true }
            if !isTold, let configured {
                logger.log(
                    .warning, "The name of this node's own address is unknown; waiting for it",
                    [.advertiseAddress: configured])
                isTold = true
            }
            do {
                try await cancelWhenGracefulShutdown { try await Task.sleep(for: .seconds(1)) }
            } catch { return false }
            if Task.isShuttingDownGracefully { return false }
        }
    }

    /// Resolves the name in the configuration. The current address stays as long as the name has it.
    private mutating func resolve() async {
        guard let configured else { return }
        resolvedAt = .now
        let port = configured.port == 0 ? bound.port : configured.port
        let found = await Resolver.shared.addresses(of: HostAndPort(host: configured.host, port: port).description)
        if let named, found.contains(named) { return }
        named = found.first { all.contains($0) } ?? found.first ?? named
    }

    /// Checks the addresses. Returns `true` if the node must announce a change.
    mutating func look(_ others: AnnouncedAddressFinder.Others) async -> Bool {
        let (before, allBefore) = (address, all)
        if configured != nil {
            if .now - resolvedAt >= Self.resolveInterval { await resolve() }
            all = MachineAddresses.all(bound: bound) ?? all
        } else {
            _ = finder?.look(others)
            all = finder?.all ?? all
            noteVersions(others)
        }
        note(isGone: !bound.isUnspecified && !MachineAddresses.isHere(bound))
        if address != before {
            logger.log(.info, "Other nodes are told another address of this one", [.advertiseAddress: address])
        }
        return address != before || all != allBefore
    }

    /// Logs once why no other node reaches this one: it is bound for IPv4 alone, and all others have IPv6.
    private mutating func noteVersions(_ others: AnnouncedAddressFinder.Others) {
        guard !isVersionTold, others.cannotReach, bound.isIPv4, !others.addresses.isEmpty,
            !others.addresses.contains(where: \.isIPv4)
        else { return }
        isVersionTold = true
        logger.log(
            .error,
            "node.transport.bind_addr takes IPv4 alone, and the other nodes have IPv6: bind [::], which takes both",
            [.bindAddress: bound])
    }

    private mutating func note(isGone: Bool) {
        guard isGone != self.isGone else { return }
        self.isGone = isGone
        if isGone {
            logger.log(
                .error,
                "The address that node.transport.bind_addr names is not this machine's any more, and so nobody reaches this node. Bind [::] where addresses change",
                [.bindAddress: bound])
        } else {
            logger.log(.info, "The machine has the bound address again", [.bindAddress: bound])
        }
    }
}

extension PeerAddress {
    fileprivate var isIPv4: Bool { if case .v4 = host { true } else { false } }
}
