@testable import ACSReplicatedData
@testable import ACSReplication
import Testing
import Transport

/// When the first walk begins. Broadcasts of a peer may reach this node only some time after membership knows the peer.
@Suite("First sync")
struct FirstSyncTests {
    typealias Effect = ReplicationEngine.Effect

    @Test("the first walk waits for a heartbeat from every peer, and begins with the last one")
    func waitsForAll() {
        var engine = joinedEngine(peers: [2, 3, 4])
        for (node, instant) in [(3, 20), (2, 60)] as [(UInt64, UInt64)] {
            #expect(!engine.receive([heartbeat(from: node)], at: milliseconds(instant)).contains(where: isWalk))
            #expect(!run(&engine, to: milliseconds(instant + 10)).contains(where: isWalk))
        }
        let effects = engine.receive([heartbeat(from: 4)], at: milliseconds(90))
        #expect(effects.count(where: isWalk) == 1)
    }

    @Test("the first walk begins 500 ms after the first peer at the latest, and prefers a peer with a heartbeat")
    func waitsNoLonger() {
        for seed: UInt64 in 1...20 {
            var engine = TestedEngine(configuration: .init(), nodeID: NodeID(1), start: 1, seed: seed)
            #expect(!engine.beginFirstSync(at: .zero).contains(where: isWalk))
            _ = engine.setPeers([peer(2)], at: milliseconds(100))
            #expect(!run(&engine, to: milliseconds(400)).contains(where: isWalk))
            _ = engine.setPeers([2, 3, 4].map(peer), at: milliseconds(400))
            _ = engine.receive([heartbeat(from: 3, isReady: false)], at: milliseconds(420))
            #expect(!run(&engine, to: milliseconds(599)).contains(where: isWalk))
            #expect(engine.nextDeadline == milliseconds(600))
            #expect(engine.advance(to: milliseconds(600)).filter(isWalk) == [.reconcile(peer(3))], "seed \(seed)")
        }
    }

    @Test("of the peers with a heartbeat, the first walk prefers one that is open")
    func prefersReady() {
        for seed: UInt64 in 1...20 {
            var engine = joinedEngine(peers: [2, 3, 4], seed: seed)
            _ = engine.receive([heartbeat(from: 2, isReady: false)], at: milliseconds(10))
            _ = engine.receive([heartbeat(from: 3)], at: milliseconds(10))
            #expect(engine.advance(to: milliseconds(500)).filter(isWalk) == [.reconcile(peer(3))])
        }
    }

    @Test("a node that its start limit has opened still gives way to the deletes of its only peer")
    func cutShort() {
        var configuration = ReplicationConfiguration()
        configuration.startLimit = .seconds(3)
        var engine = TestedEngine(configuration: configuration, nodeID: NodeID(1))
        engine.beginAsMember()
        _ = engine.setPeers([peer(2)], at: .zero)
        _ = engine.beginFirstSync(at: .zero)
        #expect(engine.receive([heartbeat(from: 2)], at: milliseconds(10)).contains(where: isWalk))
        _ = run(&engine, to: milliseconds(3_000))
        let question = engine.engine.vet(.collect(.forget([])), of: NodeID(2), at: milliseconds(3_000))
        #expect(engine.isReady && !engine.isSynced)
        guard case .collect(.forget) = question else {
            Issue.record("the store is asked \(question)")
            return
        }
    }

    @Test("a node whose store refuses the rows of each walk opens after sync_timeout")
    func fullDisk() {
        var engine = joinedEngine(peers: [2])
        var effects = engine.receive([heartbeat(from: 2)], at: milliseconds(10))
        effects += run(&engine, to: milliseconds(1_000))
        var walkCount = 0
        for second: UInt64 in 1...32 where !engine.isReady {
            let now = milliseconds(second * 1_000)
            if effects.contains(where: isWalk) {
                walkCount += 1
                engine.engine.reconciliationProgressed(with: NodeID(2), at: now)
                _ = engine.engine.reconciliationFailed(with: NodeID(2), .store, at: now)
            }
            effects = run(&engine, to: milliseconds(second * 1_000 + 1_000))
        }
        #expect(walkCount > 10 && engine.isReady && !engine.isSynced)
    }

    @Test("after a donor has failed, the next one is a peer that is still heard")
    func avoidsSilent() throws {
        for seed: UInt64 in 1...20 {
            var engine = joinedEngine(peers: [2, 3, 4, 5], seed: seed)
            let effects = engine.receive([2, 3, 4, 5].map { heartbeat(from: $0) }, at: milliseconds(10))
            let donor = try #require((2...5 as ClosedRange<UInt64>).first { effects.contains(.reconcile(peer($0))) })
            let heard: UInt64 = donor == 2 ? 3 : 2
            _ = run(&engine, to: milliseconds(9_500))
            _ = engine.receive([heartbeat(from: heard)], at: milliseconds(9_500))
            _ = engine.reconciliationFailed(with: NodeID(donor), .exchange(.noAnswer), at: milliseconds(10_010))
            #expect(
                engine.advance(to: milliseconds(10_010)).filter(isWalk) == [.reconcile(peer(heard))], "seed \(seed)")
        }
    }

    @Test("the first heartbeat of a peer is answered within 10 ms, the next one is not")
    func answersFirst() {
        var engine = joinedEngine(peers: [2])
        _ = engine.receive([heartbeat(from: 2)], at: milliseconds(100))
        #expect(engine.nextDeadline <= milliseconds(110))
        #expect(engine.advance(to: milliseconds(110)).contains(where: isHeartbeat))
        _ = engine.receive([heartbeat(from: 2)], at: milliseconds(120))
        #expect(!engine.advance(to: milliseconds(130)).contains(where: isHeartbeat))
    }

    @Test("the first walk begins even without any heartbeat")
    func hearsNobody() {
        var engine = joinedEngine(peers: [2, 3])
        #expect(!run(&engine, to: milliseconds(499)).contains(where: isWalk))
        #expect(run(&engine, to: milliseconds(500)).count(where: isWalk) == 1)
    }

    @Test("the wait ends when the only peer without a heartbeat leaves")
    func silentPeerGoes() {
        var engine = joinedEngine(peers: [2, 3])
        #expect(!engine.receive([heartbeat(from: 2)], at: milliseconds(10)).contains(where: isWalk))
        #expect(engine.setPeers([peer(2)], at: milliseconds(50)).filter(isWalk) == [.reconcile(peer(2))])
    }

    @Test("if all peers leave without a heartbeat, the node opens after the timeout and says that it is not synced")
    func allGo() {
        var engine = joinedEngine(peers: [2])
        engine.knows([2])
        _ = engine.setPeers([], at: milliseconds(200))
        #expect(!run(&engine, to: milliseconds(29_000)).contains { $0 == .emit(.becameReady(isSynced: true)) })
        #expect(!engine.isReady)
        #expect(run(&engine, to: milliseconds(31_000)).contains(.emit(.becameReady(isSynced: false))))
    }

    @Test("a donor that failed is tried again after 200 ms and not before, without needless wake-ups")
    func retries() {
        var engine = joinedEngine(peers: [2, 3])
        var advances = 0
        var walks = 0
        while engine.nextDeadline <= milliseconds(5_000) {
            let now = engine.nextDeadline
            advances += 1
            for case .reconcile(let donor) in engine.advance(to: now) {
                walks += 1
                _ = engine.reconciliationFailed(with: donor.nodeID, .refused(.busy), at: now)
            }
        }
        // There are two donors. Each is tried at most every 200 ms, from 500 ms on.
        #expect(walks >= 40 && walks <= 46, "\(walks)")
        #expect(advances <= walks + 6, "\(advances)")
    }

    @Test("10 ms after a peer has connected a heartbeat goes out, also for all peers that connect meanwhile")
    func connected() {
        var engine = TestedEngine(configuration: .init(), nodeID: NodeID(1), start: 1, seed: 1)
        _ = engine.setPeers([peer(2), peer(3)], at: .zero)
        _ = engine.open(isSynced: true, at: .zero)
        _ = run(&engine, to: milliseconds(100))
        for offset: UInt64 in 0..<10 { engine.peerConnected(at: milliseconds(300 + offset)) }
        #expect(engine.nextDeadline == milliseconds(310))
        #expect(run(&engine, to: milliseconds(309)) == [])
        #expect(run(&engine, to: milliseconds(400)).count(where: isHeartbeat) == 1)
        // A connection never delays a heartbeat.
        let regular = engine.nextDeadline
        #expect(regular == milliseconds(1_310))
        engine.peerConnected(at: milliseconds(1_305))
        #expect(engine.nextDeadline == regular)
    }

    // MARK: - Helpers

    private func joinedEngine(peers: [UInt64], seed: UInt64 = 1) -> TestedEngine {
        var engine = TestedEngine(configuration: .init(), nodeID: NodeID(1), start: 1, seed: seed)
        #expect(!engine.setPeers(peers.map(peer), at: .zero).contains(where: isWalk))
        #expect(!engine.beginFirstSync(at: .zero).contains(where: isWalk))
        return engine
    }

    private func run(_ engine: inout TestedEngine, to end: EngineInstant) -> [Effect] {
        var effects: [Effect] = []
        while engine.nextDeadline <= end { effects += engine.advance(to: engine.nextDeadline) }
        return effects
    }

    @Test("an unsynced donor is not enough, but after walks with all peers the cluster starts as a whole")
    func unsyncedDonor() {
        for hasLostPeer in [false, true] {
            var engine = TestedEngine(configuration: .init(), nodeID: NodeID(1), start: 1, seed: 1)
            _ = engine.setPeers([peer(2), peer(3)], at: .zero)
            for node: UInt64 in [2, 3] {
                _ = engine.receive([heartbeat(from: node, isReady: false)], at: .zero)
            }
            guard case .reconcile(let donor)? = engine.beginFirstSync(at: .zero).first(where: isWalk) else {
                Issue.record("no walk")
                return
            }
            let other: UInt64 = donor.nodeID == NodeID(2) ? 3 : 2
            var effects = engine.reconciliationFinished(
                with: donor.nodeID, ReconciliationOutcome(), at: milliseconds(10))
            #expect(!engine.isReady)
            if hasLostPeer {
                effects = engine.reconciliationFailed(with: NodeID(other), .exchange(.closed), at: milliseconds(20))
                effects += engine.setPeers([donor], at: milliseconds(30))
            } else {
                effects = engine.reconciliationFinished(
                    with: NodeID(other), ReconciliationOutcome(), at: milliseconds(20))
            }
            #expect(effects.contains(.emit(.becameReady(isSynced: !hasLostPeer))))
        }
    }

    @Test(
        "a start waits for members that were only heard of: 2 s, or 10 s without a row")
    func hearsay() {
        let cases: [(Bool, UInt64)] = [(true, 0), (true, 1), (false, 0), (false, 1)]
        for (isAnswered, count) in cases {
            var engine = TestedEngine(configuration: .init(), nodeID: NodeID(1), start: 1, seed: 1)
            engine.summary = TreeSummary(root: 1, count: count)
            _ = engine.setPeers([peer(2)], isAsking: true, at: .zero)
            _ = engine.receive([heartbeat(from: 2, isReady: false)], at: .zero)
            _ = engine.beginFirstSync(at: .zero)
            var effects = engine.reconciliationFinished(with: NodeID(2), ReconciliationOutcome(), at: milliseconds(5))
            #expect(!engine.isReady && !effects.contains(where: isWalk))
            if isAnswered {
                effects = engine.setPeers([peer(2), peer(3)], at: milliseconds(9))
                effects += engine.receive([heartbeat(from: 3)], at: milliseconds(10))
                #expect(effects.contains(.reconcile(peer(3))))
            } else {
                let end: Int64 = count == 0 ? 10_000 : 2_000
                effects = run(&engine, to: milliseconds(end - 1))
                #expect(!engine.isReady)
                effects += run(&engine, to: milliseconds(end + 1))
                #expect(engine.isReady)
            }
        }
    }

    @Test("a donor that becomes synced is asked again, although another one does not answer")
    func recoveredDonor() {
        var engine = TestedEngine(configuration: .init(), nodeID: NodeID(1), start: 1, seed: 1)
        _ = engine.setPeers([peer(2), peer(3)], at: .zero)
        _ = engine.receive([heartbeat(from: 2, isReady: false)], at: .zero)
        _ = engine.beginFirstSync(at: .zero)
        var effects = run(&engine, to: milliseconds(500))
        #expect(effects.contains(.reconcile(peer(2))))
        effects = engine.reconciliationFinished(with: NodeID(2), ReconciliationOutcome(), at: milliseconds(510))
        #expect(effects.contains(.reconcile(peer(3))))
        _ = engine.receive([heartbeat(from: 2)], at: milliseconds(1_000))
        _ = engine.reconciliationFailed(with: NodeID(3), .exchange(.noAnswer), at: milliseconds(3_500))
        effects = run(&engine, to: milliseconds(3_700))
        #expect(effects.last(where: isWalk) == .reconcile(peer(2)))
        var outcome = ReconciliationOutcome()
        outcome.isPeerSynced = true
        effects = engine.reconciliationFinished(with: NodeID(2), outcome, at: milliseconds(3_800))
        #expect(effects.contains(.emit(.becameReady(isSynced: true))))
    }

    @Test("a start that could not ask every member within 2 s opens and says that it is not synced")
    func notEveryoneAsked() {
        for areComplete in [false, true] {
            var engine = TestedEngine(configuration: .init(), nodeID: NodeID(1), start: 1, seed: 1)
            engine.summary = TreeSummary(root: 1, count: 1)
            _ = engine.setPeers([peer(2)], isAsking: !areComplete, at: .zero)
            _ = engine.receive([heartbeat(from: 2, isReady: false)], at: .zero)
            _ = engine.beginFirstSync(at: .zero)
            _ = engine.reconciliationFinished(with: NodeID(2), ReconciliationOutcome(), at: milliseconds(5))
            _ = run(&engine, to: milliseconds(2_100))
            #expect(engine.isReady && engine.isSynced == areComplete)
        }
    }

    @Test("in a large cluster that starts as a whole, a node is synced once the data of each peer is here")
    func wholeClusterStarts() {
        var engine = TestedEngine(configuration: .init(), nodeID: NodeID(1), start: 1, seed: 1)
        let others: [UInt64] = [2, 3, 4, 5, 6]
        _ = engine.setPeers(others.map(peer), at: .zero)
        for node in others { _ = engine.receive([heartbeat(from: node, isReady: false)], at: .zero) }
        var effects = engine.beginFirstSync(at: .zero)
        var walked: Set<NodeID> = []
        while case .reconcile(let donor)? = effects.first(where: isWalk), walked.count < 3 {
            walked.insert(donor.nodeID)
            effects = engine.reconciliationFinished(
                with: donor.nodeID, ReconciliationOutcome(), at: milliseconds(UInt64(walked.count)))
        }
        #expect(walked.count == 3 && engine.isReady && !engine.isSynced)
        engine.summary = TreeSummary(root: 9, count: 1)
        for node in others where !walked.contains(NodeID(node)) {
            #expect(!engine.isSynced)
            _ = engine.receive([heartbeat(from: node, isSynced: false)], at: milliseconds(100))
        }
        #expect(engine.isSynced)
    }

    @Test("a first sync that passed over rows, since they are spoilt here, leaves the node unsynced")
    func missedRows() {
        var engine = TestedEngine(configuration: .init(), nodeID: NodeID(1), start: 1, seed: 1)
        _ = engine.setPeers([peer(2)], at: .zero)
        _ = engine.receive([heartbeat(from: 2)], at: .zero)
        _ = engine.beginFirstSync(at: .zero)
        var outcome = ReconciliationOutcome()
        outcome.isPeerSynced = true
        outcome.passedOverCount = 1
        let effects = engine.reconciliationFinished(with: NodeID(2), outcome, at: milliseconds(10))
        #expect(effects.contains(.emit(.becameReady(isSynced: false))))
    }

    @Test("only a node without data walks with a peer that has no data of its own")
    func emptyDonor() {
        // The peer has no row yet, or all its rows came from other nodes.
        for (hasData, count): (Bool, UInt64) in [(true, 0), (false, 0), (true, 7), (false, 7)] {
            var engine = TestedEngine(configuration: .init(), nodeID: NodeID(1), start: 1, seed: 1)
            if hasData { engine.summary = TreeSummary(root: 5, count: 3) }
            _ = engine.setPeers([peer(2)], at: .zero)
            _ = engine.receive([heartbeat(from: 2, isReady: false, isBlank: true, count: count)], at: .zero)
            let effects = engine.beginFirstSync(at: .zero)
            #expect(effects.contains(where: isWalk) == !hasData)
            // The node has compared with no other one, and nodes with data may be away.
            #expect(effects.contains(.emit(.becameReady(isSynced: false))) == hasData)
        }
    }

    private func isHeartbeat(_ effect: Effect) -> Bool {
        if case .heartbeat = effect { return true }
        return false
    }

    private func heartbeat(
        from node: UInt64, isReady: Bool = true, isSynced: Bool? = nil, isBlank: Bool = false, count: UInt64 = 1
    ) -> Arrival {
        let message = ReplicationMessage.encode(
            .init(
                stream: StreamID(origin: NodeID(node), start: 1), head: 0,
                summary: count == 0 ? .empty : TreeSummary(root: 9, count: count),
                isReady: isReady, isSynced: isSynced ?? isReady, isBlank: isBlank))
        return Arrival(message: message, sender: address(node), delivery: .broadcast(reachedEveryone: true))
    }
}
