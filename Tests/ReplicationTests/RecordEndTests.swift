import ACSReplicatedData
import Testing
import Transport

@Suite("A create that has not seen an earlier record")
struct RecordEndTests {
    private let wall: WallReading = WallReading(milliseconds: 50, isAgreed: true)
    /// It expires at 10. A renewal moves that to 100, and another node creates the id at 20.
    private let old: UserRecord
    private let renewed: UserRecord
    private let new: UserRecord

    init() throws {
        func expiry(_ time: Int64) -> FieldChanges {
            FieldChanges([(UserRecord.expiryName, FieldValue(.timestamp(milliseconds: time)))])
        }
        old = try Writer(1, at: 2).write(expiry(10), to: Writer(1, at: 1).create(.add(100)))
        renewed = try Writer(1, at: 5).write(expiry(100), to: old)
        new = try Writer(2, at: 21).write(expiry(200), to: Writer(2, at: 20).create(.add(1)))
    }

    /// The record of a store that gets these versions in turn.
    private func stored(_ first: UserRecord, _ others: UserRecord...) throws -> UserRecord {
        let row: EncodedRow = others.reduce(EncodedRow(first)) {
            $0.merged(with: EncodedRow($1).meeting($0, at: wall).row)
        }
        return try #require(row.record)
    }

    private func isRescued(_ record: UserRecord, from other: UserRecord) -> Bool {
        ReplicaGC().rescues(
            EncodedRow(record), endedBy: EncodedRow(other), in: EncodedRow(record.merged(with: other)), on: NodeID(1),
            at: wall)
    }

    @Test("an expired record ends without a trace, also on a node that only merges")
    func expired() throws {
        let ended: UserRecord = try stored(old, new)
        #expect(ended.stock == 1 && old.merged(with: new).merged(with: ended) == ended)
        #expect(try stored(new, old) == new)
        #expect(old.conflicts(with: ended) == [] && !isRescued(old, from: ended))
    }

    @Test("a renewal counts if it follows the expired version, and an old copy ends nothing afterwards")
    func renewal() throws {
        let merged: UserRecord = try stored(new, old, renewed)
        #expect(merged.stock == 101)
        #expect(try stored(old, merged) == merged)
    }

    @Test("a renewal is rescued if a node without it has ended the record")
    func lateRenewal() throws { #expect(isRescued(renewed, from: try stored(old, new))) }

    @Test("a create by a clock that is ahead ends nothing")
    func wrongClock() throws { #expect(try stored(renewed, Writer(2, at: 9_000).create(.add(1))).stock == 101) }

    @Test("only a create without the record or its tombstone causes a rescue", arguments: [Int64(10), 9_000])
    func collected(upTo time: Int64) throws {
        var writer: Writer = Writer(2, at: 20)
        writer.terms.collectedUpTo = HybridTime(milliseconds: time)
        #expect(isRescued(renewed, from: try writer.create()))
        #expect(!isRescued(renewed, from: try writer.create(over: renewed)))
        #expect(!isRescued(renewed, from: try Writer(2, at: 20).create(over: Writer(2, at: 15).delete(renewed))))
    }
}
