import ACSTestSupport
import Testing
import Transport

@testable import ACSReplication

struct WalkSchedulerTests {
    private var scheduler = ReconciliationScheduler(ReplicationConfiguration())

    private func at(_ milliseconds: Int) -> EngineInstant { .zero + .milliseconds(milliseconds) }

    private func request(_ reason: ReconciliationReason, _ nodes: [UInt64], until deadline: Int? = nil)
        -> ReconciliationRequest
    {
        ReconciliationRequest(reason, with: nodes.map { peer($0) }, until: deadline.map(at), .init())
    }

    private mutating func begin(
        _ reason: ReconciliationReason, _ nodes: [UInt64], at time: Int, until deadline: Int? = nil
    )
        -> [UInt64]
    {
        scheduler.awake()
        return scheduler.begin(request(reason, nodes, until: deadline), at: at(time)) { _, _, _ in
            .init(edits: EditBarrier(isNeeded: false))
        }.map(\.nodeID.rawValue)
    }

    private mutating func fail(_ node: UInt64, at time: Int) {
        _ = scheduler.end(with: NodeID(node), .failure(.store), isPeer: true, at: at(time))
    }

    @Test("The best free candidates get walks, up to the limit of the reason")
    mutating func limits() {
        #expect(begin(.firstSync, [3, 2], at: 0) == [3])
        #expect(begin(.round, [2, 3, 4, 5, 6, 7], at: 0) == [2, 4, 5, 6])
        #expect(begin(.gap, [7], at: 0) == [])
        for node: UInt64 in [2, 3, 4, 5] { fail(node, at: 10) }
        #expect(scheduler.wakeTime == at(10))
        #expect(begin(.gap, [7, 8], at: 10) == [7])
    }

    @Test("A miss wakes the engine at once if another candidate has had to wait, and otherwise after the backoff")
    mutating func wakeAfterMiss() {
        #expect(begin(.firstSync, [2, 3], at: 0) == [2])
        scheduler.awake()
        fail(2, at: 10)
        #expect(scheduler.wakeTime == at(10))
        #expect(begin(.firstSync, [3], at: 10) == [3])
        fail(3, at: 20)
        #expect(scheduler.wakeTime == at(220))
    }

    @Test("A second peer is asked when the first takes long, and at once when it fails")
    mutating func stagger() {
        #expect(begin(.handOver, [2, 3, 4], at: 0) == [2])
        #expect(scheduler.wakeTime == at(400))
        #expect(begin(.handOver, [2, 3, 4], at: 400) == [3])
        fail(3, at: 450)
        #expect(begin(.handOver, [2, 3, 4], at: 450) == [4])
    }

    @Test("The wait after misses doubles up to its bound, and holds for one reason and one peer")
    mutating func backoff() {
        var now = 0
        for wait in [1_000, 2_000, 4_000, 5_000, 5_000] {
            #expect(begin(.gap, [2], at: now) == [2])
            fail(2, at: now)
            #expect(begin(.gap, [2], at: now + wait - 1) == [])
            #expect(scheduler.wakeTime == at(now + wait))
            now += wait
        }
        #expect(begin(.gap, [2, 3], at: now - 1) == [3])
        #expect(begin(.token, [2], at: now - 1) == [2])
    }

    @Test("A request that cannot be granted before its deadline wakes nobody")
    mutating func deadline() {
        #expect(begin(.round, [2], at: 0) == [2])
        fail(2, at: 0)
        #expect(begin(.round, [2], at: 100, until: 249) == [])
        #expect(scheduler.wakeTime == nil)
    }

    @Test("A walk for any reason, or the loss of the peer, ends the requests that wait for it")
    mutating func queue() {
        var generator = SeededGenerator(seed: 1)
        for (reason, node) in [(.gap, 2), (.comparison, 2), (.gap, 3), (.gap, 4)] as [(ReconciliationReason, UInt64)] {
            scheduler.enqueue(reason, with: peer(node), .init(), using: &generator, at: .zero)
        }
        #expect(begin(.gcDigest, [2], at: 0) == [2])
        scheduler.handle(PeerTable.Change(gone: [NodeID(3)]))
        #expect(scheduler.queue.map(\.candidates) == [[peer(4)]])
    }
}
