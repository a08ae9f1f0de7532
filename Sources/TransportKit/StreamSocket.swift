internal import CACSSockets
internal import Glibc
public import Transport

/// A non-blocking TCP socket: a listener or a connection. It is closed by `close`, or when the last reference is
/// released.
///
/// `@unchecked Sendable`: once the owner thread runs, only that thread uses the socket.
public final class StreamSocket: @unchecked Sendable {
    /// The receive buffer of accepted connections: kernel memory in addition to the bounds of a plugin.
    public static let receiveBufferBytes = 512 * 1024

    /// The descriptor for a `Poller`; -1 after `close`.
    public private(set) var descriptor: CInt

    private init(_ descriptor: CInt) { self.descriptor = descriptor }

    deinit { close() }

    /// Closes the socket. May be called more than once. A `Poller` that waits for the socket must remove it first.
    public func close() {
        guard descriptor >= 0 else { return }
        Glibc.close(descriptor)
        descriptor = -1
    }

    // MARK: Listening

    /// Binds and listens; for port 0 the system chooses a free port. Throws `addressInUse` or `cannotBind`.
    public static func listen(
        on address: PeerAddress
    ) throws(TransportError) -> (socket: StreamSocket, bound: PeerAddress) {
        let host = address.hostBytes
        var port: UInt16 = 0
        let descriptor = cs_listen_stream(host, UInt8(host.count), address.port, CInt(receiveBufferBytes), &port)
        guard descriptor >= 0 else {
            throw descriptor == -EADDRINUSE
                ? .addressInUse(address) : .cannotBind(address, reason: SystemCall.text(-descriptor))
        }
        return (StreamSocket(descriptor), address.with(port: port))
    }

    /// The result of `accept`.
    public enum Accepted {
        /// A new connection and its source address.
        case connection(StreamSocket, PeerAddress)
        /// The connection ended before it was accepted.
        case gone
        /// No connection waits.
        case none
        /// A connection waits, but the process has no descriptor or memory for it. The listener stays readable until it
        /// has.
        case outOfDescriptors
    }

    /// Accepts the next connection that waits at this listener.
    public func accept() -> Accepted {
        let accepted = cs_accept_stream(descriptor)
        guard accepted >= 0 else {
            switch -accepted {
            case EAGAIN: return .none
            case EMFILE, ENFILE, ENOBUFS, ENOMEM: return .outOfDescriptors
            default: return .gone
            }
        }
        let socket = StreamSocket(accepted)
        return socket.peerAddress.map { .connection(socket, $0) } ?? .gone
    }

    /// The address of the other side; `nil` when the connection is gone.
    public var peerAddress: PeerAddress? { address(cs_peer_address) }

    private var ownAddress: PeerAddress? { address(cs_own_address) }

    private func address(
        _ read: (CInt, UnsafeMutablePointer<UInt8>, UnsafeMutablePointer<UInt16>) -> CInt
    ) -> PeerAddress? {
        var host = [UInt8](repeating: 0, count: 16)
        var port: UInt16 = 0
        let length = read(descriptor, &host, &port)
        return length > 0 ? PeerAddress(hostBytes: host[..<Int(length)], port: port) : nil
    }

    // MARK: Connecting

    /// Starts to connect. `from` is the address to connect from, without its port, which the system chooses. A node
    /// that is bound to one address must connect from it, because other nodes know the node by this address. Throws the
    /// error of an immediate failure.
    public static func connect(
        to address: PeerAddress, from: PeerAddress? = nil
    ) throws(ExchangeError) -> StreamSocket {
        let host = address.hostBytes
        let usable = from.flatMap { $0.isUnspecified || $0.hostBytes.count != host.count ? nil : $0 }
        let source = usable?.hostBytes ?? []
        let descriptor = cs_connect_stream(host, UInt8(host.count), address.port, source, UInt8(source.count))
        guard descriptor >= 0 else { throw dialError(-descriptor) }
        cs_set_no_delay(descriptor)
        return StreamSocket(descriptor)
    }

    /// The error of a connection attempt, once the socket is writable; `nil` when the connection is established. TCP
    /// can connect a socket to itself, when the dialled port of this host is the port dialled from; that counts as
    /// refused.
    public func connectError() -> ExchangeError? {
        let code = cs_take_error(descriptor)
        guard code == 0 else { return Self.dialError(code) }
        guard let peer = peerAddress else { return .noAnswer }
        return peer == ownAddress ? .refused : nil
    }

    /// Maps the errors of dialling. They must be exact, because they decide how seeds are treated. `refused` means that
    /// the host itself has said that the port is closed. A host or network that cannot be reached is `noAnswer`.
    private static func dialError(_ code: CInt) -> ExchangeError {
        switch code {
        case ECONNREFUSED: .refused
        case EMFILE, ENFILE, EADDRNOTAVAIL, ENOBUFS, ENOMEM: .busy
        default: .noAnswer
        }
    }

    // MARK: Bytes

    /// The result of reading or writing.
    public enum Transfer: Hashable, Sendable {
        /// The number of bytes, at least one.
        case moved(Int)
        /// There is nothing to read, or no room to write, at the moment.
        case wouldBlock
        /// The other side has ended its direction. Only for reading.
        case ended
        /// The connection was reset or has timed out.
        case broken
    }

    /// Reads the available bytes, `limit` at most, and appends them to `buffer`.
    public func read(into buffer: inout [UInt8], limit: Int = 64 * 1024) -> Transfer {
        var (count, code): (Int, CInt) = (0, 0)
        // Does not read directly into `buffer`: its spare room would have to be zeroed first, which takes longer than
        // most reads.
        let bytes = [UInt8](unsafeUninitializedCapacity: limit) { room, initialized in
            repeat {
                count = recv(descriptor, room.baseAddress, limit, 0)
                code = errno
            } while count < 0 && code == EINTR
            initialized = max(0, count)
        }
        if buffer.isEmpty { buffer = bytes } else { buffer += bytes }
        if count > 0 { return .moved(count) }
        if count == 0 { return .ended }
        return code == EAGAIN ? .wouldBlock : .broken
    }

    /// Hands bytes to the system, which may take only the first part of them.
    public func write(_ bytes: ArraySlice<UInt8>) -> Transfer {
        guard !bytes.isEmpty else { return .moved(0) }
        let count = bytes.withUnsafeBytes { bytes in
            while true {
                let count = send(descriptor, bytes.baseAddress, bytes.count, CInt(MSG_NOSIGNAL))
                if count >= 0 || errno != EINTR { return count }
            }
        }
        if count >= 0 { return .moved(count) }
        return errno == EAGAIN ? .wouldBlock : .broken
    }

    /// Breaks the connection when the peer's system has acknowledged no sent bytes for `limit`. Without a limit, a
    /// connection to a host that was cut off can hang for up to two minutes after the host is back, because TCP retries
    /// ever less often. Not for a connection whose peer may make the sender wait: a receive window that stays closed
    /// for `limit` breaks it too.
    public func limitUnacknowledged(to limit: Duration) {
        cs_limit_unacknowledged(descriptor, UInt32(clamping: limit.wholeNanoseconds / 1_000_000))
    }

    /// Ends this side's direction; bytes written before are still sent. To close a connection safely, call this, read
    /// and drop the remaining bytes, and then close. Closing with unread bytes would reset the connection, and the peer
    /// might lose the last bytes.
    public func endWriting() { _ = shutdown(descriptor, CInt(SHUT_WR)) }
}
