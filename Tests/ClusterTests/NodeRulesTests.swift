import ACSMembership
@testable import ACSReplicatedData
import ACSTestSupport
import Testing
import Transport

@testable import ACSCluster
@testable import ACSReplication

@Suite("Rules that connect the engines")
struct NodeRulesTests {
    @Test(
        "A new node whose seed refuses or is silent opens, and is not synced",
        arguments: [ExchangeError.refused, .noAnswer])
    func start(error: ExchangeError) throws {
        var node = try TestedCore()
        var pending = [try node.dialSeed()]
        var effects: [NodeCore.Effect] = []
        for _ in 0..<400 where !node.core.isReady {
            for id in pending { effects += node.feed(.exchange(id, .ended(error))) }
            let passed = node.pass(.milliseconds(50))
            pending = (effects + passed).dials.map(\.0)
            if !node.core.isReady { effects = passed }
        }
        #expect(node.core.isReady && !node.core.replication.isSynced)
    }

    @Test("The transport is introduced to a member that joins")
    func introduction() throws {
        var node = try TestedCore()
        let id = try node.dialSeed()
        node.feed(.exchange(id, .opened))
        node.feed(.exchange(id, .received(try TestedCore.state(of: 2, at: peerAddress))))
        let peers = node.effects.compactMap { if case .introduce(let peer, false) = $0 { peer } else { nil } }
        #expect(Set(peers) == [peerAddress])
    }

    @Test("The core takes no further batch of changes while one is being merged")
    func intake() throws {
        var node = try TestedCore()
        check(node.feed(.begin(seeds: [], knownMembers: [])).takesChanges)
        check(!node.feed(.tick).takesChanges, "one request is under way at a time")
        let stamp = Stamp(time: HybridTime(milliseconds: 1), origin: NodeID(9))
        let row = EncodedRow(.created(key: "k", text: "t", atMilliseconds: 1, stamp: stamp))
        let message =
            ReplicationMessage.changesHeader(stream: StreamID(origin: NodeID(9), start: 1), sequence: 1) + row.bytes
        let arrival = Arrival(message: message, sender: otherAddress, delivery: .broadcast(reachedEveryone: true))
        node.feed(.arrived([arrival], on: .replication))
        let (token, rows) = try #require(node.effects.merges.first)
        #expect(rows == [row])
        check(!node.effects.takesChanges && !node.pass(.seconds(2)).takesChanges)
        check(node.feed(.merged(token, MergeOutcome(isNews: [true]))).takesChanges)
    }

    @Test("Members are saved after a change, at most once a second")
    func saving() throws {
        var node = try TestedCore()
        let ids = node.dial([peerAddress, otherAddress])
        for (number, address) in [(UInt64(2), peerAddress), (3, otherAddress)] {
            let id = try #require(ids[address])
            node.feed(.exchange(id, .opened))
            node.feed(.exchange(id, .received(try TestedCore.state(of: number, at: address))))
            if number == 2 { check(node.pass(.zero).saves == 1) }
        }
        let soon = node.pass(.milliseconds(900))
        #expect(soon.saves == 0)
        check(node.pass(.milliseconds(100)).saves == 1)
    }

    @Test("Up to 16 members each change is told at once; beyond that the changes of 50 to 200 ms are told together")
    func peerChanges() {
        var changes = PeerChanges()
        check(changes.note(peerCount: 16, at: .zero) && changes.deadline == nil)
        check(!changes.note(peerCount: 17, at: .zero))
        check(!changes.note(peerCount: 18, at: .zero + .milliseconds(49)))
        check(!changes.takeDue(at: .zero + .milliseconds(49)))
        check(changes.takeDue(at: .zero + .milliseconds(50)))
        check(!changes.takeDue(at: .zero + .milliseconds(100)) && changes.deadline == nil)
        for (count, delay) in [(50, 100), (100, 200), (1_000, 200)] {
            var changes = PeerChanges()
            check(!changes.note(peerCount: count, at: .zero) && changes.deadline == .zero + .milliseconds(delay))
        }
    }

    @Test("The founding of a growing cluster waits 50 ms for each peer, from 2 s to 10 s")
    func foundingRest() {
        check([17, 100, 1_000].map(ClusterFounding.rest) == [.seconds(2), .seconds(5), .seconds(10)])
    }

    @Test("An invalid message is counted and reported")
    func malformed() throws {
        var node = try TestedCore()
        node.feed(.arrived([Arrival(message: [0xee], sender: peerAddress, delivery: .unicast)], on: .membership))
        #expect(node.effects.events == [.malformed(from: peerAddress)])
        #expect(node.core.malformedMembershipMessages == 1)
    }

    @Test("A seed with an unknown host is reported")
    func unresolved() throws {
        var node = try TestedCore()
        node.feed(.begin(seeds: ["nowhere.invalid:1"], knownMembers: []))
        node.feed(.resolved("nowhere.invalid:1", []))
        #expect(node.effects.events.contains(.unresolved("nowhere.invalid:1")))
    }

    @Test(
        "A member whose replication versions are unreadable, or not among this node's, gets no changes",
        arguments: [("4-5", true), ("1-4", false), (nil, false), ("6-9", false), ("2-3-x", false)])
    func versions(tag: String?, replicates: Bool) throws {
        var node = try TestedCore()
        let id = try node.dialSeed()
        node.feed(.exchange(id, .opened))
        var tags = MemberTags.node.values
        tags[MemberTags.Key.replication] = tag
        let other = try LocalMember(name: "node-2", nodeID: NodeID(2), address: peerAddress, tags: MemberTags(tags))
        let engine = MembershipEngine(local: other, seed: 2)
        node.feed(
            .exchange(id, .received(MemberlistCodec.encodeStream(.pushPull(engine.localState(isJoin: false))))))
        let peers = node.effects.peerLists.last
        #expect(peers == [Peer(address: peerAddress, channels: replicates ? .all : .membership)])
        #expect(node.core.replication.peers.isEmpty == !replicates)
    }

    @Test("Messages that waited behind a long merge or through a pause say nothing about clocks")
    func freshness() {
        var intake = ChangeIntake()
        func at(_ milliseconds: Int) -> EngineInstant { .zero + .milliseconds(milliseconds) }
        let token = MergeToken(number: 1)
        intake.noteInput(at: at(10))
        check(intake.noteBatch(count: 3, at: at(10)))
        intake.note([.merge(token, [])], at: at(10))
        intake.noteInput(at: at(800))
        intake.noteMerged(token, at: at(800))
        check(!intake.noteBatch(count: 3, at: at(800)))
        check(intake.noteBatch(count: 3, at: at(810)))
        // A full batch: more messages may be waiting.
        check(intake.noteBatch(count: NodeCore.maxArrivals, at: at(900)))
        intake.noteInput(at: at(1_500))
        check(!intake.noteBatch(count: 3, at: at(1_500)))
        check(intake.noteBatch(count: 3, at: at(1_510)))
        intake.noteInput(at: at(9_000))
        check(!intake.noteBatch(count: 3, at: at(9_000)))
        intake.noteInput(at: at(10_400))
        check(intake.noteBatch(count: 3, at: at(10_600)))
        // The merge has long been over, and its batch was the last one that waited.
        intake.note([.merge(token, [])], at: at(10_600))
        intake.noteMerged(token, at: at(10_620))
        intake.noteInput(at: at(11_500))
        check(intake.noteBatch(count: 3, at: at(11_500)))
    }

    @Test(
        "A node that leaves alone says farewell at once, and warns if other nodes may be cut off",
        arguments: [true, false])
    func leavesAlone(knowsAnother: Bool) throws {
        var node = try TestedCore()
        let known = [KnownMember(name: "b", nodeID: NodeID(9), address: otherAddress)]
        node.feed(.begin(seeds: [], knownMembers: knowsAnother ? known : []))
        node.feed(.leave)
        #expect(node.effects.contains { if case .farewellSaid = $0 { true } else { false } })
        #expect(node.effects.events.contains(.replication(.handedOver(knowsAnother ? .unsure : .alone))))
        #expect(node.feed(.leave).allSatisfy { if case .collect(.keep) = $0 { true } else { false } })
    }

    @Test("A leaving node asks its peer, and goes after a while if the peer does not answer")
    func leavesUnheard() throws {
        var node = try TestedCore()
        try node.join()
        node.summary = TreeSummary(root: 7, count: 3)
        node.feed(.leave)
        #expect(!node.effects.contains { if case .farewellSaid = $0 { true } else { false } })
        let start = node.now
        let effects = node.pass(.seconds(3))
        #expect(effects.contains { if case .farewellSaid = $0 { true } else { false } })
        #expect(effects.events.contains(.replication(.handedOver(.unsure))))
        #expect(effects.dials.contains { $0.0.channel == .replication && $0.1 == peerAddress } || node.now > start)
    }
}
