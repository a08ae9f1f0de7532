internal import CACSSockets
internal import Glibc
import Transport
import TransportKit

/// The UDP socket and the listening TCP socket of one address. Closes the UDP socket, unless it was taken.
struct BoundSockets: ~Copyable {
    /// The most attempts to find a port that is free for both protocols.
    private static let attempts = 32

    let address: PeerAddress
    let listener: StreamSocket
    private var datagram: CInt

    /// Binds both sockets to one port; port 0 means any port that is free for both.
    init(_ wanted: PeerAddress, receiveBufferBytes: Int) throws(TransportError) {
        let host = wanted.hostBytes
        var lastCode: CInt = 0
        for _ in 0..<(wanted.port == 0 ? Self.attempts : 1) {
            let (listener, bound) = try StreamSocket.listen(on: wanted)
            var samePort: UInt16 = 0
            let datagram = cs_bind_datagram(
                host, UInt8(host.count), bound.port, CInt(clamping: receiveBufferBytes), &samePort)
            if datagram >= 0 {
                self.datagram = datagram
                self.listener = listener
                address = bound
                return
            }
            listener.close()
            lastCode = -datagram
            guard lastCode == EADDRINUSE else { break }
        }
        throw Self.failure(lastCode, wanted)
    }

    /// Hands over the UDP socket, which the caller must close.
    mutating func takeDatagram() -> CInt {
        defer { datagram = -1 }
        return datagram
    }

    deinit { if datagram >= 0 { Glibc.close(datagram) } }

    private static func failure(_ code: CInt, _ address: PeerAddress) -> TransportError {
        code == EADDRINUSE ? .addressInUse(address) : .cannotBind(address, reason: String(cString: strerror(code)))
    }
}
