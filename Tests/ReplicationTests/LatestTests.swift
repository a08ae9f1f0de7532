@testable import ACSReplication
import Testing
import Transport

@Suite("Reading the latest")
struct LatestTests {
    /// Node 1 with the peer 2.
    private struct Scene {
        var node = readyEngine()
        var ends: [Wait.End] = []
        var walkCount = 0
        private var requestCount: UInt64 = 0

        init() { node.knows([2]) }

        mutating func begin(_ wait: Wait = .latest, at time: Int) {
            requestCount += 1
            note(node.engine.begin(wait, id: requestCount, at: milliseconds(time)))
            advance(to: time)
        }

        mutating func advance(to time: Int) { note(node.engine.advanceWaits(at: milliseconds(time))) }

        mutating func accept(at time: Int) {
            let head = ReplicationMessage.StreamHead(stream: StreamID(origin: NodeID(2), start: 1), head: 0)
            node.reconciliationAccepted(by: NodeID(2), [head], at: milliseconds(time))
        }

        mutating func finishWalk(at time: Int) {
            accept(at: time)
            _ = node.reconciliationFinished(with: NodeID(2), ReconciliationOutcome(), at: milliseconds(time))
            advance(to: time)
        }

        mutating func hear(at time: Int) {
            _ = node.receive([heartbeat(from: 2, head: 0, root: 0)], at: milliseconds(time))
        }

        private mutating func note(_ effects: [ReplicationEngine.Effect]) {
            walkCount += effects.count(where: isWalk)
            for case .waitEnded(_, let end) in effects { ends.append(end) }
        }
    }

    private var scene = Scene()

    @Test("a request each millisecond causes a burst of walks, and then four a second")
    mutating func rate() {
        for time in 1...10_000 {
            scene.finishWalk(at: time)
            scene.begin(at: time)
        }
        for time in 10_001...10_300 { scene.finishWalk(at: time) }
        #expect((40...48).contains(scene.walkCount))
        #expect(scene.ends == Array(repeating: Wait.End(.met), count: 10_000))
    }

    @Test("a walk that began before a request does not serve it")
    mutating func earlierWalk() {
        scene.begin(at: 10)
        scene.begin(at: 11)
        scene.finishWalk(at: 12)
        #expect(scene.ends.count == 1)
        scene.advance(to: 40)
        scene.finishWalk(at: 41)
        #expect(scene.ends.count == 2)
    }

    @Test("requests while no peer is there delay no later one by more than a pause")
    mutating func alone() {
        _ = scene.node.setPeers([], at: .zero)
        for time in 1...1_000 { scene.begin(at: time) }
        #expect(scene.ends.count { $0.cause == .met && $0.notAsked == ["node-2"] } == 1_000)
        _ = scene.node.setPeers([peer(2)], at: milliseconds(1_000))
        scene.begin(at: 1_001)
        scene.advance(to: 1_251)
        #expect(scene.walkCount == 1)
    }

    @Test("these waits have a limit of their own, and crowd out no other")
    mutating func crowd() {
        for id in 1...Wait.maxLatestCount { _ = scene.node.engine.begin(.latest, id: UInt64(id), at: .zero) }
        scene.begin(at: 0)
        scene.begin(.caughtUp, at: 0)
        #expect(scene.ends == [Wait.End(.crowded)] && scene.walkCount == 1)
    }

    @Test(
        "a peer that cannot be dialled is named after a second, and a busy one leads to a time-out",
        arguments: [ReconciliationError.exchange(.refused), .refused(.busy), .store])
    mutating func failures(error: ReconciliationError) {
        scene.begin(at: 0)
        var time = 0
        while scene.ends.isEmpty, time < 6_000 {
            time += 100
            _ = scene.node.reconciliationFailed(with: NodeID(2), error, at: milliseconds(time))
            scene.advance(to: time)
        }
        let isGone = error == .exchange(.refused)
        #expect(time == (isGone ? 1_000 : 5_000) && scene.ends.map(\.cause) == [isGone ? .met : .timedOut])
        #expect(scene.ends.map(\.notAsked) == [["node-2"]])
    }

    @Test("after 5 s a peer is only named if it has neither accepted the walk nor been heard", arguments: 0...2)
    mutating func slowOrFrozen(sign: Int) {
        scene.hear(at: 0)
        scene.begin(at: 1)
        if sign == 1 { scene.accept(at: 2) }
        if sign == 2 { scene.hear(at: 4_000) }
        scene.advance(to: 5_000)
        #expect(scene.ends == [])
        scene.advance(to: 5_001)
        #expect(scene.ends.map(\.cause) == [sign == 0 ? .met : .timedOut] && scene.ends.map(\.notAsked) == [["node-2"]])
    }

    @Test("the deadline of a stop ends each kind of wait, and a catch-up names nobody to go on without")
    mutating func stop() {
        var token = SyncToken()
        token.add(.init(stream: StreamID(origin: NodeID(2), start: 1), head: 1), at: .zero)
        for wait in [.latest, .caughtUp, .token(token), .replicas([.all], upTo: 1)] as [Wait] {
            scene.begin(wait, at: 0)
        }
        scene.node.engine.limitWaits(to: milliseconds(1_000))
        scene.advance(to: 999)
        #expect(scene.ends == [])
        scene.advance(to: 1_000)
        scene.begin(.replicas([.all], upTo: 1), at: 1_001)
        #expect(scene.ends == Array(repeating: Wait.End(.timedOut), count: 5))
    }
}
