import ACSMembership
import Testing

@testable import AutoClusterSync

@Suite("The session")
struct RPCSessionTests {
    private enum Seen: Equatable {
        case sent([UInt8])
        case served, closed
    }

    @Test("Only the key admits a client, also if the bytes arrive one by one")
    func admission() {
        let bytes = [handshake, request("members"), request("auth", ["AuthKey": .text("key")]), request("leave")]
            .joined()
        let expected: [Seen] = [.sent(answer()), .sent(answer("Authentication required")), .sent(answer()), .served]
        #expect(run(bytes.map { [$0] }, key: "key") == expected)
    }

    @Test("A connection has one guess", arguments: ["", "ke", "kez", "keykey"])
    func wrongKey(guess: String) {
        let guesses = [guess, "key"].map { request("auth", ["AuthKey": .text($0)]) }
        let expected: [Seen] = [.sent(answer()), .sent(answer("Invalid authentication token")), .closed]
        #expect(run([handshake] + guesses, key: "key") == expected)
    }

    @Test("A missing handshake, an unknown command and HTTP close the connection")
    func closing() {
        for bytes in [request("leave"), request("dance"), Array("POST / HTTP/1.1".utf8)] {
            #expect(run([bytes, handshake]) == [.closed])
        }
    }

    @Test("An unsupported command gets the body that the client waits for")
    func unsupported() {
        let refusal = answer("Unsupported command: an auto-cluster-sync node does not serve join") + [0x80]
        #expect(
            run([handshake, request("join", [:]), request("stats")]) == [.sent(answer()), .sent(refusal), .served])
    }

    @Test("The size of a request is limited", arguments: [0, 1])
    func size(excess: Int) {
        let make = { request("force-leave", ["Node": .text(String(repeating: "a", count: $0))]) }
        let room = RPCSession.maxRequestBytes - make(100).count + 100
        let expected: Seen = excess == 0 ? .served : .closed
        #expect(run([handshake, make(room + excess)]).last == expected)
    }

    private func run(_ pieces: [[UInt8]], key: String? = nil) -> [Seen] {
        var session = RPCSession(key: key.map { Array($0.utf8) })
        var seen: [Seen] = []
        for piece in pieces {
            session.receive(piece)
            while let effect = session.next() {
                switch effect {
                case .send(let bytes): seen.append(.sent(bytes))
                case .serve: seen.append(.served)
                case .close: seen.append(.closed)
                }
            }
        }
        return seen
    }
}
