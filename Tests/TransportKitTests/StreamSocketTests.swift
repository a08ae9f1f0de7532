import ACSTestSupport
import Glibc
import Testing
import Transport
import TransportKit

@Suite("Stream sockets")
struct StreamSocketTests {
    private static let loopback = PeerAddress(host: .v4(0x7f00_0001), port: 0)

    @Test("The limit for unacknowledged bytes is set in milliseconds")
    func unacknowledgedLimit() throws {
        let (listener, address) = try StreamSocket.listen(on: Self.loopback)
        let socket = try StreamSocket.connect(to: address)
        socket.limitUnacknowledged(to: .milliseconds(1_500))
        var (value, size) = (CInt(0), socklen_t(MemoryLayout<CInt>.size))
        #expect(getsockopt(socket.descriptor, CInt(IPPROTO_TCP), TCP_USER_TIMEOUT, &value, &size) == 0)
        #expect(value == 1_500)
        listener.close()
    }

    @Test("Reading appends the available bytes up to a limit, and distinguishes an end from a pause")
    func reading() async throws {
        let (listener, address) = try StreamSocket.listen(on: Self.loopback)
        let socket = try StreamSocket.connect(to: address)
        var accepted: StreamSocket?
        try await eventually("the connection is accepted") {
            if case .connection(let socket, _) = listener.accept() { accepted = socket }
            return accepted != nil
        }
        let peer = try #require(accepted)
        var bytes: [UInt8] = [9]
        #expect(socket.read(into: &bytes) == .wouldBlock && bytes == [9])
        #expect(peer.write([1, 2, 3, 4, 5]) == .moved(5))
        peer.endWriting()
        #expect(try await read(socket, into: &bytes, limit: 3) == .moved(3) && bytes == [9, 1, 2, 3])
        bytes = []
        #expect(try await read(socket, into: &bytes) == .moved(2) && bytes == [4, 5])
        #expect(try await read(socket, into: &bytes) == .ended && bytes == [4, 5])
    }

    /// Reads as soon as there are bytes.
    private func read(
        _ socket: StreamSocket, into bytes: inout [UInt8], limit: Int = 64 * 1024
    ) async throws -> StreamSocket.Transfer {
        var transfer = StreamSocket.Transfer.wouldBlock
        try await eventually("there is something to read") {
            transfer = socket.read(into: &bytes, limit: limit)
            return transfer != .wouldBlock
        }
        return transfer
    }
}
