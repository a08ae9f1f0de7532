import Testing
import Transport

@testable import ACSMembership

@Suite("The start of a large cluster")
struct JoinRushTests {
    private typealias Trace = [(at: EngineInstant, effect: Effect)]

    private func member(_ number: UInt64) -> AliveBody {
        alive("n\(number)", id: NodeID(1_000 + number), at: address(UInt32(1_000 + number)))
    }

    private func engine(memberCount: UInt64, seed: UInt64 = 1) -> MembershipEngine {
        MembershipEngine(local: local("a"), joinedWith: (0..<memberCount).map(member), seed: seed)
    }

    /// A member joins every half second, up to `end` in milliseconds. All members answer.
    private func grow(_ engine: inout MembershipEngine, until end: UInt64) -> Trace {
        var trace = Trace()
        for time in stride(from: 0, through: end, by: 500) {
            let now = milliseconds(time)
            trace += engine.run(to: now, respond: answering())
            _ = engine.streamPingCame(at: now)
            for effect in engine.receive(.alive(member(100 + time / 500)), from: member(0).address, at: now) {
                _ = answering()(effect, &engine, now)
            }
        }
        return trace
    }

    @Test("Push/pulls wait while members join, and follow the last join soon", arguments: 1...8 as ClosedRange<UInt64>)
    func pushPulls(seed: UInt64) {
        var engine = engine(memberCount: 40, seed: seed)
        #expect(grow(&engine, until: 17_000).map(\.effect).pushPulls.isEmpty)
        #expect(!engine.run(to: milliseconds(18_500), respond: answering()).map(\.effect).pushPulls.isEmpty)
        #expect(engine.run(to: milliseconds(22_000), respond: answering()).map(\.effect).pushPulls.count >= 2)
    }

    @Test("Only every eighth probe is made while members join, and each one from a second after the last join")
    func probes() {
        var engine = engine(memberCount: 40)
        _ = grow(&engine, until: 10_000)
        #expect(engine.stats.probes == 2)
        _ = engine.run(to: milliseconds(13_000), respond: answering())
        #expect(engine.stats.probes == 6)
    }

    @Test("While members join, a probe asks helpers after 0.8 s, and fails after 2 s")
    func patientProbe() throws {
        var engine = engine(memberCount: 40)
        let silent = Set((0..<200).map { member($0).node })
        var times: (probed: UInt64?, asked: UInt64?, failed: UInt64?)
        for time in stride(from: UInt64(0), to: 7_000, by: 10) {
            engine.rush.noteJoin(knownCount: 40, liveCount: 40, at: milliseconds(time))
            let effects = engine.run(to: milliseconds(time), respond: answering(except: silent)).map(\.effect)
            if engine.stats.probes > 0 { times.probed = times.probed ?? time }
            for case .streamPing in effects { times.asked = times.asked ?? time }
            if engine.stats.failedProbes > 0 { times.failed = times.failed ?? time }
        }
        let start = try #require(times.probed)
        #expect(times.asked == start + 800 && times.failed == start + 2_000)
    }

    @Test("While members join, a helper passes on an answer that comes after 0.7 s")
    func patientHelper() throws {
        var engine = engine(memberCount: 40)
        _ = grow(&engine, until: 0)
        let (asker, target) = (member(1), member(2))
        let request = IndirectPingBody(sequence: 77, target: target.address, node: target.node, source: asker.address)
        let ping = try #require(engine.receive(.indirectPing(request), from: asker.address, at: .zero).pings.first)
        _ = engine.run(to: milliseconds(700), respond: answering())
        let ack = MembershipMessage.ack(AckBody(sequence: ping.body.sequence))
        let effects = engine.receive(ack, from: target.address, at: milliseconds(700))
        #expect(effects == [.send(.ack(AckBody(sequence: 77)), to: asker.address)])
    }

    @Test("A small cluster probes while it grows, and so does a large one after its first minute")
    func bounds() {
        var (small, large) = (engine(memberCount: 10), engine(memberCount: 40))
        _ = grow(&small, until: 10_000)
        #expect(small.stats.probes >= 19)
        #expect(!grow(&large, until: 71_000).map(\.effect).pushPulls.isEmpty)
        #expect(large.stats.probes >= 15 + 19)
    }

    @Test("Invented members do not hold up probes")
    func hearsay() {
        var engine = engine(memberCount: 40)
        let invented = Set((100..<120).map { member($0).node })
        for step in UInt64(0)..<20 {
            _ = engine.receive(.alive(member(100 + step)), from: member(0).address, at: milliseconds(500 * step))
            _ = engine.run(to: milliseconds(500 * step + 500), respond: answering(except: invented))
        }
        #expect(engine.stats.probes >= 19)
    }

    @Test("A flood of invented members causes no rush when a small cluster grows")
    func flood() {
        var engine = engine(memberCount: 3)
        for number in UInt64(200)..<240 { _ = engine.receive(.alive(member(number)), from: address(99), at: .zero) }
        let list = PushPull(isJoin: false, nodes: [PushPullNode(member: member(3), state: .alive)])
        _ = engine.merge(list, from: member(3).address, weDialled: true, at: .zero)
        #expect(engine.clusterSize == 5 && engine.unconfirmedCount == 40)
        #expect(!engine.rush.isOn(at: .zero))
    }

    @Test("At most 256 pings wait longer")
    func patientPings() {
        var rush = JoinRush(at: .zero)
        rush.noteJoin(knownCount: 32, liveCount: 9, at: .zero)
        #expect(rush.patientPingLimit == 0)
        rush.noteJoin(knownCount: 33, liveCount: 9, at: .zero)
        #expect(rush.patientPingLimit == 256)
        #expect(rush.firstPingTimeout(.seconds(1), waitingCount: 255, at: .zero) == .seconds(4))
        #expect(rush.firstPingTimeout(.seconds(1), waitingCount: 256, at: .zero) == .seconds(1))
    }

    @Test("While members join, an answer after 1.9 s still confirms a member")
    func lateAnswer() throws {
        var engine = engine(memberCount: 40)
        _ = grow(&engine, until: 0)
        let late = member(900)
        let ping = try #require(engine.receive(.alive(late), from: member(0).address, at: .zero).pings.first)
        _ = engine.run(to: milliseconds(1_900), respond: answering(except: [late.node]))
        _ = engine.receive(.ack(AckBody(sequence: ping.body.sequence)), from: late.address, at: milliseconds(1_900))
        #expect(engine.member(named: late.node)?.isConfirmed == true)
    }
}
