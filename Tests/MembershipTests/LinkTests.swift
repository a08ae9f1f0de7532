import Testing
import Transport

@testable import ACSMembership

@Suite("Link states")
struct LinkTests {
    private static func engine(otherCount: UInt32, seed: UInt64) -> MembershipEngine {
        let further: [AliveBody] = (2..<otherCount).map { (number: UInt32) in
            alive("m\(number)", id: NodeID(UInt64(1_000 + number)), at: address(100 + number))
        }
        return MembershipEngine(local: local("a"), joinedWith: [alive("b"), alive("c")] + further, seed: seed)
    }

    /// Runs until `second`, while datagrams to "b" are lost. The helper "c" answers before the stream does.
    private static func block(_ engine: inout MembershipEngine, until second: UInt64, hasStream: Bool) {
        _ = engine.run(to: milliseconds(second * 1_000)) { effect, engine, now in
            guard case .streamPing(let ping, _) = effect else { return answering(except: ["b"])(effect, &engine, now) }
            let effects: [Effect] = engine.receive(
                .ack(AckBody(sequence: ping.sequence)), from: address(of: "c"), at: now)
            return hasStream ? effects + engine.streamPingAnswered(sequence: ping.sequence, at: now) : effects
        }
    }

    @Test("Among 30 members, one probe and missing heartbeats show a fault", arguments: [false, true])
    func seldomProbed(hasStream: Bool) {
        for seed: UInt64 in 1...10 {
            var engine: MembershipEngine = Self.engine(otherCount: 29, seed: seed)
            Self.block(&engine, until: 20, hasStream: hasStream)
            let whileHeard: [MembershipEvent] = engine.reviewLinks(replicas: [], silent: [])
            #expect(whileHeard.isEmpty)
            let link = MemberLink(name: "b", state: hasStream ? .onlyTCP : .throughOthers, address: address(of: "b"))
            let whileSilent: [MembershipEvent] = engine.reviewLinks(replicas: [], silent: [nodeID(of: "b")])
            #expect(whileSilent == [.linkChanged(link, advice: link.advice(for: engine.local))])
            _ = engine.reviewLinks(replicas: [], silent: [])
            #expect(engine.linkFaults.isEmpty)
        }
    }

    @Test("A short loss is no fault, a lasting one hides the round trip, and a direct ack ends it")
    func lasting() {
        var engine: MembershipEngine = Self.engine(otherCount: 2, seed: 1)
        _ = engine.run(to: milliseconds(5_000), respond: answering())
        Self.block(&engine, until: 12, hasStream: true)
        _ = engine.reviewLinks(replicas: [], silent: [])
        #expect(engine.linkFaults.isEmpty && engine.roundTrips["b"] != nil)
        Self.block(&engine, until: 16, hasStream: true)
        _ = engine.reviewLinks(replicas: [], silent: [])
        #expect(engine.links.map(\.state) == [.onlyTCP, .direct])
        #expect(engine.roundTrips["b"] == nil)
        // The last blocked probe may still be under way.
        _ = engine.run(to: milliseconds(19_000)) { effect, engine, now in
            guard case .streamPing(let ping, _) = effect else { return answering()(effect, &engine, now) }
            return engine.streamPingAnswered(sequence: ping.sequence, at: now)
        }
        _ = engine.reviewLinks(replicas: [], silent: [])
        #expect(engine.links.map(\.state) == [.direct, .direct])
    }

    @Test("The watch keeps a bounded number of addresses")
    func bound() {
        var watch = LinkWatch()
        for number in 0...UInt32(LinkWatch.limit) {
            watch.noteDetour(to: address(number), sequence: number, at: .zero)
            watch.noteUnheard(address(number), publisher: address(number))
            watch.noteDial(to: address(number), .otherTransport, at: .zero)
            watch.noteForgotten("\(number)", at: address(number))
        }
        #expect(watch.count == LinkWatch.limit)
    }
}
