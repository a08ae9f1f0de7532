internal import ACSNodeConfiguration
internal import Logging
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

    /// Lets `AnnouncedAddressFinder` choose the address.
    init(bound: PeerAddress, towards seeds: [HostAndPort], logger: Logger) {
        self.bound = bound
        self.logger = logger
        configured = nil
        all = MachineAddresses.all(bound: bound) ?? []
        finder = AnnouncedAddressFinder(
            bound: bound,
            machine: .init(
                all: { MachineAddresses.all(bound: bound) },
                source: { MachineAddresses.source(towards: $0, port: bound.port) }),
            towards: seeds.compactMap { PeerAddress($0.description) })
    }

    /// Takes the address of the configuration. Throws if its name has no address within `patience`.
    init(bound: PeerAddress, configured: HostAndPort, patience: Duration?, logger: Logger) async throws(MissingAddress)
    {
        self.bound = bound
        self.configured = configured
        self.logger = logger
        all = MachineAddresses.all(bound: bound) ?? []
        await resolve(within: patience)
        guard named == nil else { return }
        // A container may start before its name is registered.
        throw MissingAddress(key: "node.transport.advertise_addr", host: configured.host, .unknownName, startFault: nil)
    }

    /// Resolves the name in the configuration. The current address stays as long as the name has it.
    private mutating func resolve(within patience: Duration? = nil) async {
        guard let configured else { return }
        resolvedAt = .now
        let name = HostAndPort(host: configured.host, port: configured.port == 0 ? bound.port : configured.port)
        let found = await Resolver.shared.addresses(of: name.description, within: patience)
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
