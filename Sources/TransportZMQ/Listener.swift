internal import CACSSockets
internal import Glibc
import Transport

/// The connections to a bound socket, as its monitor reports them.
struct Listener {
    /// Remote addresses, by descriptor. Connections are missing that ended before their address could be read.
    private var hosts: [CInt: PeerAddress] = [:]
    private var failure: Refusal?
    private let ownPort: UInt16

    /// `ownPort`: the port that the socket is bound to.
    init(ownPort: UInt16) { self.ownPort = ownPort }

    /// Takes an event. Returns the reason and the origin of a connection that was refused. The origin is 0.0.0.0:0
    /// where the connection ended before its address could be read.
    mutating func note(_ event: ConnectionEvent, hasKey: Bool) -> (Refusal, PeerAddress)? {
        switch event {
        case .accepted(let descriptor): hosts[descriptor] = address(of: descriptor)
        case .handshakeFailed(.mechanism): failure = hasKey ? .clearText : .sealed
        case .handshakeFailed(.key), .handshakeFailed(.denied): failure = .otherKey
        case .handshakeFailed, .connected, .established, .connectFailed: failure = nil
        case .disconnected(let descriptor):
            // One thread reports all connections, and each end directly after its failure.
            let address = hosts.removeValue(forKey: descriptor)
            defer { failure = nil }
            return failure.map { ($0, address ?? PeerAddress(host: .v4(0), port: 0)) }
        }
        return nil
    }

    /// The remote address of a connection; `nil` where the connection ended before its address could be read.
    func peer(of descriptor: CInt) -> PeerAddress? { hosts[descriptor] }

    /// Ends a connection of libzmq, which notices the end and closes the descriptor.
    func hangUp(_ descriptor: CInt) {
        guard let peer = hosts[descriptor] else { return }
        // A copy stays the same connection, even if another one gets the number meanwhile.
        let copy = dup(descriptor)
        let held = copy < 0 ? descriptor : copy
        if address(of: held) == peer { _ = shutdown(held, CInt(SHUT_RDWR)) }
        if copy >= 0 { close(copy) }
    }

    /// Lets a connection send any amount. Until then the guard ends it after a few KiB.
    func liftRation(of descriptor: CInt) {
        guard cs_own_port(descriptor) == ownPort else { return }
        // The system's default. The call fails only for a connection that is gone.
        var count: CInt = 9
        _ = setsockopt(descriptor, CInt(IPPROTO_TCP), TCP_KEEPCNT, &count, socklen_t(MemoryLayout<CInt>.size))
    }

    private func address(of descriptor: CInt) -> PeerAddress? {
        // The connection may have ended, and a connection of another socket may have its number.
        guard cs_own_port(descriptor) == ownPort else { return nil }
        var host = [UInt8](repeating: 0, count: 16)
        var port: UInt16 = 0
        let length = cs_peer_address(descriptor, &host, &port)
        return length > 0 ? PeerAddress(hostBytes: host[..<Int(length)], port: port) : nil
    }
}
