internal import Foundation
internal import Testing
internal import Transport
internal import TransportKit

/// How different plugins refuse each other. Each side can tell that the other one is another plugin, without knowing
/// any other protocol:
///
/// - An acceptor that does not understand the first bytes reads them, and closes the connection without an answer.
/// - A dialler reports `otherTransport` when the first bytes are not of its own protocol, and when the peer ends the
///   connection before any byte. A connection that is reset before any byte gives `closed`, because a node that is just
///   stopping causes that. The second such reset in a row gives `otherTransport`.
enum StrangerChecks {
    static let all: [ConformanceCheck] = [
        .perChannel("Who hangs up without a word is another transport", hangsUp),
        .perChannel("Who answers with words of its own is another transport", answers),
        .perChannel("Who resets every connection is another transport", resets),
        .perSetting("Who speaks another protocol is hung up on without a word") {
            try await isHungUpOn(setting: $0, within: ConformanceCheck.patience)
        },
        .timed("Who speaks another protocol is hung up on within 5 s") {
            try await isHungUpOn(setting: $0, within: .seconds(5))
        },
    ]

    static func hangsUp(setting: Setting, channel: Channel) async throws {
        try await meet(setting, channel, answer: [])
    }

    /// libzmq with a key does this whenever the dialler's first bytes come before it has accepted the connection.
    /// Membership in clear is left out: memberlist's streams have no handshake that could be repeated.
    static func resets(setting: Setting, channel: Channel) async throws {
        guard !setting.plugin.fixture().speaksFirst, setting.key != nil || channel != .membership else { return }
        try await meet(setting, channel, answer: nil)
    }

    static func answers(setting: Setting, channel: Channel) async throws {
        try await meet(setting, channel, answer: Array("HTTP/1.1 400 Bad Request\r\n\r\n".utf8))
    }

    private static func meet(_ setting: Setting, _ channel: Channel, answer: [UInt8]?) async throws {
        let fixture = setting.plugin.fixture()
        guard fixture.usesSockets else { return }
        let stranger = try Stranger(answer: answer)
        try await withNodes(fixture, [NodeOptions(key: setting.key)]) { nodes in
            try await expectOtherTransport(nodes[0], stranger.address, channel)
        }
    }

    static func isHungUpOn(setting: Setting, within bound: Duration) async throws {
        let fixture = setting.plugin.fixture()
        guard fixture.usesSockets, !fixture.speaksFirst else { return }
        try await withNodes(fixture, [NodeOptions(key: setting.key)]) { nodes in
            let socket = try StreamSocket.connect(to: nodes[0].address)
            await eventually("it is connected") { socket.connectError() == nil && socket.peerAddress != nil }
            #expect(socket.write(Array("GET / HTTP/1.0\r\n\r\n".utf8)[...]) == .moved(18))
            var (bytes, last): ([UInt8], StreamSocket.Transfer) = ([], .wouldBlock)
            await eventually("it hangs up", within: bound) {
                last = socket.read(into: &bytes)
                return last != .wouldBlock
            }
            #expect(last == .ended && bytes.isEmpty)
            #expect(nodes[0].transport.exchanges(on: .replication).takeNow().isEmpty)
        }
    }

    static func meetings(of dialler: TestedPlugin, with acceptor: TestedPlugin) -> [ConformanceCase] {
        guard dialler.fixture().usesSockets, acceptor.fixture().usesSockets else { return [] }
        return [nil, Setting.testKey].flatMap { key in
            Channel.allCases.map { channel in
                ConformanceCase(
                    claim: "An exchange with another plugin tells that it is one",
                    variant: "\(dialler.name) to \(acceptor.name)\(key == nil ? "" : ", with key"), \(channel)"
                ) {
                    try await meet(dialler, acceptor, key: key, channel)
                }
            }
        }
    }

    private static func meet(
        _ dialler: TestedPlugin, _ acceptor: TestedPlugin, key: [UInt8]?, _ channel: Channel
    ) async throws {
        try await withNodes(dialler.fixture(), [NodeOptions(key: key)]) { diallers in
            try await withNodes(acceptor.fixture(), [NodeOptions(key: key)]) { acceptors in
                try await expectOtherTransport(diallers[0], acceptors[0].address, channel)
                // Neither side understood the bytes of the other.
                #expect(acceptors[0].transport.exchanges(on: channel).takeNow().isEmpty)
                #expect(acceptors[0].received(on: channel).isEmpty)
            }
        }
    }

    /// Dials until the result is certain, for 30 s at most; a joining node also dials again and again. `closed` and
    /// `noAnswer` are not certain: a stranger that closes its socket at once may discard its own answer, and on a busy
    /// machine the answer may be late.
    private static func expectOtherTransport(
        _ dialler: TestNode, _ address: PeerAddress, _ channel: Channel
    ) async throws {
        let deadline = ContinuousClock.now + .seconds(30)
        var errors: [ExchangeError?] = []
        repeat {
            if !errors.isEmpty { try await Task.sleep(for: .milliseconds(50)) }
            errors.append(await exchangeError(dialler, with: address, on: channel))
        } while [.closed, .noAnswer].contains(errors.last) && .now < deadline
        #expect(errors.last == .otherTransport, "\(errors)")
    }
}

/// A listener that is not a node. It reads the first bytes of a connection, sends `answer` if it has one, and closes
/// the connection. With `nil` it reads nothing, so that the close is a reset. It runs on a separate thread, which ends
/// when the last reference is released.
///
/// `@unchecked Sendable`: once the thread runs, only the thread uses the sockets, and `wakeup` is thread-safe.
private final class Stranger: @unchecked Sendable {
    let address: PeerAddress
    private let wakeup: Wakeup

    init(answer: [UInt8]?) throws {
        let (listener, bound) = try StreamSocket.listen(on: SilentListeners.loopback)
        let wakeup = try Wakeup()
        (address, self.wakeup) = (bound, wakeup)
        try OwnerThread.start { try? Self.serve(listener, wakeup, answer) }.detach()
    }

    deinit { wakeup.signal() }

    private static func serve(_ listener: StreamSocket, _ wakeup: Wakeup, _ answer: [UInt8]?) throws {
        let poller = try Poller()
        try poller.add(listener.descriptor, tag: 0)
        try poller.add(wakeup.descriptor, tag: 1)
        var open: [UInt64: StreamSocket] = [:]
        var lastTag: UInt64 = 1
        while true {
            for ready in try poller.wait(until: nil) {
                if ready.tag == 1 { return }
                if ready.tag == 0 {
                    while case .connection(let socket, _) = listener.accept() {
                        lastTag += 1
                        open[lastTag] = socket
                        try poller.add(socket.descriptor, tag: lastTag)
                    }
                } else if let socket = open.removeValue(forKey: ready.tag) {
                    var bytes: [UInt8] = []
                    if answer != nil { _ = socket.read(into: &bytes) }
                    if let answer, !answer.isEmpty { _ = socket.write(answer[...]) }
                    poller.remove(socket.descriptor)
                    socket.close()
                }
            }
        }
    }
}
