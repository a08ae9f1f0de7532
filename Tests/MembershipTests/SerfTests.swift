import Testing
import Transport

@testable import ACSMembership

/// The engine is "a", and "b" is another node. "s" is an agent.
@Suite("Serf's rules")
struct SerfTests {
    @Test("A cluster without agents sends no state, no coordinate and no intent")
    func unused() {
        var engine = MembershipEngine.joined(["b"])
        #expect(engine.localState(isJoin: false).userState == [])
        let effects = engine.receive(.ping(PingBody(sequence: 1, node: "a")), from: address(of: "b"), at: .zero)
        #expect(effects == [.send(.ack(AckBody(sequence: 1)), to: address(of: "b"))])
        #expect(engine.leave(at: .zero).intents == [])
    }

    @Test("The leave intent is later than the agent's clock, and comes 200 ms before the farewell")
    func leave() {
        var engine = MembershipEngine.withAgent(state(time: 500))
        let effects = engine.leave(at: .zero)
        #expect(effects.count == 1 && effects.intents.map(\.kind) == [.leave] && effects.intents[0].time > 500)
        #expect(engine.run(to: milliseconds(199)).isEmpty)
        #expect([false, true].map { engine.localState(isJoin: $0).nodes[0].state } == [.alive, .suspect])
        #expect(engine.run(to: milliseconds(200)).map(\.effect).events == [.leftCluster])
        #expect(engine.localState(isJoin: false).nodes[0].state == .left)
    }

    @Test("A leave intent about this node is refuted once, from gossip and from a list")
    func refutation() {
        var engine = MembershipEngine.withAgent()
        let intent = SerfMessage.intent(SerfIntent(kind: .leave, node: "a", time: 900))
        #expect(engine.hear(intent).intents.map { $0.kind == .join && $0.time > 900 } == [true])
        #expect(engine.hear(intent) == [])
        #expect(engine.ask(state(left: ["a": 2_000])).intents.map { $0.time > 2_001 } == [true])
    }

    @Test("An operator's intent ends the search for a failed node; the list of an agent does not")
    func forceLeave() {
        var engine = MembershipEngine.withAgent()
        _ = engine.receive(.dead(accusation("b", from: "s")), from: agent.address, at: .zero)
        _ = engine.ask(state(left: ["b": 900]))
        #expect(engine.status(of: "b") == .failed)
        #expect(engine.hear(.intent(SerfIntent(kind: .leave, node: "b", time: 901))).intents.count == 1)
        #expect(engine.status(of: "b") == .left && !engine.soughtAddresses.contains(address(of: "b")))
    }

    @Test(
        "A member that ends after its leave intent has left, unless it has refuted the intent")
    func intentThenFailure() {
        for isRefuted in [false, true] {
            var engine = MembershipEngine.withAgent()
            _ = engine.hear(.intent(SerfIntent(kind: .leave, node: "b", time: 5)))
            #expect(engine.status(of: "b") == .alive)
            if isRefuted { _ = engine.hear(.intent(SerfIntent(kind: .join, node: "b", time: 6))) }
            _ = engine.receive(.dead(accusation("b", from: "s")), from: agent.address, at: milliseconds(1))
            #expect(engine.status(of: "b") == (isRefuted ? .failed : .left))
        }
    }

    @Test("A list that has missed the return of an agent does not turn its crash into a farewell; a later list does")
    func outdatedList() {
        let returned = AliveBody(incarnation: 2, node: "t", address: address(of: "t"), meta: agent.meta)
        var engine = MembershipEngine(local: local("a"), joinedWith: [agent, returned], seed: 1)
        _ = engine.ask(state())
        _ = engine.hear(.intent(SerfIntent(kind: .join, node: "t", time: 70)))
        // The sender has the join intent, but not yet the alive message.
        _ = engine.ask(state(left: ["t": 70]))
        _ = engine.receive(.dead(accusation("t", incarnation: 2, from: "s")), from: agent.address, at: milliseconds(2))
        #expect(engine.status(of: "t") == .failed)
        _ = engine.ask(state(left: ["t": 71]))
        #expect(engine.status(of: "t") == .left)
    }

    @Test("The list of an agent that is leaving does not hide its leave intent, here or in this node's list")
    func leavingAgent() {
        var engine = MembershipEngine.withAgent()
        var listed = state()
        listed.statusTimes = ["s": 70]
        _ = engine.ask(listed)
        #expect(SerfCodec.decodeState(engine.localState(isJoin: false).userState)?.statusTimes["s"] == 69)
        #expect(engine.hear(.intent(SerfIntent(kind: .leave, node: "s", time: 70))).intents.count == 1)
    }

    @Test("A query is answered and passed on once; a stranger gets no answer")
    func queries() {
        var engine = MembershipEngine.withAgent()
        var query = SerfQuery(time: 1, id: 1, address: agent.address, sourceNode: "s", name: "load", wantsAck: true)
        let effects = engine.hear(.query(query))
        #expect(effects.sends.map(\.to) == [agent.address] && effects.broadcasts.count == 1)
        #expect(engine.hear(.query(query)) == [])
        (query.id, query.address) = (2, address(99))
        #expect(engine.hear(.query(query)).sends.isEmpty)
    }

    @Test("A request about keys from before this node's join is ignored")
    func recordedKeyRequest() {
        var engine = MembershipEngine.withAgent(state(time: 10))
        for time: UInt64 in [9, 10] {
            let query = SerfQuery(time: time, id: 1, address: agent.address, sourceNode: "s", name: "_serf_use-key")
            let asked = MembershipEvent.serf(.keysAsked(SerfKeyRequest(action: .use, query: query)))
            #expect(engine.hear(.query(query)).events.contains(asked) == (time == 10))
        }
    }

    @Test("A request about keys is passed on only with its answer, and never with a refusal")
    func keyRequestGossip() {
        var engine = MembershipEngine.withAgent()
        let query = SerfQuery(time: 1, id: 1, address: agent.address, sourceNode: "s", name: "_serf_install-key")
        let (request, now) = (SerfKeyRequest(action: .install, query: query), milliseconds(1))
        #expect(engine.hear(.query(query)).broadcasts == [])
        #expect(engine.handle(.refuse(request, objection: "clear"), at: now).broadcasts == [])
        #expect(engine.handle(.answer(request, keys: [], objection: nil), at: now).broadcasts.count == 1)
    }

    @Test("An old farewell, in an agent's list or in a recorded intent, does not end the search for a node")
    func oldFarewell() {
        var engine = MembershipEngine.joined(["b"])
        let missed = KnownMember(name: "c", nodeID: nodeID(of: "c"), address: address(of: "c"))
        _ = engine.join(seeds: [], knownMembers: [missed], at: .zero)
        _ = engine.ask(state(time: 9), listing: [alive("b"), alive("c")], as: .left)
        _ = engine.hear(.intent(SerfIntent(kind: .leave, node: "c", time: 8)))
        #expect(engine.status(of: "b") == .suspect && engine.missedMembers == [missed])
    }

    @Test("A cluster is not whole while an agent knows the name of a failed member that may be a node")
    func unmetNode() {
        var listed = state()
        listed.statusTimes = ["b": 1, "c": 1]
        var engine = MembershipEngine.withAgent(listed)
        #expect(!engine.isWhole(at: .zero))
        listed.leftMembers = ["c"]
        _ = engine.ask(listed)
        #expect(engine.isWhole(at: .zero))
    }

    @Test("Floods of intents and of events fill bounded tables, and the rest is not passed on")
    func floods() {
        var engine = MembershipEngine.withAgent()
        let intents = (0..<5_000).flatMap { engine.hear(.intent(SerfIntent(kind: .join, node: "x\($0)", time: 1))) }
        #expect(intents.count == 4_095)
        #expect(engine.hear(.intent(SerfIntent(kind: .join, node: "b", time: 1))).count == 1)
        var recent = RecentMessages()
        #expect((0..<100).count { recent.take($0, at: 1_000) } == 32)
        #expect([489, 490].map { recent.take(0, at: $0) } == [false, true])
    }

    @Test("The first entry in the list of an agent is not its sender")
    func anyOrder() {
        let tags = [1, 2].map { ClusterTag(name: "default", id: $0, stage: .founded) }
        var engine = MembershipEngine(local: local("a", cluster: tags[0]), seed: 1)
        _ = engine.ask(state(), listing: [alive("c", cluster: tags[1])])
        #expect(engine.members.map(\.name) == ["a", "s"])
    }

    @Test("An agent alone does not start an empty node; a listed node that is silent keeps the start unsure")
    func start() {
        for (listed, decision) in [([], StartDecision.first), ([alive("b")], .alone)] {
            var engine = MembershipEngine.alone()
            _ = engine.join(seeds: ["\(agent.address)"], hasData: false, at: .zero)
            #expect(!engine.ask(state(), listing: listed).events.contains(.startDecided(.joined)))
            let trace = engine.run(to: milliseconds(40_000), respond: answering(except: ["b"]))
            let decidedAt = trace.first { $0.effect == .emit(.startDecided(decision)) }?.at
            #expect(decidedAt == milliseconds(10_000))
        }
    }
}

private let agent = AliveBody(incarnation: 1, node: "s", address: address(of: "s"), meta: [0xff, 0x80])

private func state(time: UInt64 = 1, left: [String: UInt64] = [:]) -> SerfState {
    SerfState(memberTime: time, eventTime: time, queryTime: time, statusTimes: left, leftMembers: Array(left.keys))
}

extension MembershipEngine {
    fileprivate static func withAgent(_ state: SerfState = state()) -> Self {
        var engine = joined(["b"])
        _ = engine.ask(state)
        return engine
    }

    /// Merges the agent's answer to a push/pull.
    fileprivate mutating func ask(
        _ state: SerfState, listing others: [AliveBody] = [], as listed: PushPullNode.State = .alive
    ) -> [Effect] {
        let nodes = (others + [agent]).map { PushPullNode(member: $0, state: $0 == agent ? .alive : listed) }
        let list = PushPull(isJoin: true, nodes: nodes, userState: SerfCodec.encode(state))
        return merge(list, from: agent.address, weDialled: true, at: clock.time)
    }

    fileprivate mutating func hear(_ message: SerfMessage) -> [Effect] {
        receive(.user(SerfCodec.encode(message)), from: agent.address, at: milliseconds(1))
    }
}

extension Sequence<Effect> {
    fileprivate var intents: [SerfIntent] {
        broadcasts.compactMap {
            guard case .user(let bytes) = $0, case .intent(let intent)? = try? SerfCodec.decode(bytes) else {
                return nil
            }
            return intent
        }
    }
}
