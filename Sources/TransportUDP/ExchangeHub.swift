internal import Foundation
internal import Keys
internal import NIOCore
internal import NIOPosix
import Transport
import TransportKit

/// All exchanges of one transport: dials, accepts, enforces limits, and closes the exchanges at the end. Runs one event
/// loop of its own.
///
/// `@unchecked Sendable`: `lock` guards the mutable state.
final class ExchangeHub: @unchecked Sendable {
    /// The time for open exchanges to send their remaining messages when the transport stops.
    private static let stopLinger: Duration = .milliseconds(300)

    private let configuration: UDPTransportConfiguration
    private let inlets: Inlets
    private let directory: PeerDirectory
    private let foreign: ForeignStreams
    private let lock = NSLock()
    private var keyring: Keyring
    private var listener: CInt
    private var group: MultiThreadedEventLoopGroup?
    private var isFinished = false
    private var dialled = 0
    /// The places of accepted connections.
    private var places: Places<ObjectIdentifier>
    private var open: [ObjectIdentifier: (channel: any NIOCore.Channel, connection: ExchangeConnection)] = [:]

    /// Takes over `listener`, a listening socket. `configuration` must be valid.
    init(
        listener: CInt, configuration: UDPTransportConfiguration, inlets: Inlets, directory: PeerDirectory
    ) {
        self.listener = listener
        self.configuration = configuration
        self.inlets = inlets
        self.directory = directory
        let start = ContinuousClock.now
        foreign = ForeignStreams(ForeignSeal(configuration.cluster, keyring: configuration.keyring)) {
            EngineInstant.zero + start.duration(to: .now)
        }
        places = Places(
            maxHandshakes: configuration.maxHandshakes, maxMembers: configuration.maxExchanges,
            maxMembersPerSite: configuration.maxExchangesPerHost)
        keyring = configuration.keyring
    }

    deinit {
        if listener >= 0 { close(listener) }
        group?.shutdownGracefully { _ in }
    }

    /// Replaces the keys. The removal of a key breaks all connections that may rest on that key.
    func setKeyring(_ ring: Keyring) {
        lock.withLock {
            let isKeyRemoved = !keyring.entries.allSatisfy(ring.entries.contains)
            keyring = ring
            foreign.setKeyring(ring)
            guard isKeyRemoved, !isFinished else { return }
            for (channel, connection) in open.values { channel.eventLoop.execute { connection.noteKeyRemoval() } }
        }
    }

    /// See `Transport.exchange`.
    func dial(_ peer: PeerAddress, on channel: MessageChannel) async throws(ExchangeError) -> any Exchange {
        let kind = directory.kind(of: peer)
        let isSealed = lock.withLock { keyring.first != .clear }
        if kind == .foreign, channel == .replication { throw .otherTransport }
        if kind == .foreign, isSealed, !foreign.canSeal { throw .otherVersion }
        // A known agent gets a knock too. The answer proves its key, and shows when the address has changed hands.
        let knocks = channel == .membership && isSealed && kind != .own && foreign.canSeal
        var role: ExchangeSession.Role = knocks ? .knocker : .dialler(channel)
        var wasReset = false
        // Only the first role may be a knock, and each role is tried twice at most.
        while true {
            let connection = ExchangeConnection(timeouts: timeouts)
            do {
                try await connect(connection, to: peer, as: role)
                if isSealed { directory.observe(role == .foreignDialler ? .foreign : .own, at: peer) }
                return PipeExchange(peer: peer, pipe: connection.pipe)
            } catch {
                directory.doubt(peer)
                if let next = connection.redialRole {
                    (role, wasReset) = (next, false)
                    continue
                }
                guard error == .closed, !connection.hasHeard, !Task.isCancelled, !lock.withLock({ isFinished })
                else { throw error }
                // A node that stops resets one connection, and refuses the next. libzmq may reset every one.
                if wasReset { throw .otherTransport }
                wasReset = true
            }
        }
    }

    /// Returns when the exchange of `connection` is open.
    private func connect(
        _ connection: ExchangeConnection, to peer: PeerAddress, as role: ExchangeSession.Role
    ) async throws(ExchangeError) {
        let group = try admitDial()
        let bootstrap = ClientBootstrap(group: group)
            .connectTimeout(.nanoseconds(configuration.connectTimeout.wholeNanoseconds))
            .channelOption(.allowRemoteHalfClosure, value: true)
            .channelOption(.autoRead, value: false)
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelInitializer { [self] channel in
                let callbacks = ExchangeHandler.Callbacks(
                    established: { _, _ in }, refused: { _ in }, replayed: noteReplay)
                return add(role, connection, callbacks, to: channel)
            }
        guard let address = SocketAddress(peer) else {
            releaseDial()
            throw .noAnswer
        }
        let connecting = bootstrap.connect(to: address)
        connecting.whenComplete { [self] result in
            switch result {
            case .success(let channel): channel.closeFuture.whenComplete { _ in self.releaseDial() }
            case .failure(let error):
                releaseDial()
                connection.fail(Self.reason(for: error))
            }
        }
        try await connection.pipe.waitUntilOpen()
    }

    /// Accepts exchanges until the calling task is cancelled. Returns when all connections and threads have ended.
    func run() async throws(TransportError) {
        let failure = await serve()
        await stop()
        if let failure { throw failure }
    }

    /// Returns the error that ended accepting, or `nil` after a cancellation.
    private func serve() async -> TransportError? {
        guard let (group, listener) = takeListener() else { return .failed(reason: "run was called twice") }
        let bootstrap = ServerBootstrap(group: group)
            .serverChannelInitializer { [self] channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(AcceptPause(events: inlets.events))
                }
            }
            // One read brings up to 64 KiB, which may be many small messages. Only one read at a time, so that room is
            // checked in between.
            .childChannelOption(.maxMessagesPerRead, value: 1)
            .childChannelOption(.allowRemoteHalfClosure, value: true)
            .childChannelOption(.autoRead, value: false)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelInitializer { [self] channel in accept(channel) }
        do {
            let server = try await bootstrap.withBoundSocket(listener).get()
            await withTaskCancellationHandler {
                _ = try? await server.closeFuture.get()
            } onCancel: {
                server.close(promise: nil)
            }
            return Task.isCancelled ? nil : .failed(reason: "the listening socket was closed")
        } catch {
            return .failed(reason: "listening failed: \(error)")
        }
    }

    private func stop() async {
        let (connections, group) = lock.withLock {
            isFinished = true
            defer { self.group = nil }
            return (Array(open.values), self.group)
        }
        // An exchange that was not taken is closed when its handle is released here.
        for queue in inlets.exchanges.all {
            queue.finish()
            _ = queue.takeNow()
        }
        for (_, connection) in connections { connection.close(linger: Self.stopLinger) }
        let deadline = group?.next().scheduleTask(in: .nanoseconds(2 * Self.stopLinger.wholeNanoseconds)) {
            for (channel, _) in connections { channel.close(promise: nil) }
        }
        for (channel, _) in connections { _ = try? await channel.closeFuture.get() }
        deadline?.cancel()
        try? await group?.shutdownGracefully()
    }

    private func takeListener() -> (MultiThreadedEventLoopGroup, CInt)? {
        lock.withLock {
            guard listener >= 0, !isFinished else { return nil }
            defer { listener = -1 }
            return (loopGroup(), listener)
        }
    }

    /// Returns the event loop, which starts when it is first needed. Called with the lock held.
    private func loopGroup() -> MultiThreadedEventLoopGroup {
        if let group { return group }
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        self.group = group
        return group
    }

    private var timeouts: ExchangeConnection.Timeouts {
        .init(
            handshake: configuration.handshakeTimeout, idle: configuration.idleTimeout,
            linger: configuration.lingerTimeout)
    }

    private func noteReplay() { inlets.events.dropped(.replayed) }

    private func session(_ role: ExchangeSession.Role) -> ExchangeSession {
        ExchangeSession(
            role: role, cluster: configuration.cluster,
            keys: StreamKeys(lock.withLock { keyring }, for: .exchanges, of: configuration.cluster),
            foreign: foreign, membershipStreamEnd: configuration.membershipStreamEnd)
    }
}

// MARK: Bounds

extension ExchangeHub {
    private func admitDial() throws(ExchangeError) -> MultiThreadedEventLoopGroup {
        lock.lock()
        defer { lock.unlock() }
        guard !isFinished else { throw .closed }
        guard dialled < configuration.maxExchanges else { throw .busy }
        dialled += 1
        return loopGroup()
    }

    /// The number of dialled and accepted connections, including those in their handshake or farewell.
    var openCount: Int { lock.withLock { dialled + places.count } }

    private func releaseDial() { lock.withLock { dialled -= 1 } }

    /// Gives a new connection a place for its handshake. Returns `false` when no place would be free afterwards.
    private func admitHandshake(_ id: ObjectIdentifier, from host: PeerAddress.Host) -> Bool {
        let isTight = Descriptors.isTight
        if isTight { inlets.events.refusedForDescriptors() }
        let displaced: [any NIOCore.Channel]? = lock.withLock {
            guard !isFinished, places.hasRoom(for: host) else { return nil }
            return places.add(id, from: host, isTight: isTight).compactMap { open[$0]?.channel }
        }
        for channel in displaced ?? [] { channel.close(promise: nil) }
        return displaced != nil
    }
}

// MARK: Connections, on the event loop

extension ExchangeHub {
    private struct TurnedAway: Error {}

    private func accept(_ channel: any NIOCore.Channel) -> EventLoopFuture<Void> {
        guard let peer = channel.remoteAddress.flatMap(PeerAddress.init) else {
            return channel.eventLoop.makeFailedFuture(TurnedAway())
        }
        let id = ObjectIdentifier(channel)
        guard admitHandshake(id, from: peer.host) else {
            inlets.events.refused(.tooManyExchanges, peer, isAnyPort: true)
            return channel.eventLoop.makeCompletedFuture {
                try channel.pipeline.syncOperations.addHandler(TurnAwayHandler())
            }
        }
        channel.closeFuture.whenComplete { _ in self.lock.withLock { self.places.remove(id) } }
        let callbacks = ExchangeHandler.Callbacks(
            established: { [self] channel, connection in
                guard lock.withLock({ places.admit(id, from: peer.host) }) else {
                    inlets.events.refused(.tooManyExchanges, peer, isAnyPort: true)
                    return connection.fail(.closed)
                }
                inlets.deliver(PipeExchange(peer: peer, pipe: connection.pipe), on: channel)
            },
            refused: { [inlets] refusal in inlets.events.refused(refusal, peer, isAnyPort: true) }, replayed: noteReplay
        )
        return add(.acceptor, ExchangeConnection(timeouts: timeouts), callbacks, to: channel)
    }

    private func add(
        _ role: ExchangeSession.Role, _ connection: ExchangeConnection, _ callbacks: ExchangeHandler.Callbacks,
        to channel: any NIOCore.Channel
    ) -> EventLoopFuture<Void> {
        let isLate = lock.withLock {
            if isFinished { return true }
            open[ObjectIdentifier(channel)] = (channel, connection)
            return false
        }
        if isLate { return channel.eventLoop.makeFailedFuture(TurnedAway()) }
        channel.closeFuture.whenComplete { _ in
            self.lock.withLock { self.open[ObjectIdentifier(channel)] = nil }
        }
        connection.attach(channel)
        return channel.eventLoop.makeCompletedFuture {
            // The keys are read after the connection is listed, so that `setKeyring` cannot miss it.
            let handler = ExchangeHandler(session: session(role), connection: connection, callbacks: callbacks)
            try channel.pipeline.syncOperations.addHandler(handler)
        }
    }

    private static func reason(for error: any Error) -> ExchangeError {
        switch error {
        case let error as IOError where error.errnoCode == ECONNREFUSED: .refused
        case let error as IOError where error.errnoCode == EMFILE || error.errnoCode == ENFILE: .busy
        default: .noAnswer
        }
    }
}

/// Tells a dialler that the limit is reached, and closes the connection. Unread bytes turn this into a reset, but the
/// dialler's error is `closed` in both cases.
private final class TurnAwayHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    func channelActive(context: ChannelHandlerContext) {
        context.writeAndFlush(wrapOutboundOut(ByteBuffer(bytes: ExchangeSession.wire.tooManyRefusal)), promise: nil)
        context.close(promise: nil)
    }
}

extension SocketAddress {
    fileprivate init?(_ address: PeerAddress) {
        guard
            let made = try? SocketAddress(
                packedIPAddress: ByteBuffer(bytes: address.hostBytes), port: Int(address.port))
        else { return nil }
        self = made
    }
}

extension PeerAddress {
    /// Converts through text, because the module that declares the fields of the system's address types depends on the
    /// build order.
    fileprivate init?(_ address: SocketAddress) {
        guard let host = address.ipAddress, let port = address.port else { return nil }
        self.init(address.protocol == .inet6 ? "[\(host)]:\(port)" : "\(host):\(port)")
    }
}
