@testable import ACSMembership
import Testing
import Transport

/// A new node has the address of a dead member of a founded cluster, whose members look for it there. The new node
/// belongs to another cluster with the same name.
@Suite("A new node at a reused address")
struct ReusedAddressTests {
    private static let old = ClusterTag(name: "one", id: 1, stage: .founded)
    private static let own = ClusterTag(name: "one", id: 2, stage: .founded)
    private static let begun = ClusterTag(name: "one", id: 3, stage: .begun)

    private func list(_ members: AliveBody...) -> PushPull {
        PushPull(isJoin: true, nodes: members.map { PushPullNode(member: $0, state: .alive) })
    }

    /// The engine of "a", which starts with one seed, "d".
    private func newNode() -> MembershipEngine {
        var engine = MembershipEngine(local: local("a", cluster: Self.begun), seed: 1)
        _ = engine.join(seeds: ["10.0.0.4:7946"], hasData: false, at: .zero)
        return engine
    }

    /// The members that "a" knows after the member "x" of the old cluster has dialled it, told it of "y", and probed
    /// it. Also the addresses that "a" then dials.
    private func names(_ engine: inout MembershipEngine, at now: EngineInstant) -> [String] {
        _ = engine.run(to: now, respond: answering())
        var effects: [Effect] = []
        let dialler = list(alive("x", cluster: Self.old))
        let isTurnedAway = engine.turnsAway(dialler, from: address(of: "x"), at: now)
        if !isTurnedAway {
            effects += engine.merge(dialler, from: address(of: "x").with(port: 50_000), weDialled: false, at: now)
        }
        effects += engine.receive(.alive(alive("y", cluster: Self.old)), from: address(of: "x"), at: now)
        effects += engine.receive(.ping(PingBody(sequence: 1, node: "a")), from: address(of: "x"), at: now)
        for ping in effects.pings {
            _ = engine.receive(.ack(AckBody(sequence: ping.body.sequence)), from: ping.to, at: now)
        }
        return engine.members.map(\.name) + effects.pushPulls.map { "dialled \($0)" }
    }

    @Test("A new node ignores nodes to which its seeds do not lead, while its seeds may still answer")
    func early() {
        var engine = newNode()
        #expect(names(&engine, at: milliseconds(10)) == ["a"])
        #expect(names(&engine, at: milliseconds(900)) == ["a"])
        #expect(names(&engine, at: milliseconds(1_100)).starts(with: ["a", "x", "y"]))
    }

    @Test("A new node follows a member at once if that is its seed")
    func seed() {
        var engine = newNode()
        let dialler = list(alive("d", cluster: Self.old))
        let isTurnedAway = engine.turnsAway(dialler, from: address(of: "d"), at: milliseconds(10))
        #expect(!isTurnedAway)
        _ = engine.merge(dialler, from: address(of: "d").with(port: 50_000), weDialled: false, at: milliseconds(10))
        #expect(engine.member(named: "d") != nil)
    }

    @Test(
        "A new node dials its callers once its seeds have answered or had their time, and is not whole before",
        arguments: [500, 1_500])
    func callsBack(answersAt: UInt64) {
        var engine = newNode()
        let isTurnedAway = engine.turnsAway(
            list(alive("x", cluster: Self.old)), from: address(of: "x"), at: milliseconds(10))
        #expect(isTurnedAway)
        var dials: [EngineInstant] = []
        func respond(_ effect: Effect, _ engine: inout MembershipEngine, _ now: EngineInstant) -> [Effect] {
            guard effect == .pushPull(with: address(of: "x"), isJoin: true) else {
                return answering()(effect, &engine, now)
            }
            dials.append(now)
            return engine.merge(list(alive("x", cluster: Self.old)), from: address(of: "x"), weDialled: true, at: now)
        }
        _ = engine.run(to: milliseconds(answersAt), respond: respond)
        #expect(engine.isWhole(at: milliseconds(answersAt)) == false)
        let answer = list(alive("d", cluster: Self.begun))
        _ = engine.merge(answer, from: address(of: "d"), weDialled: true, at: milliseconds(answersAt))
        _ = engine.run(to: milliseconds(answersAt + 100), respond: respond)
        #expect(dials == [milliseconds(min(answersAt, 1_000))])
        #expect(engine.member(named: "x") != nil && engine.isWhole(at: milliseconds(answersAt + 100)))
    }

    @Test("A node belongs to the cluster of its members, as long as it has any")
    func joined() {
        var engine = newNode()
        _ = engine.turnsAway(list(alive("x", cluster: Self.old)), from: address(of: "x"), at: milliseconds(5))
        let answer = list(alive("d", cluster: Self.own), alive("e", cluster: Self.own))
        _ = engine.merge(answer, from: address(of: "d"), weDialled: true, at: milliseconds(10))
        #expect(names(&engine, at: milliseconds(5_000)) == ["a", "d", "e"])
        _ = engine.merge(
            list(alive("x", cluster: Self.old)), from: address(of: "x"), weDialled: true, at: milliseconds(5_000))
        #expect(engine.members.map(\.name) == ["a", "d", "e"])
        for name in ["d", "e"] {
            _ = engine.receive(.dead(accusation(name, from: name)), from: address(of: name), at: milliseconds(5_000))
        }
        #expect(names(&engine, at: milliseconds(5_100)).contains("x"))
    }
}
