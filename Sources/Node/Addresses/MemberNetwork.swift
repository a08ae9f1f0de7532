internal import ACSNodeConfiguration
internal import ACSRuntime
internal import Keys
internal import Logging
internal import Transport
internal import TransportKit

/// Gets a member its transport, and the address to announce. Either may come late: see `AddressWaits`.
final class MemberNetwork: Sendable {
    /// All that a member needs to reach others.
    struct Connection: Sendable {
        let transport: any Transport
        let watch: AnnouncedAddressWatch
    }

    private let cluster: NodeSettings.Cluster
    private let keyring: SharedKeyring
    private let waits: AddressWaits
    private let logger: Logger
    private let bound = LockedBox<(any Transport)?>(nil)

    /// Binds the transport, unless it has to wait for an address. Call `run` or `release` afterwards.
    init(_ cluster: NodeSettings.Cluster, keyring: SharedKeyring, waits: AddressWaits, logger: Logger) async throws {
        self.cluster = cluster
        self.keyring = keyring
        self.waits = waits
        self.logger = logger
        bound.value = try await waits.begin("transport", bind)
    }

    /// `nil` until it is bound.
    var transport: (any Transport)? { bound.value }

    /// Whether the member may have data, and so serves while it has no connection.
    var servesAlone: Bool { waits.hasRunBefore }

    var isAwaitingAddress: Bool { !waits.missing.isEmpty }

    /// Stands for the node's own address while there is no connection. No other node is told of it.
    var provisionalWatch: AnnouncedAddressWatch {
        let port: UInt16 = max(cluster.bindAddress.port, 1)
        let configured: PeerAddress? = PeerAddress(cluster.bindAddress.description)?.with(port: port)
        let address: PeerAddress = transport?.boundAddress ?? configured ?? PeerAddress(host: .v4(0), port: port)
        return AnnouncedAddressWatch(bound: address, towards: cluster.seeds, logger: logger)
    }

    /// Binds the transport if that is still to do, and runs it until the task is cancelled.
    func run() async throws {
        if transport == nil { bound.value = try await waits.wait("transport", bind) }
        guard let transport else { return }
        if cluster.keyring.acceptsClear, !transport.boundAddress.isLoopback {
            logger.log(
                .warning,
                "No cluster.encrypt_key, or clear among the keys: any host that reaches this address can read and change all data",
                [.bindAddress: transport.boundAddress])
        }
        do throws(TransportError) { try await transport.run() } catch { throw StartError.transport(error) }
    }

    /// Frees the address of a transport that will not run. Only the end of its run does that.
    func release() async {
        guard let transport else { return }
        await withDiscardingTaskGroup { group in
            group.cancelAll()
            group.addTask { try? await transport.run() }
        }
    }

    /// `nil` if an address is missing.
    func connectNow() async -> Connection? {
        guard let transport else { return nil }
        return try? await waits.begin("announcement") { try await connect(transport, patience: $0) }
    }

    /// Waits for the missing addresses while `run` runs. `nil`: the task was cancelled.
    func connectLater() async -> Connection? {
        repeat {
            guard let transport else { continue }
            return try? await waits.wait("announcement") { try await connect(transport, patience: $0) }
        } while await SecondTick.next()
        return nil
    }

    private func bind(patience: Duration?) async throws -> any Transport {
        try await cluster.bindTransport(with: keyring, patience: patience)
    }

    private func connect(_ transport: any Transport, patience: Duration?) async throws -> Connection {
        guard let configured = cluster.advertiseAddress else {
            let watch = AnnouncedAddressWatch(bound: transport.boundAddress, towards: cluster.seeds, logger: logger)
            return Connection(transport: transport, watch: watch)
        }
        let watch = try await AnnouncedAddressWatch(
            bound: transport.boundAddress, configured: configured, patience: patience, logger: logger)
        return Connection(transport: transport, watch: watch)
    }
}
