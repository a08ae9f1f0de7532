@testable import ACSReplicatedData
import Testing
import Transport

@Suite("A limit refuses a new write, and never undoes an accepted one")
struct FullRecordTests {
    private static let limit: Int = RecordLimits.standard.entryCount

    private func rejection(_ changes: FieldChanges, to record: UserRecord, on node: Int = 1) -> FieldRejection.Cause? {
        let writer = Writer(node, at: 99)
        do { _ = try record.applying(changes, at: writer.stamp, writer.terms) } catch { return error.cause }
        return nil
    }

    @Test("five shops that fill a record while they are apart leave its counter and its elements")
    func longOutage() throws {
        var start: UserRecord = try Writer(9, at: 1).create(.add(500))
        start = try Writer(9, at: 2).write(.edit(adding: ["staff"]), to: start)
        var merged: UserRecord = start
        for shop in 1...5 {
            let customers: [String] = (0..<3_400).map { "\(shop)-\($0)" }
            merged = merged.merged(with: try Writer(shop, at: 3).write(.edit(removing: customers), to: start))
        }
        #expect(merged.stock == 500 && merged.tags == StringSet(["staff"]) && merged.entryCount == 17_002)
        var reader = ByteReader(Array(EncodedRow(merged).bytes))
        let isDecoded: Bool = try RowCodec.decode(from: &reader).record == merged
        #expect(isDecoded)
        var rule: Compaction = .standard
        rule.retention = .seconds(7 * 86_400)
        let compacted: UserRecord? = merged.compacted(upTo: HybridTime(milliseconds: 4), rule)
        #expect(compacted?.entryCount == 3 && compacted?.showsSame(as: start) == true)
    }

    @Test("a record keeps every field, and travels whole")
    func manyFields() throws {
        let values: [RecordWrite.Value] = (0..<600).map { (ArraySlice("f\($0)".utf8), FieldValue(.integer(1))) }
        let record: UserRecord = try Writer(1, at: 2).write(FieldChanges(values), to: Writer(1, at: 1).create())
        #expect(record.name == "default" && record.values.count == 601)
        #expect([EncodedRow(record).packed].parts.compactMap(\.record) == [record])
    }

    @Test("a full record takes no new element, but removals, assignments and the increments of any node")
    func fullRecord() throws {
        let elements: [String] = (2..<Self.limit).map { "\($0)" }
        let nearly: UserRecord = try Writer(1, at: 2).write(
            .edit(adding: elements), to: Writer(1, at: 1).create(.add(1)))
        let full: UserRecord = try Writer(1, at: 3).write(.edit(adding: ["1"]), to: nearly)
        #expect(rejection(.edit(adding: ["new"]), to: full) == .tooManyEntries)
        for changes in [FieldChanges.edit(removing: ["1"]), .stock(0), .add(1)] {
            #expect(rejection(changes, to: full, on: 2) == nil)
        }
    }

    @Test("a full record takes the removals of elements that it got as one value")
    func removalsFromBase() throws {
        let elements: [String] = (0...Self.limit).map { String($0, radix: 36) }
        let start: UserRecord = try Writer(1, at: 1).create(FieldChanges([(Product.tags, StringSet(elements).value)]))
        #expect(try Writer(1, at: 2).write(.tags([]), to: start).entryCount == elements.count)
        #expect(rejection(.edit(removing: elements + ["unknown"]), to: start) == .tooManyEntries)
    }

    @Test("removals that take a quarter of the room under record_size wait for no retention", arguments: [36, 37])
    func shortOfRoom(room: Int) throws {
        var writer = Writer(1, at: 5)
        writer.terms.compaction = .standard
        let record: UserRecord = try writer.create(.edit(removing: ["ann", "ben", "eve"]))
        var rule: Compaction = .standard
        rule.retention = .seconds(7 * 86_400)
        rule.limits.contentBytes = record.contentBytes - 9 + room
        #expect(record.compactionTime(rule) == (room == 36 ? 5 : nil))
    }

    @Test("a store takes no merge that grows a record beyond its bounds")
    func bounds() throws {
        let rows: [EncodedRow] = try [["a"], ["a", "b"], ["a", "b", "c"]].map {
            EncodedRow(try Writer(1, at: 1).create(.edit(adding: $0)))
        }
        var (byCount, byBytes): (RecordLimits, RecordLimits) = (.standard, .standard)
        byCount.mergedCount = 3
        byBytes.mergedBytes = rows[1].bytes.count
        for limits in [byCount, byBytes] {
            #expect(limits.admits(rows[1], over: rows[0]) && !limits.admits(rows[2], over: rows[1]))
            #expect(limits.admits(rows[2], over: rows[2]) && !limits.admits(rows[2], over: nil))
        }
    }
}
