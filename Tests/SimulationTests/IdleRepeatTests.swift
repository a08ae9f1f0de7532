@testable import ACSReplicatedData
@testable import ACSSimulation
import Testing
import Transport

@Suite("The repeat of an undo that had nothing to do")
struct IdleRepeatTests {
    private let record = RowKey(.record, "things/one")
    private var nodes = (1...2).map { MemoryReplica(nodeID: NodeID($0 * 0x1111_1111_1111)) }
    private var milliseconds: Int64 = 1_000_000

    /// Both nodes have the record.
    init() {
        var state = GCState()
        for node in nodes { state.roster.admit(Roster.Replica(nodeID: node.nodeID, name: "node")) }
        for index in nodes.indices {
            nodes[index].gc = ReplicaGC(state)
            _ = nodes[index].restart(tick(), shareWriter: 100 + UInt64(index))
        }
        write(.create, on: 0)
        deliver(from: 0)
    }

    private mutating func tick() -> WallReading {
        milliseconds += 1_000
        return WallReading(milliseconds: milliseconds)
    }

    private mutating func write(_ action: RecordWrite.Action, on node: Int, key number: UInt64? = nil) {
        var write = RecordWrite(action, record)
        write.acceptsMissing = true
        if action != .delete { write.changes.values = [(ArraySlice("title".utf8), FieldValue(.integer(1)))] }
        let key = number.map { IdempotencyKey(hashOfKey: UInt128($0), fingerprint: $0) }
        _ = nodes[node].write([write], key: key, at: tick())
    }

    private mutating func deliver(from node: Int) {
        let rows = nodes[node].rows.values.sorted { $0.key < $1.key }
        _ = nodes[1 - node].merge(rows, at: tick())
    }

    private mutating func expectNothingAfterMeeting(from first: Int) {
        for turn in 0..<4 { deliver(from: (first + turn) % 2) }
        #expect(nodes[0].rows == nodes[1].rows)
        #expect(nodes[0].rows[record.text]?.header.isDeleted == true)
        #expect(nodes[0].rows.values.compactMap { $0.record.flatMap(Conflict.init) }.isEmpty)
    }

    @Test("It brings no deleted record back", arguments: [0, 1], [nil, 1] as [UInt64?])
    mutating func restoringRepeat(first: Int, keyOfDelete: UInt64?) {
        write(.delete, on: 0, key: keyOfDelete)
        write(.delete, on: 0, key: 2)
        write(.delete, on: 1, key: keyOfDelete)
        write(.restore, on: 1, key: 2)
        #expect(nodes[1].rows[record.text]?.header.isDeleted == false)
        expectNothingAfterMeeting(from: first)
    }

    @Test("It takes no other client's delete with it, although a restart precedes the receipt")
    mutating func deletingRepeat() throws {
        write(.delete, on: 0)
        write(.delete, on: 0, key: 1)
        write(.delete, on: 1, key: 1)
        for node in nodes.indices {
            _ = nodes[node].merge([try #require(nodes[1 - node].rows[record.text])], at: tick())
            _ = nodes[node].restart(tick(), shareWriter: 200 + UInt64(node))
        }
        expectNothingAfterMeeting(from: 0)
    }
}
