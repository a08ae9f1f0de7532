internal import CACSLibZMQ
import Keys
import Transport
import TransportKit

/// What all parts of the owner thread use: the libzmq context, the poller and the keys. Also answers ZAP, by which
/// libzmq asks whether a client may connect. Confined to the owner thread.
final class ZMQReactor {
    let configuration: ZMQTransportConfiguration
    let events: EventSink
    let poller: Poller
    private let context: ZMQContext
    /// One element for each entry of the keyring. The first one never changes.
    private var keys: [SocketKeys]
    private let authenticator: ZMQSocket
    private var source: Poller.Source?
    private var lastMonitor = 0

    /// Throws `failed`, and then leaves nothing open.
    init(_ configuration: ZMQTransportConfiguration, events: EventSink) throws(TransportError) {
        self.configuration = configuration
        self.events = events
        keys = configuration.keyring.entries.map { SocketKeys($0, of: configuration.cluster) }
        poller = try Poller()
        // A link takes three sockets, its own and a pair for its monitor. So does a subscription.
        let context = try ZMQContext(maxSockets: CInt(clamping: 64 + 6 * configuration.maxLinks))
        var made: ZMQSocket?
        do throws(TransportError) {
            let socket = try ZMQSocket(.authenticator, in: context)
            made = socket
            // Must be bound before any socket that asks it.
            try socket.bind(inProcess: "zeromq.zap.01")
            authenticator = socket
        } catch {
            made?.close()
            context.end()
            throw error
        }
        self.context = context
    }

    /// The keys of the bound sockets.
    var ownKeys: SocketKeys { keys[0] }

    var hasKey: Bool { ownKeys.isSealed }

    /// The keys to try after a peer has refused `tried`; `nil` after the last ones.
    func keys(after tried: SocketKeys) -> SocketKeys? { keys.drop { $0.entry != tried.entry }.dropFirst().first }

    /// Replaces the keys of new links. The first entry must stay the same.
    func setKeyring(_ ring: Keyring) {
        precondition(ring.first == ownKeys.entry, "the sockets are not bound with \(ring.first.name)")
        keys = ring.entries.map { SocketKeys($0, of: configuration.cluster) }
    }

    /// Makes a socket with the keys for its kind. Throws `failed`. The caller must close the socket.
    func makeSocket(_ kind: SocketKind, with keys: SocketKeys) throws(TransportError) -> ZMQSocket {
        let socket = try ZMQSocket(kind, in: context)
        do throws(TransportError) {
            try keys.secure(socket, as: kind)
            if configuration.profile == .wan { for option in SocketKind.meteredPings { try socket.set(option) } }
        } catch {
            socket.close()
            throw error
        }
        return socket
    }

    /// Reports the events of a socket's connections until the monitor is closed. Throws `failed`.
    func monitor(_ socket: ZMQSocket, handle: @escaping (ConnectionEvent) -> Void) throws(TransportError) -> Monitor {
        lastMonitor += 1
        return try Monitor(socket, name: "monitor-\(lastMonitor)", in: context, poller: poller, handle: handle)
    }

    /// Answers ZAP from now on. Throws `failed`.
    func watch() throws(TransportError) {
        source = try poller.add(authenticator) { [unowned self] in authenticate() }
    }

    /// Waits until libzmq's threads have ended. Every socket must have been closed; it may still linger.
    func close() {
        if let source { poller.remove(source) }
        source = nil
        authenticator.close()
        context.end()
    }

    /// Accepts only clients with the cluster's key.
    ///
    /// The answer gives the connection a random name, which replaces the one that the client chose: with names of their
    /// own choice, clients could end the process. See `ZMQContext`. libzmq looks for the answer once before it reads
    /// the client's name. If the answer is already there, the client's name stays.
    private func authenticate() {
        guard authenticator.events.isReadable else { return }
        while let request = authenticator.receiveMessage() {
            // The frames of the request are version, request id, domain, address, identity, mechanism, credentials.
            let isWelcome =
                request.count == 7 && request[0] == Array("1.0".utf8) && ownKeys.isClient(request[6], in: request[2])
            let id = request.count > 1 ? request[1] : []
            let name = isWelcome ? Self.property("Identity", SecretStream.random(16)) : []
            let answer = [Array("1.0".utf8), id, Array((isWelcome ? "200" : "400").utf8), [], [], name]
            for (index, frame) in answer.enumerated() {
                _ = authenticator.send(frame, hasMore: index < answer.count - 1)
            }
        }
    }

    /// Encodes a property as ZMTP metadata (RFC 23).
    private static func property(_ name: String, _ value: [UInt8]) -> [UInt8] {
        var bytes = [UInt8(name.utf8.count)] + Array(name.utf8)
        bytes.append(bigEndian: UInt32(value.count))
        return bytes + value
    }
}
