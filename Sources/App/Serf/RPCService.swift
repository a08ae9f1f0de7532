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
    let logger: Logger
    let listening = ListeningPort()

    func run() async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await self.listen() }
            group.addTask { try? await gracefulShutdown() }
            defer { group.cancelAll() }
            try await group.next()
        }
    }

    private func listen() async throws {
        let address = settings.address
        let server = RPCServer(node: node, key: settings.auth?.bytes)
        do throws(RPCServer.ListenError) {
            try await server.run(host: MachineAddresses.usable(address.host), port: address.port) { port in
                logger.log(
                    .info, "Listening for Serf's RPC", [.rpcAddress: HostAndPort(host: address.host, port: port)])
                listening.announce(port)
            }
        } catch {
            guard let code = error.code else {
                throw StartError.unknownHost(address.host, key: "node.transport.rpc_addr")
            }
            let reason = code == EADDRINUSE ? "the address is already in use" : String(cString: strerror(code))
            throw StartError("cannot listen for Serf's RPC on \(address): \(reason)")
        }
    }
}
