@testable import ACSReplicatedData
@testable import ACSReplication
import ACSTestSupport
import Testing
import Transport

@Suite("Tokens and waits")
struct SyncTokenTests {
    private let cluster = ClusterIdentity(madeAt: 0, key0: 1, key1: 2)

    private func token(nodes: ClosedRange<UInt64>, head: UInt64 = 1) -> SyncToken {
        var token = SyncToken()
        for node in nodes {
            token.add(.init(stream: StreamID(origin: NodeID(node), start: 1), head: head), at: milliseconds(5))
        }
        return token
    }

    private func engine(node: UInt64, peers: [UInt64]) -> TestedEngine {
        var engine = TestedEngine(nodeID: NodeID(node))
        _ = engine.open(isSynced: true, at: .zero)
        _ = engine.setPeers(peers.map { ReplicationPeer(nodeID: NodeID($0), address: address(1)) }, at: .zero)
        return engine
    }

    private func ends(_ effects: [ReplicationEngine.Effect]) -> [Wait.End] {
        effects.compactMap { if case .waitEnded(_, let end) = $0 { end } else { nil } }
    }

    @Test("a token has at most 512 characters, however many nodes took its writes")
    func size() throws {
        for count in 1...40 as ClosedRange<UInt64> {
            let bytes = token(nodes: 1...count).encoded(for: cluster)
            #expect((bytes.count + 2) / 3 * 4 <= 512)
            #expect(try SyncToken(bytes, of: cluster) == token(nodes: 1...count))
        }
    }

    @Test("no changed, cut or foreign token is read")
    func forged() {
        let bytes = token(nodes: 1...2).encoded(for: cluster)
        for bit in 0..<(bytes.count * 8) {
            var changed = bytes
            changed[bit / 8] ^= 1 << (bit % 8)
            #expect(throws: SyncToken.Failure.self) { try SyncToken(changed, of: cluster) }
        }
        for count in bytes.indices {
            #expect(throws: SyncToken.Failure.invalid) { try SyncToken(Array(bytes.prefix(count)), of: cluster) }
        }
        #expect(throws: SyncToken.Failure.otherCluster) { try SyncToken(bytes, of: cluster.branched(1)) }
    }

    @Test("a request beyond the limit is refused at once, and the others end after 2 s")
    func bound() {
        var node = engine(node: 1, peers: [2]).engine
        let wait = Wait.token(token(nodes: 2...2))
        for id in 0..<Wait.maxCount { #expect(node.begin(wait, id: UInt64(id), at: .zero) == []) }
        #expect(ends(node.begin(wait, id: .max, at: .zero)) == [Wait.End(.crowded)])
        #expect(ends(node.advanceWaits(at: milliseconds(1_999))) == [])
        #expect(ends(node.advanceWaits(at: milliseconds(2_000))).count { $0.cause == .timedOut } == Wait.maxCount)
        #expect(!node.hasWaits)
    }

    @Test("a write that comes together with its question is confirmed only when it is stored", arguments: [0, 1])
    func confirmation(passedOverCount: Int) {
        var (origin, receiver) = (engine(node: 1, peers: [2]), engine(node: 2, peers: [1]))
        var messages: [[UInt8]] = []
        for case .broadcast(let message, _) in origin.committed([row("a")], at: .zero) { messages.append(message) }
        messages.append(
            ReplicationMessage.encode(.init(sender: origin.ownHead.stream, heads: [origin.ownHead]), as: .question))
        let effects = receiver.receive(
            messages.map { Arrival(message: $0, sender: address(1), delivery: .unicast) }, at: .zero)
        #expect(effects.count == 1 && receiver.engine.advanceWaits(at: .zero) == [])
        for case .merge(let merge, _) in effects {
            _ = receiver.merged(merge, MergeOutcome(isNews: [true], passedOverCount: passedOverCount), at: .zero)
        }
        let answer = ReplicationMessage.encode(
            .init(sender: receiver.engine.ownHead.stream, heads: [origin.ownHead]), as: .answer)
        #expect(receiver.engine.advanceWaits(at: .zero) == (passedOverCount > 0 ? [] : [.send(answer, to: address(1))]))
    }

    @Test("one question serves many writes, and each is confirmed only when it is stored")
    func standingQuestion() {
        var (origin, receiver) = (engine(node: 1, peers: [2]), engine(node: 2, peers: [1]))
        origin.knows([2])
        func arrivals(_ effects: [ReplicationEngine.Effect]) -> [Arrival] {
            effects.compactMap { effect in
                switch effect {
                case .broadcast(let message, _), .send(let message, _):
                    Arrival(message: message, sender: address(1), delivery: .unicast)
                default: nil
                }
            }
        }
        var questionCount = 0
        for number in 1...100 as ClosedRange<UInt64> {
            let changes = origin.committed([row("a")], at: .zero)
            _ = origin.engine.begin(.replicas([.count(2)], upTo: number), id: number, at: .zero)
            let questions = origin.engine.advanceWaits(at: .zero)
            questionCount += questions.count
            let merges = receiver.receive(arrivals(changes + questions), at: .zero)
            _ = origin.receive(arrivals(receiver.engine.advanceWaits(at: .zero)), at: .zero)
            #expect(origin.engine.advanceWaits(at: .zero) == [])
            for case .merge(let merge, _) in merges {
                _ = receiver.merged(merge, MergeOutcome(isNews: [true]), at: .zero)
            }
            _ = origin.receive(arrivals(receiver.engine.advanceWaits(at: .zero)), at: .zero)
            #expect(ends(origin.engine.advanceWaits(at: .zero)) == [Wait.End(.met, replicaCount: 2)])
        }
        #expect(questionCount == 4)
    }

    @Test(
        "a write that the filter refuses, or that is given up, is not held", arguments: [true, false], [true, false])
    func fenced(isRefused: Bool, isGivenUp: Bool) {
        var (origin, receiver) = (engine(node: 1, peers: [2]), engine(node: 2, peers: [1]))
        for case .broadcast(let message, _) in origin.committed([row("a")], at: .zero) {
            let arrival = Arrival(message: message, sender: address(1), delivery: .unicast)
            for case .merge(let merge, let rows) in receiver.receive([arrival], at: .zero) {
                var outcome = MergeOutcome(isNews: [!isRefused])
                if isRefused { outcome.refused = rows.map(\.header) }
                _ = receiver.merged(merge, outcome, at: .zero)
                if isGivenUp { receiver.engine.noteGivenUp(at: .zero) }
            }
        }
        _ = receiver.engine.begin(.token(token(nodes: 1...1)), id: 1, at: .zero)
        #expect(
            ends(receiver.engine.advanceWaits(at: milliseconds(2_000))) == [
                Wait.End(isRefused || isGivenUp ? .timedOut : .met)
            ])
    }

    @Test("a confirmation does not count for a write that its node may have given up", arguments: [true, false])
    func givenUp(isGivenUp: Bool) {
        var node = engine(node: 1, peers: [2])
        node.knows([2])
        _ = node.committed([row("a")], at: .zero)
        _ = node.engine.begin(.replicas([.all], upTo: 1), id: 1, at: .zero)
        if isGivenUp { node.engine.noteGivenUp(at: .zero) }
        node.engine.note(.init(sender: StreamID(origin: NodeID(2), start: 1), heads: [node.ownHead]), at: .zero)
        let end = isGivenUp ? Wait.End(.timedOut) : Wait.End(.met, replicaCount: 2)
        #expect(ends(node.engine.advanceWaits(at: milliseconds(5_000))) == [end])
    }

    @Test("a confirmation ends when the id of its node has another address, as after a copy", arguments: [true, false])
    func moved(hasMoved: Bool) {
        var node = engine(node: 1, peers: [2, 3])
        node.knows([2, 3])
        _ = node.committed([row("a")], at: .zero)
        _ = node.engine.begin(.replicas([.all], upTo: 1), id: 1, at: .zero)
        for peer in [2, 3] as [UInt64] {
            let sender = StreamID(origin: NodeID(peer), start: 1)
            node.engine.note(.init(sender: sender, heads: [node.ownHead]), at: .zero)
            var peers = node.peers
            if hasMoved { peers[0] = ReplicationPeer(nodeID: NodeID(2), address: address(2)) }
            _ = node.setPeers(peers, at: .zero)
        }
        let end = hasMoved ? Wait.End(.timedOut, replicaCount: 2) : Wait.End(.met, replicaCount: 3)
        #expect(ends(node.engine.advanceWaits(at: milliseconds(5_000))) == [end])
    }

    enum Flaw: CaseIterable { case none, laterWrite, unstored, skipped, otherNode, moved }

    @Test("a walk confirms only earlier writes that this peer has stored", arguments: Flaw.allCases)
    func confirmingWalk(flaw: Flaw) {
        var node = engine(node: 1, peers: [2])
        node.knows([2])
        _ = node.committed([row("a")], at: .zero)
        _ = node.engine.begin(.replicas([.all], upTo: flaw == .laterWrite ? 2 : 1), id: 1, at: .zero)
        let (walk, now) = (ReplicationEngine.Effect.reconcile(node.peers[0]), milliseconds(1_000))
        #expect(!node.engine.advanceWaits(at: .zero).contains(walk))
        #expect(node.engine.advanceWaits(at: now).contains(walk))
        _ = node.committed([row("b")], at: now)
        let donor = StreamID(origin: NodeID(flaw == .otherNode ? 3 : 2), start: 1)
        node.reconciliationAccepted(by: NodeID(2), [.init(stream: donor, head: 0)], at: now)
        if flaw == .moved { _ = node.setPeers([ReplicationPeer(nodeID: NodeID(2), address: address(2))], at: now) }
        var outcome = ReconciliationOutcome()
        (outcome.hasPeerAll, outcome.hasSkipped) = (flaw != .unstored, flaw == .skipped)
        _ = node.reconciliationFinished(with: NodeID(2), outcome, at: now)
        let end = flaw == .none ? Wait.End(.met, replicaCount: 2) : Wait.End(.timedOut)
        #expect(ends(node.engine.advanceWaits(at: milliseconds(5_000))) == [end])
    }

    @Test("a donor tells no head of a stream after it has passed a row over", arguments: [0, 1])
    func passedOverHead(count: Int) {
        var (origin, donor) = (engine(node: 1, peers: [2]), engine(node: 2, peers: [1, 3]))
        for case .broadcast(let message, _) in origin.committed([row("a")], at: .zero) {
            let arrival = Arrival(message: message, sender: address(1), delivery: .unicast)
            for case .merge(let merge, _) in donor.receive([arrival], at: .zero) {
                _ = donor.merged(merge, MergeOutcome(isNews: [count == 0], passedOverCount: count), at: .zero)
            }
        }
        let heads = donor.engine.storedHeads(for: NodeID(3), at: .zero)
        #expect(heads.contains(origin.ownHead) == (count == 0))
    }

    @Test("a token of an unknown node is void once all replicas run", arguments: [true, false])
    func unknownWriter(isWhole: Bool) {
        var node = engine(node: 1, peers: [2])
        node.knows(isWhole ? [2] : [2, 3])
        _ = node.engine.begin(.token(token(nodes: 9...9)), id: 1, at: .zero)
        #expect(
            ends(node.engine.advanceWaits(at: milliseconds(2_000))) == [Wait.End(isWhole ? .writerGone : .timedOut)])
    }

    @Test("waits for catching up share one walk, and name a silent replica after 5 s")
    func catchUp() {
        var node = engine(node: 1, peers: [2])
        node.knows([2])
        var effects: [ReplicationEngine.Effect] = []
        for id in 1...100 as ClosedRange<UInt64> {
            effects += node.engine.begin(.caughtUp, id: id, at: .zero) + node.engine.advanceWaits(at: .zero)
        }
        #expect(effects == [.reconcile(ReplicationPeer(nodeID: NodeID(2), address: address(1)))])
        #expect(ends(node.engine.advanceWaits(at: milliseconds(5_000))).count { $0.notAsked.count == 1 } == 100)
    }

    @Test("catching up does not wait for replicas that are down")
    func catchUpAlone() {
        var node = engine(node: 1, peers: [])
        node.knows([2])
        _ = node.engine.begin(.caughtUp, id: 1, at: .zero)
        #expect(ends(node.engine.advanceWaits(at: .zero)).map(\.notAsked.count) == [1])
    }

    @Test("a silent replica confirms nothing, even before the first write")
    func nothingWritten() {
        var node = engine(node: 1, peers: [2])
        node.knows([2])
        _ = node.engine.begin(.replicas([.all], upTo: 0), id: 1, at: .zero)
        #expect(ends(node.engine.advanceWaits(at: milliseconds(5_000))) == [Wait.End(.timedOut)])
    }

    @Test("a write that was dropped before its broadcast keeps a token waiting", arguments: [true, false])
    func dropped(isDropped: Bool) {
        var (origin, receiver) = (engine(node: 1, peers: [2]), engine(node: 2, peers: [1]))
        if isDropped { origin.engine.commitsDropped(at: .zero) }
        for case .broadcast(let message, _) in origin.committed([row("later")], at: .zero) {
            let arrival = Arrival(message: message, sender: address(1), delivery: .unicast)
            for case .merge(let merge, _) in receiver.receive([arrival], at: .zero) {
                _ = receiver.merged(merge, MergeOutcome(isNews: [true]), at: .zero)
            }
        }
        _ = receiver.engine.begin(.token(token(nodes: 1...1, head: origin.ownHead.head)), id: 1, at: .zero)
        #expect(ends(receiver.engine.advanceWaits(at: milliseconds(2_000))) == [Wait.End(isDropped ? .timedOut : .met)])
    }
}
