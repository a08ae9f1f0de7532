internal import ACSServer
internal import NIOCore
internal import NIOPosix

/// Serves Serf's RPC on a TCP port.
struct RPCServer: Sendable {
    /// The port could not be bound. Nothing is left open.
    struct ListenError: Error, Sendable {
        /// The system's error number; `nil` if the host is unknown.
        let code: Int32?
    }

    private struct NoRoom: Error {}

    var limits = RPCLimits()
    private let node: any RPCNode
    /// A closure hides the key from reflection.
    private let makeSession: @Sendable () -> RPCSession

    /// - Parameter key: the secret that clients must show; `nil` admits all clients.
    init(node: any RPCNode, key: [UInt8]?) {
        self.node = node
        makeSession = { RPCSession(key: key) }
    }

    /// Runs until cancelled, and closes every socket. Port 0 takes any free port. `onListening` gets the bound port.
    func run(host: String, port: UInt16, onListening: (UInt16) -> Void) async throws(ListenError) {
        let (connections, queries) = (Slots(limits.connectionCount), Slots(limits.queryCount))
        let (sockets, accepted) = AsyncStream.makeStream(of: RPCConnection.Socket.self)
        let bootstrap = ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .serverChannelInitializer { $0.pipeline.addHandler(AcceptPause()) }
            .childChannelOption(.socketOption(.so_keepalive), value: 1)
            .childChannelOption(.recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: 4_096))
            .childChannelInitializer { channel in
                // An error closes the connection.
                channel.eventLoop.makeCompletedFuture {
                    let socket = try RPCConnection.Socket(wrappingChannelSynchronously: channel)
                    guard connections.take(), case .enqueued = accepted.yield(socket) else { throw NoRoom() }
                }
            }
        let listener: any Channel
        do {
            listener = try await bootstrap.bind(to: SocketAddress(listeningAt: host, port: port)).get()
        } catch {
            throw ListenError(code: (error as? IOError)?.errnoCode)
        }
        onListening(listener.localAddress?.port.flatMap { UInt16(exactly: $0) } ?? port)
        await withDiscardingTaskGroup { group in
            for await socket in sockets {
                group.addTask {
                    await RPCConnection(socket, node: node, limits: limits, queries: queries).run(makeSession())
                    connections.release()
                }
            }
        }
        try? await listener.close()
    }
}

/// Pauses the listener after a failed accept. Without descriptors, the event loop would otherwise spin.
private final class AcceptPause: ChannelInboundHandler, Sendable {
    typealias InboundIn = any Channel

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        guard error is IOError else { return }
        let channel = context.channel
        channel.setOption(.autoRead, value: false).whenSuccess {
            channel.eventLoop.scheduleTask(in: .milliseconds(250)) { channel.setOption(.autoRead, value: true) }
        }
    }
}
