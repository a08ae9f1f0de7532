@testable import ACSReplicatedData
@testable import ACSReplication
import ACSSimulation
import ACSSimulationSupport
import ACSTestSupport
import Testing
import Transport

@Suite("Records of collections")
struct RecordTests {
    private func stamp(_ time: Int64) -> Stamp { Stamp(time: HybridTime(milliseconds: time), origin: NodeID(1)) }

    private func record(_ presence: Presence, _ time: Int64, _ fields: [String: String] = [:]) -> UserRecord {
        UserRecord(
            key: RowKey(.record, "things/one"), presence: Register(presence, stamp(time)),
            fields: fields.map { .init(name: ArraySlice($0.utf8), value: FieldValue(.string($1)), stamp: stamp(time)) })
    }

    private func decode(_ bytes: [UInt8]) -> EncodedRow? {
        var reader = ByteReader(bytes)
        return try? RowCodec.decode(from: &reader)
    }

    @Test(
        "merging is commutative, associative and idempotent, also with more fields than travel together",
        arguments: [4, 900])
    func laws(nameCount: Int) {
        var random = RandomRecords(seed: 1)
        random.names = (0..<nameCount).map { "f\($0)" }
        var fullCount = 0
        for _ in 0..<(20_000 / nameCount) {
            let (a, b, c) = (random.record(), random.record(), random.record())
            let ab = a.merged(with: b)
            #expect(ab == b.merged(with: a) && ab.merged(with: a) == ab && a.merged(with: a) == a)
            #expect(ab.merged(with: c) == a.merged(with: b.merged(with: c)))
            #expect(decode(RowCodec.encode(ab))?.record == ab)
            if ab.fields.count > UserRecord.maxFieldCount { fullCount += 1 }
        }
        #expect((fullCount > 0) == (nameCount > UserRecord.maxFieldCount))
    }

    @Test("no field returns after a delete and a create that lacks it")
    func createBeginsAnew() {
        let (first, again) = (
            record(.created(atMilliseconds: 1), 1, ["f": "old"]), record(.created(atMilliseconds: 3), 3)
        )
        #expect(first.merged(with: record(.deleted, 2).merged(with: again)) == again)
    }

    @Test("the decoder takes only the one encoding of a record", arguments: [false, true])
    func oneEncoding(hasLives: Bool) {
        var random = RandomRecords(seed: 2)
        var acceptedCount = 0
        for _ in 0..<(hasLives ? 2_000 : 10_000) {
            var bytes = RowCodec.encode(hasLives ? random.recordOfAnyForm() : random.record())
            #expect(decode(Array(bytes.dropLast(random.pick(bytes.count) + 1))) == nil)
            bytes[random.pick(bytes.count)] ^= 1 << random.pick(8)
            guard let row = decode(bytes), let record = row.record else { continue }
            acceptedCount += 1
            #expect(EncodedRow(record.rebuilt) == row)
        }
        #expect(acceptedCount > (hasLives ? 200 : 1_000))
    }

    @Test("each value is read as it was written")
    func values() {
        let integers: [Int64] = [0, 1, -1, 127, 128, -128, -129, 1 << 53 + 1, .max, .min]
        let others: [FieldValue.Content] = [
            .null, .boolean(false), .number(-1e300), .number(.leastNonzeroMagnitude), .string("\0"),
        ]
        for content in integers.map(FieldValue.Content.integer) + others {
            #expect(FieldValue(content).content == content)
        }
        #expect(integers.map { FieldValue(.integer($0)).bytes.count } == [0, 1, 1, 1, 2, 1, 2, 7, 8, 8])
        #expect(FieldValue(.number(-0.0)) == FieldValue(.number(0)))
        #expect(FieldValue(.string("7")).content(as: .integer) == .null)
        #expect([6, .max].map { FieldValue(.integer($0)).content(as: .number) } == [.number(6), .null])
        #expect([2, 2.5].map { FieldValue(.number($0)).content(as: .integer) } == [.integer(2), .null])
        #expect(FieldValue(tag: 99, bytes: [1]).content == nil)
    }

    @Test("a key has a valid name and an id of 1 to 200 characters, and hashes apart from a todo's")
    func keys() throws {
        let key = try #require(RowKey(collection: "a_1", id: "\u{301}/x"))
        #expect(key.collection == "a_1" && key.id.utf8.elementsEqual("\u{301}/x".utf8))
        #expect(RowKey(collection: "a", id: String(repeating: "😀", count: 200)) != nil)
        for (name, id) in [("a", ""), ("a", String(repeating: "x", count: 201)), ("A", "x"), ("1", "x"), ("a/b", "x")] {
            #expect(RowKey(collection: name, id: id) == nil)
        }
        let hasher = RowHasher(key0: 1, key1: 2)
        #expect(hasher.keyHash(key) != hasher.keyHash(RowKey(.todo, key.text)))
    }

    @Test("a record that is larger than a message arrives whole by a walk", arguments: [false, true])
    func largeRecord(isEmpty: Bool) throws {
        let text = String(repeating: "x", count: FieldValue.maxBytes)
        let large = record(
            .created(atMilliseconds: 1), 1, .init(uniqueKeysWithValues: (0..<20).map { ("f\($0)", text) }))
        var (left, right) = (MemoryReplica(nodeID: NodeID(1)), MemoryReplica(nodeID: NodeID(2)))
        let wall = WallReading(milliseconds: 9)
        _ = right.merge([EncodedRow(large), EncodedRow(row("todo"))], at: wall)
        if !isEmpty { _ = left.merge([EncodedRow(row("other"))], at: wall) }
        let pair = try WalkPair.run(&left, &right)
        #expect(left.summary == right.summary && left.rows.values.compactMap(\.record) == [large])
        #expect(pair.toInitiator.allSatisfy { $0.count < EncodedRow.maxPartBytes + 2_000 })
    }

    @Test("todos and records share no message, so that listeners of any release read those with todos")
    func messages() throws {
        var own = OwnStream(StreamID(origin: NodeID(1), start: 1), ReplicationConfiguration())
        let rows = [EncodedRow(row("a")), EncodedRow(record(.deleted, 1)), EncodedRow(row("b"))]
        let messages = own.number(rows, maxBatchBytes: 0).map(\.whole)
        #expect(messages.map(\.first) == [1, 3, 1])
        #expect(throws: ReplicationMessage.Failure.unknownRecord) {
            try ReplicationMessage.decode([1] + messages[1].dropFirst())
        }
    }

    @Test("records of the two forms share no message")
    func messagesWithLives() throws {
        let old = record(.created(atMilliseconds: 1), 1)
        let new = UserRecord(key: old.key, presence: old.presence, since: .least)
        var own = OwnStream(StreamID(origin: NodeID(1), start: 1), ReplicationConfiguration())
        let messages = own.number([old, new, new, old].map { EncodedRow($0) }, maxBatchBytes: 0).map(\.whole)
        #expect(messages.map(\.first) == [3, 4, 3])
        #expect(throws: ReplicationMessage.Failure.unknownRecord) {
            try ReplicationMessage.decode([3] + messages[1].dropFirst())
        }
    }
}
