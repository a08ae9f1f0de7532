@testable import ACSReplicatedData
@testable import ACSReplication
import ACSTestSupport
import Testing
import Transport

@Suite("Obstacles between a node and its peers' data")
struct ObstacleTests {
    @Test(
        "a peer that differs, and with which all walks fail, has lag and is an obstacle until the roots are equal",
        arguments: [
            (ReconciliationError.refused(.busy), Obstacle.refused), (.exchange(.noAnswer), .noAnswer), (.store, .store),
            (.unknownRecord, .unreadable), (.refused(.otherVersion), .version),
        ])
    func failing(error: ReconciliationError, obstacle: Obstacle) {
        var scene = Scene()
        scene.outcomes[2] = .failure(error)
        scene.run(seconds: 30) { _ in 7 }
        #expect(scene.events == [.obstructed(peer(2), obstacle)])
        #expect(!scene.engine.isSynced && scene.engine.isReady && scene.engine.engine.obstacles == [obstacle: 1])
        #expect(scene.lag(of: 2) > .seconds(20) && scene.lag(of: 3) == .zero)
        scene.run(seconds: 3) { _ in 0 }
        #expect(scene.events.last == .unobstructed(peer(2)) && scene.events.count == 2)
        #expect(scene.engine.isSynced && scene.lag(of: 2) == .zero)
    }

    @Test("passed-over rows are an obstacle until a walk leaves none out")
    func passedOver() {
        var scene = Scene()
        var outcome = ReconciliationOutcome()
        outcome.passedOverCount = 1
        scene.outcomes[2] = .success(outcome)
        scene.run(seconds: 30) { _ in 7 }
        #expect(scene.events == [.obstructed(peer(2), .passedOver)] && !scene.engine.isSynced)
        scene.outcomes[2] = .success(ReconciliationOutcome())
        scene.run(seconds: 10) { UInt64($0) + 100 }
        #expect(scene.events.last == .unobstructed(peer(2)) && scene.engine.isSynced)
    }

    @Test("steady writes make no obstacle, even if walks fail now and then")
    func load() {
        var scene = Scene()
        scene.run(seconds: 60) { UInt64($0) + 1 }
        for _ in 0..<5 {
            scene.outcomes[2] = .failure(.exchange(.closed))
            scene.run(seconds: 4) { UInt64($0) + 1 }
            scene.outcomes[2] = .success(ReconciliationOutcome())
            scene.run(seconds: 11) { UInt64($0) + 1 }
        }
        #expect(scene.events == [] && scene.engine.isSynced && scene.lag(of: 2) == .zero)
    }

    @Test(
        "changes that are lost while the peer refuses walks show within 16 s, and come within 6 s after it accepts one"
    )
    func refusedAndLost() {
        var scene = Scene()
        scene.outcomes[2] = .failure(.refused(.busy))
        // These are more than a pull may ask for.
        scene.head = 200
        scene.run(seconds: 10) { _ in 7 }
        #expect(scene.events == [] && scene.engine.openGapCount == 1)
        scene.run(seconds: 6) { _ in 7 }
        #expect(scene.events == [.obstructed(peer(2), .refused)] && !scene.engine.isSynced)
        #expect(scene.lag(of: 2) > .seconds(10))
        scene.run(seconds: 20) { _ in 7 }
        scene.outcomes[2] = .success(ReconciliationOutcome())
        scene.run(seconds: 6) { _ in 7 }
        #expect(scene.engine.openGapCount == 0 && scene.engine.isSynced && scene.lag(of: 2) == .zero)
        #expect(scene.events.last == .unobstructed(peer(2)) && scene.events.count == 2)
    }

    @Test("a peer that has left is no obstacle")
    func gone() {
        var scene = Scene()
        scene.outcomes[2] = .failure(.exchange(.noAnswer))
        scene.run(seconds: 30) { _ in 7 }
        #expect(!scene.engine.isSynced)
        _ = scene.engine.setPeers([peer(3)], at: scene.now)
        #expect(scene.engine.isSynced)
    }

    @Test("a store that fails is an obstacle to the data of all peers, even after the peer that showed it has left")
    func goneWhileStoreFails() {
        func look(_ standing: inout ObstacleWatch, known: Int = 0) -> Obstacle? {
            _ = standing.look(
                knownUntil: milliseconds(known), gapSince: nil, isSilent: false, patience: .seconds(10),
                at: milliseconds(12_000))
            return standing.obstacle
        }
        var (gone, other) = (ObstacleWatch(), ObstacleWatch())
        gone.noteFailure(.store, at: milliseconds(1_000))
        // The peer dies, and leaves the table later.
        gone.noteFailure(.noAnswer, at: milliseconds(2_000))
        other.noteFailure(.store, at: milliseconds(11_000))
        #expect(look(&gone) == .noAnswer && look(&other) == nil)
        other.inherit(gone, at: milliseconds(11_200))
        #expect(look(&other) == .store)
        other.noteCovered()
        #expect(look(&other, known: 11_500) == nil)
    }

    @Test(
        "An obstacle of the store outlasts its peer, although another peer was compared lately",
        arguments: [false, true])
    func obstacleOutlastsPeer(crashes: Bool) {
        func look(_ standing: inout ObstacleWatch, known: Int = 5_000, at instant: Int) -> Obstacle? {
            _ = standing.look(
                knownUntil: milliseconds(known), gapSince: nil, isSilent: false, patience: .seconds(10),
                at: milliseconds(instant))
            return standing.obstacle
        }
        var (gone, other) = (ObstacleWatch(), ObstacleWatch())
        for instant in [6_000, 8_000] { gone.noteFailure(.store, at: milliseconds(instant)) }
        if crashes { gone.noteFailure(.noAnswer, at: milliseconds(9_000)) }
        #expect(look(&gone, known: 0, at: 11_000) != nil && look(&other, at: 11_000) == nil)
        other.inherit(gone, at: milliseconds(11_000))
        #expect(look(&other, at: 11_000) == .store && look(&other, at: 12_000) == .store)
        other.noteCovered()
        #expect(look(&other, known: 12_500, at: 13_000) == nil)
    }

    /// Node 1 with the peers 2 and 3. Peer 3 always has the same data as node 1.
    private struct Scene {
        var engine = TestedEngine(nodeID: NodeID(1))
        var now = EngineInstant.zero
        var events: [ReplicationEvent] = []
        /// The results of walks by peer. Without one, a walk ends well.
        var outcomes: [UInt64: Result<ReconciliationOutcome, ReconciliationError>] = [:]
        /// The head of peer 2's stream.
        var head: UInt64 = 0
        private var second = 0

        init() {
            _ = engine.setPeers([peer(2), peer(3)], at: .zero)
            _ = engine.open(isSynced: true, at: .zero)
        }

        /// `count`: the number of rows that peer 2 has in each second; 0: the same data as node 1.
        mutating func run(seconds: Int, count: (Int) -> UInt64) {
            for _ in 0..<seconds {
                second += 1
                let end = now + .seconds(1)
                while engine.nextDeadline < end { carryOut(engine.advance(to: max(now, engine.nextDeadline))) }
                now = end
                for (node, count) in [(UInt64(2), count(second)), (3, 0)] {
                    let message = ReplicationMessage.encode(
                        .init(
                            stream: StreamID(origin: NodeID(node), start: 1), head: node == 2 ? head : 0,
                            summary: TreeSummary(root: UInt128(count), count: count), isReady: true, isSynced: true))
                    carryOut(
                        engine.receive(
                            [
                                Arrival(
                                    message: message, sender: address(node), delivery: .broadcast(reachedEveryone: true)
                                )
                            ],
                            at: now))
                }
            }
        }

        private mutating func carryOut(_ effects: [ReplicationEngine.Effect]) {
            for effect in effects {
                switch effect {
                case .reconcile(let peer):
                    switch outcomes[peer.nodeID.rawValue] ?? .success(ReconciliationOutcome()) {
                    case .success(let outcome):
                        carryOut(engine.reconciliationFinished(with: peer.nodeID, outcome, at: now))
                    case .failure(let error): carryOut(engine.reconciliationFailed(with: peer.nodeID, error, at: now))
                    }
                case .emit(let event):
                    switch event {
                    case .obstructed, .unobstructed: events.append(event)
                    default: break
                    }
                default: break
                }
            }
        }

        func lag(of node: UInt64) -> Duration {
            engine.engine.peerStatus(at: now).first { $0.nodeID == NodeID(node) }?.lag ?? .zero
        }
    }
}
