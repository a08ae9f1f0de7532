@testable import ACSReplicatedData
import ACSTestSupport
import Testing
import Transport

@Suite("The merge of records with lives")
struct RecordMergeTests {
    private typealias Field = UserRecord.Field

    private func decode(_ bytes: [UInt8]) -> UserRecord? {
        var reader = ByteReader(bytes)
        return (try? RowCodec.decode(from: &reader))?.record
    }

    /// Returns the merge of the first two.
    private func expectLaws(_ a: UserRecord, _ b: UserRecord, _ c: UserRecord) -> UserRecord {
        let ab = a.merged(with: b)
        let laws = [
            ab == b.merged(with: a), a.merged(with: a) == a, ab.merged(with: a) == ab,
            ab.merged(with: c) == a.merged(with: b.merged(with: c)),
        ]
        #expect(laws == [true, true, true, true])
        return ab
    }

    @Test("the name of a deleter is no life beside a concurrent create")
    func deleter() {
        let stamps = (1...3).map { Stamp(time: HybridTime(milliseconds: $0), origin: NodeID(UInt64($0))) }
        let key = RowKey(.record, "things/one")
        let deleted = UserRecord(key: key, presence: Register(.deleted, stamps[1])).naming(deleter: "all")
        let created = UserRecord(
            key: key, presence: Register(.created(atMilliseconds: 0), stamps[2]), since: stamps[0])
        #expect(deleted.isDeleted(by: "all") && !deleted.isDeleted(by: "owner:ann"))
        let merged = created.merged(with: deleted)
        #expect(!merged.isDeleted(by: "all") && merged.earlierLives.isEmpty && merged.livesOfCreates.isEmpty)
    }

    @Test("merging is commutative, associative and idempotent, and the result survives encoding and parting")
    func laws() {
        var random = RandomRecords(seed: 1)
        var versions: Set<UInt8> = []
        for _ in 0..<1_000 {
            let merged = expectLaws(random.recordOfAnyForm(), random.recordOfAnyForm(), random.recordOfAnyForm())
            let bytes = RowCodec.encode(merged)
            #expect(decode(bytes) == merged && bytes.count <= 1 + merged.maxBodyBytes)
            let parts = merged.parts(maxBytes: 150).shuffled(using: &random.generator)
            let joined = parts.reduce(parts[0]) { $0.merged(with: $1) }
            #expect(joined == merged)
            versions.insert(merged.wireVersion)
        }
        #expect(versions == [3, 4])
    }

    @Test("the laws hold with many fields, and beyond the limit of marks")
    func fullRecords() {
        var random = RandomRecords(seed: 2)
        (random.names, random.markCount) = ((100..<500).map { "f\($0)" }, 2 * UserRecord.maxMarkCount)
        var (fieldCount, markCount) = (0, 0)
        for _ in 0..<20 {
            let merged = expectLaws(random.recordOfAnyForm(), random.recordOfAnyForm(), random.recordOfAnyForm())
            #expect(decode(RowCodec.encode(merged)) == merged)
            (fieldCount, markCount) = (max(fieldCount, merged.fields.shown.count), max(markCount, merged.marks.count))
        }
        #expect(fieldCount > UserRecord.maxFieldCount && markCount == UserRecord.maxMarkCount)
    }

    @Test("records of version 3 merge by the rule of that version, and keep its bytes", arguments: [4, 250])
    func oldForm(nameCount: Int) {
        var random = RandomRecords(seed: 3)
        random.names = (0..<nameCount).map { "f\($0)" }
        for _ in 0..<(8_000 / nameCount) {
            let (a, b) = (random.record(), random.record())
            let presence = a.presence.merged(with: b.presence)
            var latest: [String: Field] = [:]
            for field in a.fields + b.fields where field.stamp >= presence.stamp {
                let name = String(decoding: field.name, as: UTF8.self)
                let old = latest[name] ?? field
                let wins = old.stamp == field.stamp ? old.value.precedes(field.value) : old.stamp < field.stamp
                latest[name] = wins ? field : old
            }
            let expected = oldBody(presence, latest.sorted { $0.key < $1.key }.map(\.value))
            let merged = a.merged(with: b)
            #expect(merged.wireVersion == 3 && Array(RowCodec.encode(merged).dropFirst()) == expected)
        }
    }

    /// The record `things/one` as release 0.3.0 encodes it.
    private func oldBody(_ presence: Register<Presence>, _ fields: [Field]) -> [UInt8] {
        var bytes: [UInt8] = [presence.value == .deleted ? 0 : 1, 0, 10] + Array("things/one".utf8)
        presence.stamp.append(to: &bytes)
        if case .created(let time) = presence.value { bytes.append(bigEndian: UInt64(time)) }
        bytes.append(bigEndian: UInt16(fields.count))
        for field in fields {
            bytes.append(UInt8(field.name.count))
            bytes += field.name
            bytes.append(field.value.tag + (field.stamp == presence.stamp ? 0 : 128))
            if field.stamp != presence.stamp { field.stamp.append(to: &bytes) }
            bytes.append(UInt8(min(field.value.bytes.count, 255)))
            if field.value.bytes.count >= 255 { bytes.append(bigEndian: UInt32(field.value.bytes.count)) }
            bytes += field.value.bytes
        }
        return bytes
    }

    @Test("the decoder refuses registers and marks that no merge leaves")
    func otherForms() {
        let stamps = (1...3).map { Stamp(time: HybridTime(milliseconds: $0), origin: NodeID(UInt64($0))) }
        let presence = Register(Presence.created(atMilliseconds: 0), stamps[2])
        func field(_ name: String, life: Int = 2) -> Field {
            Field(name: ArraySlice(name.utf8), value: .null, stamp: stamps[2], life: stamps[life])
        }
        func bytes(since: Int = 1, _ fields: [Field] = [], entries: [Field] = [], marks: [Stamp] = []) -> [UInt8] {
            RowCodec.encode(
                UserRecord(
                    key: RowKey(.record, "things/one"), presence: presence, since: stamps[since], validFields: fields,
                    entries: entries, marks: marks))
        }
        #expect(decode(bytes([field("a"), field("b")], entries: [field("s.x")], marks: stamps)) != nil)
        // The form of version 4 for a record that version 3 can carry.
        var needless = Array(bytes().dropLast(16 + 3))
        stamps[2].append(to: &needless)
        let refused = [
            needless + [0, 0, 0], bytes([field("b"), field("a")]), bytes([field("a"), field("a")]),
            bytes([field("a", life: 1), field("a")]), bytes([field("a", life: 0)]), bytes([field("s.x")]),
            bytes(entries: [field("s")]), bytes(entries: [field("n+short")]), bytes(entries: [field(".x")]),
            bytes(entries: [field("s." + String(repeating: "x", count: StringSet.maxElementBytes + 1))]),
            bytes(marks: stamps.reversed()), bytes(marks: [stamps[0], stamps[0]]),
        ]
        for (index, bytes) in refused.enumerated() { #expect(decode(bytes) == nil, "\(index)") }
    }

    @Test("restamping keeps what a record shows and how it merges, and ends no life where times become equal")
    func restamped() {
        var random = RandomRecords(seed: 4)
        func doubled(_ stamp: Stamp) -> Stamp {
            Stamp(time: HybridTime(rawValue: stamp.time.rawValue * 2), origin: stamp.origin)
        }
        for _ in 0..<500 {
            let (a, b) = (random.recordOfAnyForm(), random.recordOfAnyForm())
            let moved = a.restamped(doubled)
            #expect(moved.showsSame(as: a) && moved.wireVersion == a.wireVersion)
            #expect(moved.merged(with: b.restamped(doubled)) == a.merged(with: b).restamped(doubled))
            let flat = a.restamped { Stamp(time: min($0.time, HybridTime(milliseconds: 1)), origin: $0.origin) }
            #expect(flat.fields.shown.map(\.name) == a.fields.shown.map(\.name))
            #expect(flat.entries.shown.map(\.name) == a.entries.shown.map(\.name))
        }
    }
}
