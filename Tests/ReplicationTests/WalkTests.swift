@testable import ACSReplicatedData
@testable import ACSReplication
import ACSTestSupport
import Testing
import Transport

@Suite("Walks")
struct WalkTests {
    @Test("a responder refuses a copied database and another version")
    func refusals() throws {
        var responder = ReconciliationDonor(node: NodeID(1), isSynced: true)
        _ = responder.begin()
        let open = ReconciliationMessage.Open(
            node: NodeID(1), cluster: .tested, summary: .empty, topSums: [])
        let same = try responder.received(.open(open))
        #expect(same.messages == [ReconciliationMessage.refusal(.sameNode).encoded()])
        var other = ReconciliationDonor(node: NodeID(1), isSynced: true)
        let refused = try other.received(.foreignOpen(9...12))
        #expect(refused.messages == [ReconciliationMessage.refusal(.otherVersion).encoded()])
        var initiator = ReconciliationInitiator(node: NodeID(2))
        #expect(throws: ReconciliationError.refused(.busy)) { _ = try initiator.received(.refusal(.busy)) }
    }

    @Test("a message that does not fit the state ends the walk with an error")
    func unexpected() throws {
        let messages: [ReconciliationMessage] = [
            .finish, .rows([]), .wants([]), .digests([]), .sums([]), .done(isSynced: true),
            .accepted(wallMilliseconds: 5), .cluster(.tested),
            .push(.init(reachedEveryone: true, sender: NodeID(1), changes: [])),
        ]
        for message in messages {
            var responder = ReconciliationDonor(node: NodeID(1), isSynced: true)
            #expect(throws: ReconciliationError.malformed) { _ = try responder.received(message) }
        }
        for message in messages {
            var initiator = ReconciliationInitiator(node: NodeID(1))
            #expect(throws: ReconciliationError.malformed) { _ = try initiator.received(message) }
        }
    }

    @Test("every message is decoded as it was encoded", arguments: WalkMessageSamples.all)
    func roundTrip(message: ReconciliationMessage) throws {
        #expect(try ReconciliationMessage.decode(message.encoded()) == message)
    }
}

enum WalkMessageSamples {
    static var all: [ReconciliationMessage] {
        var random = RandomRows(seed: 9)
        let sums = (0..<256).map { _ in random.generator.next() }
        return [
            .open(
                .init(
                    node: NodeID(7),
                    cluster: .tested.founded, summary: TreeSummary(root: 99, count: 3),
                    topSums: sums)),
            .open(
                .init(
                    node: NodeID(7), cluster: .tested, summary: .empty, topSums: []
                )),
            .open(
                .init(
                    node: NodeID(7), cluster: .tested,
                    summary: TreeSummary(root: 99, count: 3), topSums: sums,
                    terms: ReconciliationTerms(ReconciliationPlan(), digest: 5, isRejoining: false),
                    resumeKey: RowKey(.record, "notes/é"))),
            .foreignOpen(6...9),
            .sums([.init(top: 3, sums: sums), .init(top: 255, sums: sums)]), .sums([]),
            .digests([BucketDigests(bucket: 65_535, entries: [.init(keyHash: 1, rowHash: .max)])]),
            .rows((0..<20).map { EncodedRow(random.row(key: ByteString("k\($0)"))) }), .rows([]),
            .wants([BucketWant(bucket: 2, keyHashes: [1, 2, 3])]), .finish, .done(isSynced: true),
            .done(isSynced: false), .done(.init(isSynced: true, hasAll: false)),
            .done(.init(isSynced: true, hasAll: true, hasSkipped: true)),
            .done(.init(isSynced: false, hasAll: true, rosterNamesAll: true)), .accepted(wallMilliseconds: .max),
            .digests(
                BucketDigests(bucket: 9, entries: (0..<9).map { .init(keyHash: 9 << 48 | $0 / 2, rowHash: $0) })
                    .parts(of: 3)),
            .refusal(.busy), .push(.init(reachedEveryone: true, sender: NodeID(4), changes: [1, 2, 3])),
            .cluster(.tested), .cluster(.tested.founded),
        ]
    }
}
