@testable import ACSReplicatedData
@testable import ACSReplication
import ACSTestSupport
import Testing
import Transport

@Suite("Whole batches")
struct WholeBatchTests {
    private func batch(_ name: String, count: Int, textBytes: Int = 100) -> [EncodedRow] {
        var rows = (0..<count).map { row(ByteString("\(name)\($0)"), text: String(repeating: "x", count: textBytes)) }
            .encoded
        rows.joinRows(from: 0)
        return rows
    }

    private func broadcasts(of rows: [EncodedRow], peers: [UInt64] = [2]) -> [[UInt8]] {
        var origin = readyEngine(peers: peers)
        let effects = origin.engine.committed(rows, at: .zero)
        #expect(origin.stats.pushedMessages == 0)
        return effects.compactMap { if case .broadcast(let message, _) = $0 { message } else { nil } }
    }

    private func merges(of arrivals: [[[UInt8]]]) -> [[EncodedRow]] {
        var receiver = readyEngine(node: 2, peers: [1])
        return arrivals.flatMap { messages in
            receiver.receive(messages.map { Arrival(message: $0, sender: address(1), delivery: .unicast) }, at: .zero)
        }.compactMap { if case .merge(_, let rows) = $0 { rows } else { nil } }
    }

    /// The merges of a peer that gets one packet at a time.
    private func merges(ofCommit rows: [EncodedRow]) -> [[EncodedRow]] { merges(of: broadcasts(of: rows).map { [$0] }) }

    @Test("small batches of a commit share a packet, and no message ends within one")
    func groupCommit() {
        let (a, b, c, d) = (batch("a", count: 3), batch("b", count: 3), batch("c", count: 3), batch("d", count: 40))
        #expect(merges(ofCommit: a + b + c + d + a) == [a + b, c, d, a])
    }

    @Test("a batch is whole up to a message of 32 KiB, and a larger one travels in full packets", arguments: [0, 1])
    func limit(excess: Int) {
        let bytes = { (rows: [EncodedRow]) in rows.reduce(ReplicationMessage.changesHeaderBytes) { $0 + $1.bytes.count }
        }
        var rows = batch("a", count: 200)
        while bytes(rows) < 32_000 { rows += batch("b\(rows.count)-", count: 1) }
        let last = (0...800).lazy.map { batch("c", count: 1, textBytes: $0) }
        rows += last.first { bytes(rows + $0) == Fragment.maxWholeBytes + excess } ?? []
        rows.joinRows(from: 0)
        let merged = merges(ofCommit: rows)
        #expect(bytes(rows) == Fragment.maxWholeBytes + excess && Array(merged.joined()) == rows)
        #expect(merged.count == (excess == 0 ? 1 : broadcasts(of: rows).count))
    }

    @Test("a batch whose rows need different versions is one message of the highest")
    func versions() throws {
        var random = RandomRecords(seed: 1)
        var rows = [EncodedRow(row("a")), EncodedRow(random.record("b", in: "products"))]
        rows.joinRows(from: 0)
        #expect(rows[0].wireVersion < rows[1].wireVersion && merges(ofCommit: rows) == [rows])
    }

    @Test("the merge of several messages tells the store where each of them ends")
    func ends() {
        let merged = merges(of: [broadcasts(of: batch("a", count: 20) + batch("b", count: 30))])
        #expect(merged.map { rows in rows.indices.filter { !rows[$0].isJoinedToNext } } == [[19, 49]])
    }

    @Test("in a large cluster a batch beyond a packet needs no exchange")
    func largeCluster() {
        #expect(broadcasts(of: batch("a", count: 40), peers: Array(2...32)).count > 1)
    }
}
