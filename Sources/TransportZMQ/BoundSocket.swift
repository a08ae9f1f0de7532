internal import CACSLibZMQ
import Transport
import TransportKit

/// A socket that peers connect to, and the places of their connections. Refused connections are counted and reported.
/// Confined to the owner thread.
final class BoundSocket {
    let socket: ZMQSocket
    /// The address that the socket listens on.
    let address: PeerAddress
    private let reactor: ZMQReactor
    private var listener: Listener
    /// By descriptor.
    private var places: Places<CInt>
    private var monitor: Monitor?
    private var source: Poller.Source?

    /// Throws `addressInUse`, `cannotBind` or `failed`, and then leaves nothing open.
    init(_ kind: SocketKind, at wanted: PeerAddress, in reactor: ZMQReactor) throws(TransportError) {
        let socket = try reactor.makeSocket(kind, with: reactor.ownKeys)
        do throws(TransportError) {
            try socket.set(SocketKind.family(of: wanted))
            address = try socket.bind(wanted)
        } catch {
            socket.close()
            throw error
        }
        self.socket = socket
        self.reactor = reactor
        listener = Listener(ownPort: address.port)
        let limit = reactor.configuration.maxConnections
        places = Places(
            maxHandshakes: reactor.configuration.maxHandshakes, maxMembers: limit, maxMembersPerSite: max(1, limit / 4))
    }

    /// Calls `onReady` when there is something to receive, and `onEnd` with the descriptor of each connection that has
    /// ended. Throws `failed`.
    func watch(onReady: @escaping () -> Void, onEnd: @escaping (CInt) -> Void = { _ in }) throws(TransportError) {
        source = try reactor.poller.add(socket, handle: onReady)
        monitor = try reactor.monitor(socket) { [unowned self] event in
            note(event)
            if case .accepted(let descriptor) = event { makePlace(for: descriptor) }
            if case .disconnected(let descriptor) = event {
                places.remove(descriptor)
                onEnd(descriptor)
            }
        }
    }

    /// Moves a connection to the places of members, after its other side has said what only a member says. Without a
    /// free place the connection ends, and the result is `false`.
    func admit(_ descriptor: CInt, from host: PeerAddress.Host) -> Bool {
        // libzmq reports an accepted connection before the connection's first message, but over the monitor's socket.
        // It does not report connections that it accepted before the monitor existed.
        monitor?.takeEvents()
        if places.admit(descriptor, from: host) { return true }
        hangUp(descriptor)
        return false
    }

    /// The remote address of a connection; `nil` once the connection is gone.
    func peer(of descriptor: CInt) -> PeerAddress? { listener.peer(of: descriptor) }

    func hangUp(_ descriptor: CInt) { listener.hangUp(descriptor) }

    /// See `Listener.liftRation`.
    func liftRation(of descriptor: CInt) { listener.liftRation(of: descriptor) }

    private func makePlace(for descriptor: CInt) {
        guard let peer = listener.peer(of: descriptor) else { return }
        let isTight = Descriptors.isTight(newest: descriptor)
        if isTight { reactor.events.refusedForDescriptors() }
        for displaced in places.add(descriptor, from: peer.host, isTight: isTight) { hangUp(displaced) }
    }

    private func note(_ event: ConnectionEvent) {
        if let (refusal, address) = listener.note(event, hasKey: reactor.hasKey) {
            reactor.events.dropped(refusal == .clearText ? .clearText : .otherKey)
            reactor.events.refused(refusal, address, isAnyPort: true)
        } else if case .handshakeFailed(.malformed) = event {
            reactor.events.dropped(.malformed)
        }
    }

    /// libzmq may linger to send what it holds.
    func close() {
        try? socket.set(ZMQ_LINGER, SocketKind.farewellMilliseconds)
        monitor?.close()
        monitor = nil
        if let source { reactor.poller.remove(source) }
        source = nil
        socket.close()
    }
}
