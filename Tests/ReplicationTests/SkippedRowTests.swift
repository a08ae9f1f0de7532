@testable import ACSReplicatedData
@testable import ACSReplication
import ACSTestSupport
import Testing
import Transport

@Suite("A walk that has left a row out proves nothing")
struct SkippedRowTests {
    private struct NoRows: CollectableRows {
        func tombstones(
            of kind: RowKey.Kind, upTo: HybridTime, arrivals: ClosedRange<Int64>, _: (EncodedRow, Int64) -> Bool
        ) {}
        func lastArrival(of kind: RowKey.Kind) -> Int64 { 0 }
        func remove(_ key: RowKey, where condition: (EncodedRow) -> Bool) -> RowHeader? { nil }
    }

    /// A walk in which one bucket differs. Returns the outcomes of the initiator and the donor.
    private func walk(initiatorSkips: Bool, donorSkips: Bool, donor: GCState = GCState()) throws
        -> [ReconciliationOutcome]
    {
        var collectors: [ReplicaGC] = [ReplicaGC(), ReplicaGC(donor)]
        var rows = NoRows()
        var sides: [any Reconciliation] = [
            ReconciliationInitiator(node: NodeID(1)), ReconciliationDonor(node: NodeID(2), isSynced: true),
        ]
        var inboxes: [[[UInt8]]] = [[], []]
        var turns: [ReconciliationTurn] = [sides[0].begin(), sides[1].begin()]
        for step in 0..<100 {
            let side: Int = step % 2
            let sums: [UInt64] = [UInt64(side + 1)] + [UInt64](repeating: 0, count: 255)
            inboxes[1 - side] += turns[side].messages
            turns[side].messages = []
            switch turns[side].next {
            case .receive where !inboxes[side].isEmpty:
                turns[side] = try sides[side].received(ReconciliationMessage.decode(inboxes[side].removeFirst()))
            case .ask(.topSums):
                let top = TopSums(
                    summary: TreeSummary(root: UInt128(side + 1), count: 1), sums: sums,
                    cluster: ClusterIdentity(madeAt: 1, key0: 1, key1: 2), replicaGC: collectors[side])
                turns[side] = try sides[side].answered(.topSums(top))
            case .ask(.collect(let request)):
                let answer = collectors[side].carryOut(request, on: &rows, at: WallReading(milliseconds: 9_000))
                turns[side] = try sides[side].answered(.collect(answer))
            case .ask(.bucketSums): turns[side] = try sides[side].answered(.bucketSums([sums]))
            case .ask(.digests):
                var digests = BucketDigests(bucket: 0, entries: [])
                digests.hasSkipped = initiatorSkips
                turns[side] = try sides[side].answered(.digests([digests]))
            case .ask(.compare):
                var batch = RowBatch(bucketCount: 1)
                batch.hasSkipped = donorSkips
                turns[side] = try sides[side].answered(.compare(Comparison(ours: batch, wanted: [])))
            default: break
            }
        }
        return turns.compactMap { if case .finished(let outcome) = $0.next { outcome } else { nil } }
    }

    @Test("the side that may lack the row knows it", arguments: [false, true], [false, true])
    func sides(initiatorSkips: Bool, donorSkips: Bool) throws {
        let outcomes: [ReconciliationOutcome] = try walk(initiatorSkips: initiatorSkips, donorSkips: donorSkips)
        try #require(outcomes.count == 2)
        #expect(outcomes.map(\.isComplete) == [!donorSkips, !initiatorSkips])
        #expect(outcomes[0].isHandedOver == !initiatorSkips)
        #expect(outcomes[0].isProof == !(initiatorSkips || donorSkips))
    }

    @Test("a new node does not take the floor of a donor that has skipped a row", arguments: [false, true])
    func floor(donorSkips: Bool) throws {
        let tombstone = EncodedRow(Writer(2, at: 5).delete(try Writer(2, at: 1).create(.add(1))))
        var donor = GCState()
        donor.watermark = try #require(Watermark().collecting([tombstone], superseded: VersionVector(), by: NodeID(2)))
        let outcome = try #require(try walk(initiatorSkips: false, donorSkips: donorSkips, donor: donor).first)
        #expect(outcome.isBehind == donorSkips)
    }

    @Test("it closes no gap, and gives neither proof, head nor catch-up", arguments: [false, true])
    func engine(donorSkips: Bool) throws {
        let outcome: ReconciliationOutcome = try #require(try walk(initiatorSkips: false, donorSkips: donorSkips).first)
        let stream = StreamID(origin: NodeID(2), start: 2)
        var node = TestedEngine(nodeID: NodeID(1))
        _ = node.open(isSynced: false, at: .zero)
        node.knows([2])
        _ = node.setPeers([ReplicationPeer(nodeID: NodeID(2), address: address(1))], at: .zero)
        node.engine.streams.reopen(stream, head: 0)
        node.engine.streams.noteEnd(5, of: NodeID(2))
        _ = node.engine.begin(.caughtUp, id: 1, at: .zero)
        _ = node.engine.advanceWaits(at: .zero)
        node.reconciliationAccepted(by: NodeID(2), [.init(stream: stream, head: 5)], at: .zero)
        _ = node.reconciliationFinished(with: NodeID(2), outcome, at: .zero)
        _ = node.engine.advanceWaits(at: .zero)
        #expect(node.engine.openGapCount == (donorSkips ? 1 : 0))
        #expect(node.engine.isSynced == !donorSkips)
        #expect(node.engine.waits.held.holdsStarts(before: stream) == !donorSkips)
        #expect(node.engine.hasWaits == donorSkips)
    }
}
