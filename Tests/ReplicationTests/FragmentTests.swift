@testable import ACSReplicatedData
@testable import ACSReplication
import ACSTestSupport
import Testing
import Transport

@Suite("Fragments")
struct FragmentTests {
    private func broadcasts(of text: String, by engine: inout TestedEngine) -> [[UInt8]] {
        engine.committed([row("k", text: text)], at: .zero).compactMap {
            if case .broadcast(let message, _) = $0 { message } else { nil }
        }
    }

    private func broadcasts(of text: String) -> [[UInt8]] {
        var engine = readyEngine()
        return broadcasts(of: text, by: &engine)
    }

    private func merged(_ messages: [[UInt8]], by engine: inout TestedEngine) -> [EncodedRow] {
        engine.receive(messages.map { Arrival(message: $0, sender: address(1), delivery: .unicast) }, at: .zero)
            .flatMap { effect -> [EncodedRow] in if case .merge(_, let rows) = effect { rows } else { [] } }
    }

    @Test(
        "a change arrives once, from fragments in any order and with duplicates",
        arguments: 1...40 as ClosedRange<UInt64>)
    func anyOrder(seed: UInt64) {
        var generator = SeededGenerator(seed: seed)
        let text = String(repeating: "x", count: .random(in: 1_200...32_000, using: &generator))
        let messages = broadcasts(of: text)
        #expect(messages.count > 1 && messages.allSatisfy { $0.count <= 1_200 })
        var receiver = readyEngine(node: 2, peers: [1])
        let rows = merged((messages + messages).shuffled(using: &generator), by: &receiver)
        #expect(rows == [row("k", text: text)].encoded && receiver.level("incomplete messages") == 0)
    }

    @Test("fragments of two changes with one number do not mix, and a changed one spoils its message")
    func copies() {
        let (first, second) = (String(repeating: "a", count: 2_000), String(repeating: "b", count: 2_000))
        let (ones, others) = (broadcasts(of: first), broadcasts(of: second))
        var receiver = readyEngine(node: 2, peers: [1])
        #expect(merged([ones[0], others[1]], by: &receiver) == [])
        var changed = ones[1]
        changed[100] ^= 1
        #expect(merged([changed], by: &receiver) == [])
        #expect(merged([others[0]], by: &receiver) == [row("k", text: second)].encoded)
    }

    @Test("a pull brings a lost fragment")
    func pull() {
        var (origin, receiver) = (readyEngine(), readyEngine(node: 2, peers: [1]))
        let messages = broadcasts(of: String(repeating: "x", count: 4_000), by: &origin)
        #expect(merged(Array(messages.dropFirst()), by: &receiver) == [])
        let pull = ReplicationMessage.encode(.init(stream: origin.ownHead.stream, ranges: [1...1]))
        let answer = origin.receive([Arrival(message: pull, sender: address(2), delivery: .unicast)], at: .zero)
        #expect(answer == messages.map { .send($0, to: address(2)) })
        #expect(merged([messages[0]], by: &receiver).count == 1)
    }

    @Test("in a large cluster the change needs an exchange")
    func exchange() {
        var engine = readyEngine(peers: Array(2...32))
        #expect(broadcasts(of: String(repeating: "x", count: 4_000), by: &engine) == [])
        #expect(engine.stats.pushedMessages == 1)
    }

    @Test("incomplete messages are bounded")
    func bound() {
        var (origin, receiver) = (readyEngine(), readyEngine(node: 2, peers: [1]))
        for _ in 0..<200 {
            _ = merged([broadcasts(of: String(repeating: "x", count: 2_000), by: &origin)[0]], by: &receiver)
        }
        #expect(receiver.level("incomplete messages") == Reassembly.limit)
    }
}
