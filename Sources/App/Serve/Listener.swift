internal import ACSNodeConfiguration
internal import ACSRuntime
internal import AutoClusterSyncNode
internal import ServiceLifecycle
internal import Transport

/// The address of one of the program's listeners. The node starts when each listener has its port, or waits for its
/// address.
final class Listener: Sendable {
    let port = ListeningPort()
    /// Completes "cannot listen for".
    private let purpose: String
    private let key: String
    private let address: HostAndPort
    private let waits: AddressWaits
    private let foundHost = LockedBox<String?>(nil)

    /// `key`: the setting that has `address`.
    init(for purpose: String, key: String, at address: HostAndPort, waits: AddressWaits) {
        self.purpose = purpose
        self.key = key
        self.address = address
        self.waits = waits
    }

    /// The result of `host`, for a listener that has its port.
    var boundHost: String { foundHost.value ?? address.host }

    /// The numeric host to bind, once the machine has it. `nil` if the node is told to stop first.
    func host() async throws -> String? {
        let host: String? = try await cancelWhenGracefulShutdown { [self] in
            if let host = try await waits.begin(key, findHost) { return host }
            guard !Task.isCancelled else { return nil }
            port.announce(address.port)
            return try await waits.wait(key, findHost)
        }
        foundHost.value = host
        return host
    }

    private func findHost(patience: Duration?) async throws -> String {
        // A `PeerAddress` would lose the zone of a link-local address.
        guard !address.host.contains("%") else { return address.host }
        let text: String = HostAndPort(host: MachineAddresses.usable(address.host), port: address.port).description
        let found: [PeerAddress] = await Resolver.forListeners.addresses(of: text, within: patience)
        if let own = found.first(where: { !MachineAddresses.isMissing($0) }),
            let (host, _) = PeerAddress.split("\(own)")
        {
            return host
        }
        let reason: String = found.isEmpty ? "no such host" : "cannot assign requested address"
        throw MissingAddress(
            key: key, host: address.host, found.isEmpty ? .unknownName : .notHere,
            startFault: "cannot listen for \(purpose) on \(address): \(reason)")
    }
}
