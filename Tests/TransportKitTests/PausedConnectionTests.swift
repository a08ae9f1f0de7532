import Keys
import Testing
import Transport
import TransportKit

@Suite("A connection whose user does not read", .timeLimit(.minutes(5)))
struct PausedConnectionTests {
    @Test("A reset does not keep its thread busy, and is told when the user reads on")
    func reset() async throws {
        let wire = StreamProtocol(name: "Test", openingBytes: 1, maxMessageBytes: 1_024) { _ in true }
        let (listener, address) = try StreamSocket.listen(on: PeerAddress(host: .v4(0x7f00_0001), port: 0))
        let (poller, client) = (try Poller(), try StreamSocket.connect(to: address))
        try poller.add(listener.descriptor, tag: 0)
        _ = try poller.wait(until: .now + .seconds(30))
        guard case .connection(let socket, let peer) = listener.accept() else { throw ExchangeError.noAnswer }
        let pipe = ExchangePipe(windowBytes: 1, maxMessageBytes: 1_024)
        let connection = try StreamConnection(
            socket, peer: peer, session: StreamSession(role: .acceptor, protocol: wire, cluster: .standard, key: nil),
            isConnecting: false, limits: .init(), poller: poller, tag: 1, accept: { _ in pipe })
        func turn() throws { for ready in try poller.wait(until: .now + .seconds(30)) { _ = connection.handle(ready) } }

        var dialler = StreamSession(role: .dialler(opening: [0]), protocol: wire, cluster: .standard, key: nil)
        for case .write(let hello) in dialler.start() { _ = client.write((hello + StreamWriter.clear.frame([7]))[...]) }
        try turn()
        try #require(!pipe.hasRoom)
        // The answer to the hello is unread, so closing resets the connection.
        client.close()
        try turn()
        #expect(try poller.wait(until: .now).isEmpty)

        #expect(try await pipe.receive() == [7])
        _ = connection.hear(.read)
        try turn()
        await #expect(throws: ExchangeError.closed) { try await pipe.receive() }
    }
}
