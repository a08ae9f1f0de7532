internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import AutoClusterSyncNode
internal import Glibc
internal import Logging
internal import ServiceLifecycle

/// Serves Serf's RPC until the node is told to stop.
struct RPCService: Service {
    let settings: Settings.RPC
    let node: SerfAgent
    let listener: Listener
    let logger: Logger

    func run() async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await self.listen() }
            group.addTask { try? await gracefulShutdown() }
            defer { group.cancelAll() }
            try await group.next()
        }
    }

    private func listen() async throws {
        guard let host = try await listener.host() else { return }
        let address = settings.address
        let server = RPCServer(node: node, key: settings.auth?.bytes)
        do throws(RPCServer.ListenError) {
            try await server.run(host: host, port: address.port) { port in
                logger.log(
                    .info, "Listening for Serf's RPC", [.rpcAddress: HostAndPort(host: address.host, port: port)])
                listener.port.announce(port)
            }
        } catch {
            let reason: String =
                error.code.map { $0 == EADDRINUSE ? "the address is already in use" : String(cString: strerror($0)) }
                ?? "no such host"
            throw StartError("cannot listen for Serf's RPC on \(address): \(reason)")
        }
    }
}
