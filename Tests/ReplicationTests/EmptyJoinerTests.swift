@testable import ACSReplicatedData
import ACSTestSupport
import Testing
import Transport

@testable import ACSReplication

@Suite("Changes that reach an empty node before a donor answers it")
struct EmptyJoinerTests {
    private let stream = StreamID(origin: NodeID(3), start: 1)

    /// Node 1, which has asked node 2 for a walk. Node 3 writes.
    private func joiner() -> TestedEngine {
        var engine = TestedEngine(nodeID: NodeID(1))
        engine.engine.begin(at: .zero)
        _ = engine.setPeers([peer(2), peer(3)], at: .zero)
        _ = engine.receive([heartbeat(from: 2, head: 0, root: 9)], at: .zero)
        _ = engine.receive([heartbeat(from: 3, head: 0, root: 0, isReady: false)], at: .zero)
        #expect(engine.beginFirstSync(at: .zero).contains(.reconcile(peer(2))))
        return engine
    }

    private func isMerged(_ sequence: UInt64, by engine: inout TestedEngine) -> Bool {
        let message = changes(from: 3, sequence: sequence, rows: [row("key")])
        return engine.receive([Arrival(message: message, sender: address(3), delivery: .unicast)], at: .zero)
            .contains { if case .merge = $0 { true } else { false } }
    }

    private func missing(_ engine: TestedEngine) -> [ClosedRange<UInt64>]? {
        engine.streams[NodeID(3)]?.window.missing(limit: 64)
    }

    @Test("They are discarded, and only those beyond the donor's answer stay missing")
    func accepted() {
        var engine = joiner()
        #expect((1...200).allSatisfy { !isMerged($0, by: &engine) })
        engine.reconciliationAccepted(by: NodeID(2), [.init(stream: stream, head: 197)], at: .zero)
        #expect(missing(engine) == [198...200])
        #expect(!engine.engine.storedHeads(for: NodeID(2), at: .zero).contains { $0.stream == stream })
        #expect(isMerged(198, by: &engine) && isMerged(201, by: &engine))
    }

    @Test("The node waits again after a donor has failed")
    func failedDonor() {
        var engine = joiner()
        engine.reconciliationAccepted(by: NodeID(2), [], at: .zero)
        _ = engine.reconciliationFailed(with: NodeID(2), .exchange(.closed), at: .zero)
        #expect(!isMerged(1, by: &engine))
        #expect(missing(engine) == [1...1])
    }

    @Test("They are merged after a donor had nothing, since no further walk may follow")
    func emptyDonor() {
        var engine = joiner()
        engine.reconciliationAccepted(by: NodeID(2), [], at: .zero)
        _ = engine.reconciliationFinished(with: NodeID(2), ReconciliationOutcome(), at: .zero)
        #expect(isMerged(1, by: &engine))
    }

    @Test("They are pulled when the node opens without a donor, and not earlier")
    func opened() {
        var engine = joiner()
        #expect(!isMerged(1, by: &engine) && !isMerged(2, by: &engine))
        _ = engine.advance(to: milliseconds(1_000))
        #expect(engine.stats.sentPulls == 0)
        _ = engine.advance(to: milliseconds(30_000))
        #expect(engine.isReady && missing(engine) == [1...2])
        _ = engine.advance(to: milliseconds(30_200))
        #expect(engine.stats.sentPulls == 1)
    }

    @Test("A node that has a row merges them")
    func notEmpty() {
        var engine = joiner()
        engine.summary = TreeSummary(root: 5, count: 1)
        #expect(isMerged(1, by: &engine))
    }
}
