internal import class Foundation.NSLock
internal import Keys
import Transport
import TransportKit

/// The interface of the thread of the exchanges (`ExchangeLoop`) for other threads.
///
/// `@unchecked Sendable`: `lock` guards the mutable state.
final class ExchangeHub: ExchangePipeOwner, @unchecked Sendable {
    enum Order: Sendable {
        case dial(PeerAddress, ExchangeConnection, ExchangePipe)
        case hear(ExchangePipe.Signal, ExchangePipe)
        /// Breaks the connections that may rest on a key which this ring lacks.
        case checkKeys(Keyring)
    }

    let configuration: UDPTransportConfiguration
    let inlets: Inlets
    let listener: StreamSocket
    let wakeup: Wakeup
    private let directory: PeerDirectory
    private let foreign: ForeignStreams
    private let lock: NSLock = NSLock()
    private var keyring: Keyring
    /// `nil` once the transport stops.
    private var orders: [Order]? = []
    private var hasStarted: Bool = false
    private var connectionCount: Int = 0

    /// `configuration` must be valid.
    init(
        listener: StreamSocket, configuration: UDPTransportConfiguration, inlets: Inlets, directory: PeerDirectory
    ) throws(TransportError) {
        (self.listener, self.configuration, self.inlets, self.directory) = (listener, configuration, inlets, directory)
        wakeup = try Wakeup()
        let start = ContinuousClock.now
        foreign = ForeignStreams(ForeignSeal(configuration.cluster, keyring: configuration.keyring)) {
            EngineInstant.zero + start.duration(to: .now)
        }
        keyring = configuration.keyring
    }

    /// The number of dialled and accepted connections, including those in their handshake or farewell.
    var openCount: Int {
        get { lock.withLock { connectionCount } }
        set { lock.withLock { connectionCount = newValue } }
    }

    /// Replaces the keys. The removal of a key breaks all connections that may rest on that key.
    func setKeyring(_ ring: Keyring) {
        lock.withLock {
            if !keyring.entries.allSatisfy(ring.entries.contains) { orders?.append(.checkKeys(ring)) }
            keyring = ring
            foreign.setKeyring(ring)
        }
        wakeup.signal()
    }

    /// See `Transport.exchange`.
    func dial(_ peer: PeerAddress, on channel: Channel) async throws(ExchangeError) -> any Exchange {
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
            let pipe = makePipe()
            // Under one lock, so that a later removal of a key finds the connection.
            let connection: ExchangeConnection? = lock.withLock {
                let made = self.connection(as: role, keyring)
                orders?.append(.dial(peer, made, pipe))
                return orders == nil ? nil : made
            }
            guard let connection else { throw .closed }
            wakeup.signal()
            do {
                try await pipe.waitUntilOpen()
                if isSealed { directory.observe(role == .foreignDialler ? .foreign : .own, at: peer) }
                return PipeExchange(peer: peer, pipe: pipe)
            } catch {
                directory.doubt(peer)
                if connection.hasFoundAgent {
                    (role, wasReset) = (.foreignDialler, false)
                    continue
                }
                guard error == .closed, !connection.hasHeard, !Task.isCancelled, lock.withLock({ orders != nil })
                else { throw error }
                // A node that stops resets one connection, and refuses the next. libzmq may reset every one.
                if wasReset { throw .otherTransport }
                wasReset = true
            }
        }
    }

    func hear(_ signal: ExchangePipe.Signal, from pipe: ExchangePipe) {
        lock.withLock { orders?.append(.hear(signal, pipe)) }
        wakeup.signal()
    }

    /// Runs the thread until the calling task is cancelled. Returns when all connections and the thread have ended.
    func run() async -> Result<Void, TransportError> {
        let mayStart = lock.withLock {
            defer { hasStarted = true }
            return !hasStarted
        }
        guard mayStart else { return .failure(.failed(reason: "run was called twice")) }
        defer {
            stop()
            listener.close()
            wakeup.close()
        }
        return await withTaskCancellationHandler {
            do throws(TransportError) {
                return try await OwnerThread.run { ExchangeLoop.run(self) }
            } catch {
                return .failure(error)
            }
        } onCancel: {
            stop()
        }
    }

    private func stop() {
        let left = lock.withLock { orders.take() }
        for case .dial(_, _, let pipe) in left ?? [] { pipe.fail(.closed) }
        wakeup.signal()
    }

    /// The orders since the last call; `nil` when the thread has to end.
    func takeOrders() -> [Order]? {
        lock.withLock {
            defer { orders?.removeAll() }
            return orders
        }
    }

    func makePipe() -> ExchangePipe { ExchangePipe(maxMessageBytes: ExchangeSession.maxMessageBytes, owner: self) }

    func accepted() -> ExchangeConnection { connection(as: .acceptor, lock.withLock { keyring }) }

    private func connection(as role: ExchangeSession.Role, _ ring: Keyring) -> ExchangeConnection {
        let session = ExchangeSession(
            role: role, cluster: configuration.cluster,
            keys: StreamKeys(ring, for: .exchanges, of: configuration.cluster),
            foreign: foreign, membershipStreamEnd: configuration.membershipStreamEnd)
        return ExchangeConnection(session, keyring: ring, events: inlets.events)
    }
}
