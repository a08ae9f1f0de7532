@testable import ACSMembership
import Testing
import Transport

@Suite("Members of other clusters")
struct ClusterTagTests {
    private static let own = ClusterTag(name: "one", id: 1, stage: .founded)

    private func engine(_ cluster: ClusterTag = own) -> MembershipEngine {
        MembershipEngine(
            local: local("a", cluster: cluster), joinedWith: [alive("b", cluster: cluster)], seed: 1)
    }

    private func list(_ members: AliveBody...) -> PushPull {
        PushPull(isJoin: true, nodes: members.map { PushPullNode(member: $0, state: .alive) })
    }

    @Test("A cluster tag is read as it was written, and invalid text is refused")
    func text() {
        for tag in [Self.own, ClusterTag(name: "a-b_c.9", id: .max, stage: .begun)] {
            #expect(ClusterTag(tag.text) == tag)
        }
        #expect(Self.own.text == "0000000000000001+one")
        for text in ["", "0000000000000001+", "0000000000000001 one", "000000000000001+one", "0000000000000001+a b"] {
            #expect(ClusterTag(text) == nil, "\(text)")
        }
        #expect(!ClusterTag.isUsable(name: String(repeating: "x", count: 65)))
    }

    @Test(
        "A cluster with another name, or with another id once both are founded, is refused, and both sides report it",
        arguments: [
            (ClusterTag(name: "two", id: 1, stage: .begun), true),
            (ClusterTag(name: "one", id: 2, stage: .founded), true),
            (ClusterTag(name: "one", id: 2, stage: .begun), false),
            (ClusterTag(name: "one", id: 1, stage: .founded), false),
        ])
    func pushPulls(other: ClusterTag, isForeign: Bool) {
        for weDialled in [true, false] {
            var engine = engine()
            let sender = alive("x", cluster: other)
            let peer = weDialled ? address(of: "x") : address(of: "x").with(port: 50_000)
            let effects = engine.merge(list(sender, alive("y")), from: peer, weDialled: weDialled, at: .zero)
            let event = MembershipEvent.otherCluster(other, own: Self.own, at: address(of: "x"))
            #expect(effects.events.contains(event) == isForeign)
            #expect((engine.member(named: "x") == nil) == isForeign)
            #expect((engine.member(named: "y") == nil) == isForeign)
        }
    }

    @Test("Gossip about nodes of another cluster is ignored, even if they have the name or the address of a member")
    func gossip() {
        var engine = engine()
        let other = ClusterTag(name: "two", id: 2, stage: .founded)
        for claim in [
            alive("x", cluster: other), alive("b", incarnation: 9, id: NodeID(99), cluster: other),
            alive("a", incarnation: 9, id: NodeID(99), at: address(40), cluster: other),
        ] {
            #expect(engine.receive(.alive(claim), from: address(of: "b"), at: .zero).isEmpty, "\(claim.node)")
        }
        #expect(engine.members.map(\.name) == ["a", "b"])
        #expect(engine.member(named: "b")?.nodeID == nodeID(of: "b"))
    }

    @Test("A member has failed if its address now belongs to another cluster")
    func takenAddress() {
        var engine = engine()
        let other = alive("b", id: NodeID(99), cluster: ClusterTag(name: "one", id: 2, stage: .founded))
        _ = engine.merge(list(other), from: address(of: "b"), weDialled: true, at: .zero)
        #expect(engine.status(of: "b") == .failed)
    }

    @Test("A stranger that claims a member's address does that member no harm")
    func claimedAddress() {
        var engine = engine()
        let other = alive(
            "x", id: NodeID(99), at: address(of: "b"), cluster: ClusterTag(name: "two", id: 2, stage: .founded))
        let effects = engine.merge(list(other), from: address(40).with(port: 50_000), weDialled: false, at: .zero)
        #expect(engine.status(of: "b") == .alive && effects.broadcasts.isEmpty)
    }

    @Test("A change of a node's cluster is broadcast once")
    func changes() throws {
        var engine = engine(ClusterTag(name: "one", id: 1, stage: .begun))
        let effects = engine.setCluster(Self.own, at: .zero)
        guard case .alive(let body)? = effects.broadcasts.first else { throw Missing() }
        #expect(body.incarnation == 2 && MemberTags(meta: body.meta)?.cluster == Self.own)
        #expect(engine.setCluster(Self.own, at: .zero).isEmpty)
    }

    private struct Missing: Error {}

    // MARK: - Names and identities that are taken

    /// A starting node with one seed, and its effects after the seed's answer.
    private func start(_ answer: PushPull) -> (MembershipEngine, [Effect]) {
        var engine = MembershipEngine.alone("a")
        #expect(engine.join(seeds: ["10.0.0.2:7946"], at: .zero).pushPulls == [address(of: "b")])
        let effects = engine.merge(answer, from: address(of: "b"), weDialled: true, at: milliseconds(1))
        return (engine, effects)
    }

    @Test("While another living node has its name, a node does not start and answers no pings")
    func takenName() {
        let holder = alive("a", id: NodeID(99), at: address(40))
        var isGone = false
        var (engine, _) = start(list(alive("b"), holder))
        #expect(engine.isHeldBack)
        #expect(engine.answer(toStreamPing: PingBody(sequence: 1, node: "a")) == nil)
        func respond(_ effect: Effect, _ engine: inout MembershipEngine, _ now: EngineInstant) -> [Effect] {
            guard case .pushPull(let peer, _) = effect else { return answering()(effect, &engine, now) }
            var nodes = [PushPullNode(member: alive("b"), state: .alive)]
            nodes.append(PushPullNode(member: holder, state: isGone ? .dead : .alive))
            return engine.merge(PushPull(isJoin: true, nodes: nodes), from: peer, weDialled: true, at: now)
        }
        func decisions(until end: UInt64) -> [StartDecision] {
            engine.run(to: milliseconds(end), respond: respond).map(\.effect).events.compactMap {
                if case .startDecided(let decision) = $0 { decision } else { nil }
            }
        }
        #expect(decisions(until: 60_000).isEmpty)
        isGone = true
        #expect(decisions(until: 63_000) == [.joined])
        #expect(!engine.isHeldBack)
    }

    @Test("Gossip that overtakes the first list does not start a copy", arguments: [true, false])
    func gossipFirst(isCopy: Bool) throws {
        var engine = MembershipEngine.alone("a")
        let seed = address(of: "b")
        var effects = engine.join(seeds: ["\(seed)"], at: .zero)
        effects += engine.receive(.alive(alive("c")), from: address(of: "c"), at: .zero)
        let ping = try #require(effects.pings.first)
        effects += engine.receive(.ack(AckBody(sequence: ping.body.sequence)), from: ping.to, at: milliseconds(1))
        #expect(engine.member(named: "c")?.isConfirmed == true)
        let sender = PushPullNode(member: alive("b", id: nodeID(of: isCopy ? "a" : "b")), state: .alive)
        effects += engine.merge(
            PushPull(isJoin: true, nodes: [sender]), from: seed, weDialled: true, at: milliseconds(2))
        #expect(effects.events.contains(.startDecided(.joined)) != isCopy)
        #expect(engine.isHeldBack == isCopy)
    }

    @Test("A node that is listed at another address starts if it has only moved, but not beside a copy")
    func copies() {
        for isCopy in [true, false] {
            let elsewhere = alive("a2", id: nodeID(of: "a"), at: address(40))
            var (engine, effects) = start(list(alive("b"), elsewhere))
            #expect(effects.pushPulls == [address(40)] && engine.isHeldBack)
            var events: [MembershipEvent] = []
            if isCopy {
                events += engine.merge(list(elsewhere), from: address(40), weDialled: true, at: milliseconds(2)).events
                #expect(events.contains(.copyFound(name: "a2", at: address(40))))
            } else {
                _ = engine.pushPullFailed(with: address(40), .refused, at: milliseconds(2))
            }
            func respond(_ effect: Effect, _ engine: inout MembershipEngine, _ now: EngineInstant) -> [Effect] {
                guard case .pushPull(let peer, _) = effect else { return answering()(effect, &engine, now) }
                let answer = peer == address(40) ? list(elsewhere) : list(alive("b"), elsewhere)
                return engine.merge(answer, from: peer, weDialled: true, at: now)
            }
            events += engine.run(to: milliseconds(30_000), respond: respond).map(\.effect).events
            #expect(events.contains(.startDecided(.joined)) != isCopy)
        }
    }
}
