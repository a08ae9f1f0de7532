internal import HummingbirdCore
internal import Logging
internal import NIOCore
internal import NIOExtras
internal import NIOPosix
internal import ServiceLifecycle

extension ServerChildChannel {
    /// Serves connections at `address` until a graceful shutdown has ended them all. Throws only if it cannot listen.
    ///
    /// Hummingbird's own server takes the address as a host name. The system's resolver refuses `::` on a machine with
    /// only IPv4, and `127.0.0.1` on one with only IPv6.
    func listen(
        at address: SocketAddress, connections: ObservedConnections, onPause: @escaping @Sendable (IOError) -> Void,
        logger: Logger, onListening: (UInt16) async -> Void
    ) async throws {
        let loops: MultiThreadedEventLoopGroup = .singleton
        let quiescing = ServerQuiescingHelper(group: loops)
        let listener: NIOAsyncChannel<Value, Never> = try await ServerBootstrap(group: loops)
            .serverChannelOption(.backlog, value: 1024)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelOption(.allowRemoteHalfClosure, value: true)
            .serverChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let pipeline: ChannelPipeline.SynchronousOperations = channel.pipeline.syncOperations
                    try pipeline.addHandler(AcceptPause(onPause: onPause), position: .first)
                    try pipeline.addHandler(AvailableConnectionsChannelHandler(delegate: connections))
                    try pipeline.addHandler(quiescing.makeServerChannelHandler(channel: channel))
                }
            }
            .bind(to: address) { setup(channel: $0, logger: logger) }
        let port: Int? = listener.channel.localAddress?.port
        await withGracefulShutdownHandler {
            if let port { await onListening(UInt16(truncatingIfNeeded: port)) }
            await withDiscardingTaskGroup { group in
                // A graceful shutdown may end the sequence with an error.
                try? await listener.executeThenClose { accepted in
                    for try await connection in accepted {
                        group.addTask { await handle(value: connection, logger: logger) }
                    }
                }
            }
        } onGracefulShutdown: {
            quiescing.initiateShutdown(promise: nil)
        }
    }
}
