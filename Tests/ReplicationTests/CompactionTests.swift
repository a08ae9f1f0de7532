@testable import ACSReplicatedData
import Testing
import Transport

@Suite("Compaction of sets and counters")
struct CompactionTests {
    private static let always = HybridTime(rawValue: .max)

    private static func writer(_ node: Int, at time: Int64, process: UInt64? = nil) -> Writer {
        var writer = Writer(node, at: time)
        writer.terms.compaction = .eager
        writer.terms.writer = process ?? writer.terms.writer
        return writer
    }

    /// A writer of version 4 in a collection without history.
    private static func unmarked(_ node: Int, at time: Int64) -> Writer {
        var writer = Writer(node, at: time)
        writer.terms.keepsHistory = false
        return writer
    }

    /// Three nodes write, restart, merge old versions and compact. Each version has a twin that was never compacted.
    private func history(seed: UInt64) throws -> [(real: UserRecord, twin: UserRecord)] {
        var generator = SeededGenerator(seed: seed)
        func pick(_ count: Int) -> Int { Int.random(in: 0..<count, using: &generator) }
        var nodes: [(real: UserRecord, twin: UserRecord)] = try (1...3).map {
            let record: UserRecord = try Self.writer(seed.isMultiple(of: 2) ? 1 : $0, at: 1).create()
            return (record, record)
        }
        var versions: [(real: UserRecord, twin: UserRecord)] = nodes
        var processes: [UInt64] = [100, 200, 300]
        for time in Int64(2)...80 {
            let index: Int = pick(3)
            func merge(_ other: (real: UserRecord, twin: UserRecord)) {
                nodes[index] = (nodes[index].real.merged(with: other.real), nodes[index].twin.merged(with: other.twin))
            }
            if pick(3) == 0 { processes[index] += 1 }
            let writer: Writer = Self.writer(index + 1, at: time, process: pick(4) == 0 ? nil : processes[index])
            switch pick(40) {
            case 0:
                let record: UserRecord = try writer.create(over: nodes[index].twin)
                nodes[index] = (record, record)
            case 1..<8: merge(versions[pick(versions.count)])
            case 8..<14:
                for other in nodes { merge(other) }
                let old: UserRecord = nodes[index].real
                guard let new = old.compacted(upTo: HybridTime(milliseconds: time - Int64(pick(9))), .eager) else {
                    break
                }
                #expect(new.lastingBytes == old.lastingBytes && new.entryCount < old.entryCount, "seed \(seed)")
                #expect(old.merged(with: new) == new && old.conflicts(with: new).isEmpty, "seed \(seed)")
                nodes[index].real = new
            default:
                let element: [String] = ["\(pick(5))"]
                let all: [FieldChanges] = [
                    .add(time), .add(-time), .add(1), .stock(time), .edit(adding: element), .edit(removing: element),
                    .edit(adding: ["x"], removing: element), FieldChanges([(Product.tags, StringSet(element).value)]),
                ]
                let changes: FieldChanges = all[pick(all.count)]
                nodes[index] = (
                    try writer.write(changes, to: nodes[index].real), try writer.write(changes, to: nodes[index].twin)
                )
            }
            versions.append(nodes[index])
        }
        return versions
    }

    @Test("merges stay a lattice, and show what they would show without compaction")
    func lattice() throws {
        var compactedCount: Int = 0
        for seed in UInt64(1)...40 {
            var generator = SeededGenerator(seed: seed)
            let versions: [(real: UserRecord, twin: UserRecord)] = try history(seed: seed)
            for (a, twin) in versions {
                let (b, other): (UserRecord, UserRecord) = try #require(versions.randomElement(using: &generator))
                let c: UserRecord = try #require(versions.randomElement(using: &generator)).real
                let both: UserRecord = a.merged(with: b)
                try #require(both.showsSame(as: twin.merged(with: other)), "seed \(seed)")
                try #require(both == b.merged(with: a) && both.merged(with: a) == both, "seed \(seed)")
                try #require(both.merged(with: c) == a.merged(with: b.merged(with: c)), "seed \(seed)")
                let parts: [UserRecord] = a.parts(maxBytes: 300).shuffled(using: &generator)
                try #require(parts.reduce(b) { $0.merged(with: $1) } == both, "seed \(seed)")
                var reader = ByteReader(Array(EncodedRow(a).bytes))
                try #require(RowCodec.decode(from: &reader).record == a)
                let moved: UserRecord = a.restamped {
                    Stamp(time: HybridTime(rawValue: $0.time.rawValue / 2), origin: $0.origin)
                }
                try #require(moved.showsSame(as: a) && moved.entryCount == a.entryCount, "seed \(seed)")
                if a.entryCount < twin.entryCount { compactedCount += 1 }
            }
        }
        #expect(compactedCount > 500)
    }

    @Test("two sides that compact without each other keep all writes, and a stale copy brings nothing back")
    func apart() throws {
        let start: UserRecord = try Self.writer(3, at: 1).create(.tags(["old 1", "old 2", "stays"]))
        let sides: [UserRecord] = try [1, 2].map { (node: Int) in
            var record: UserRecord = try Self.writer(node, at: 2).write(.edit(removing: ["old \(node)"]), to: start)
            record = try Self.writer(node, at: 3).write(.edit(adding: ["new \(node)"]), to: record)
            for time in Int64(4)...9 {
                record = try Self.writer(node, at: time, process: UInt64(100 * node) + UInt64(time)).write(
                    .add(1), to: record)
            }
            return try #require(record.compacted(upTo: Self.always, .eager))
        }
        let merged: UserRecord = sides[0].merged(with: sides[1]).merged(with: start)
        #expect(merged.tags == StringSet(["new 1", "new 2", "stays"]) && merged.stock == 12 && merged.entryCount == 5)
        #expect(sides[0].conflicts(with: sides[1]).isEmpty && !start.mayLoseElement(in: merged, on: start.life.origin))
    }

    @Test("a summed correction stays out, also with the earlier life that a stale copy gives it")
    func correctionOfEarlierLife() throws {
        let (first, second) = (try Self.writer(1, at: 1).create(), try Self.writer(2, at: 2).create())
        func correction(at time: Int64, life: Stamp) -> UserRecord.Field {
            let stamp = Stamp(time: HybridTime(milliseconds: time, counter: 0), origin: Stamp.least.origin)
            let name = UserRecord.EntryKind.share.name(Product.stock, UInt64(time))
            return UserRecord.Field(name: name, value: FieldValue(.integer(-1)), stamp: stamp, life: life)
        }
        let stale = first.merged(with: second).writing([], entries: [correction(at: 3, life: first.life)])
        let whole = stale.writing([], entries: [3, 4].map { correction(at: $0, life: second.life) })
        let summed: UserRecord = try #require(whole.compacted(upTo: Self.always, .eager))
        #expect(summed.entryCount == 1 && summed.stock == -2)
        #expect(summed.merged(with: stale) == summed)
    }

    @Test("a copy of a disk counts once, whatever its clock, until its twin has nine later shares", arguments: [8, 9])
    func copiedDisk(startCount: Int) throws {
        let created: UserRecord = try Self.writer(1, at: 1).create()
        let image: UserRecord = try Self.writer(1, at: 2, process: 100).write(.add(1), to: created)
        var twin: UserRecord = image
        for start in 1...startCount {
            twin = try Self.writer(1, at: Int64(10 * start), process: UInt64(100 + start)).write(.add(1), to: twin)
        }
        var rule: Compaction = .standard
        rule.minShareCount = 1
        let swept: UserRecord = twin.compacted(upTo: Self.always, rule) ?? twin
        let reverted: UserRecord = try Self.writer(1, at: 3, process: 200).write(.add(1_000), to: image)
        #expect(swept.entryCount == 9)
        // The second history is the manual's exception. The sum cannot tell this share from one that it contains.
        #expect(swept.merged(with: reverted).stock == (startCount == 8 ? 1_009 : 10))
    }

    @Test("a later version of a share, which its writer has lost, does not count beside the sum")
    func forgottenShare() throws {
        let created: UserRecord = try Self.writer(1, at: 1).create()
        let durable: UserRecord = try Self.writer(1, at: 2, process: 100).write(.add(100), to: created)
        let sent: UserRecord = try Self.writer(1, at: 3, process: 100).write(.add(1), to: durable)
        let restarted: UserRecord = try Self.writer(1, at: 4, process: 101).write(.add(10), to: durable)
        let swept: UserRecord = try #require(restarted.compacted(upTo: Self.always, .eager))
        #expect(swept.merged(with: sent).stock == 110)
    }

    @Test("a sum does not reach the next share when a restamp makes the times of a millisecond equal")
    func restampedSum() throws {
        var record: UserRecord = try Self.writer(1, at: 1).create()
        for number in 2...4 as ClosedRange<Int64> {
            record = try Self.writer(1, at: number, process: UInt64(100 + number)).write(.add(1), to: record)
        }
        let counted: UserRecord = record.restamped {
            Stamp(time: HybridTime(milliseconds: $0.time.milliseconds, counter: 7), origin: $0.origin)
        }
        let swept: UserRecord = try #require(counted.compacted(upTo: Self.always, .eager))
        let moved: UserRecord = swept.restamped {
            Stamp(time: HybridTime(rawValue: $0.time.rawValue >> 16), origin: $0.origin)
        }
        #expect(moved.stock == 3)
    }

    @Test("a record with many writers keeps fewer shares of each", arguments: [(56, 9), (57, 8)])
    func manyWriters(nodeCount: Int, kept: Int) throws {
        var record: UserRecord = try Self.writer(1, at: 1).create()
        for number in 0..<10 * nodeCount {
            let writer: Writer = Self.writer(
                1 + number % nodeCount, at: Int64(2 + number), process: UInt64(100 + number))
            record = try writer.write(.add(1), to: record)
        }
        #expect(record.compacted(upTo: Self.always, .standard)?.entryCount == nodeCount * kept)
    }

    @Test("an addition that no replica had wins over a later removal that is compacted")
    func lateAddition() throws {
        let start: UserRecord = try Self.writer(1, at: 1).create()
        let away: UserRecord = try Self.writer(2, at: 2).write(.edit(adding: ["a"]), to: start)
        let removed: UserRecord = try Self.writer(1, at: 3).write(.edit(removing: ["a"]), to: start)
        let later: UserRecord = try Self.writer(1, at: 4).write(.edit(adding: ["b"]), to: removed)
        let compacted: UserRecord = try #require(later.compacted(upTo: Self.always, .eager))
        #expect(compacted.merged(with: away).merged(with: removed).tags == StringSet(["a", "b"]))
    }

    @Test("the cut of a snapshot cannot tell an addition that it has forgotten from one that was removed")
    func forgottenAddition() throws {
        let start: UserRecord = try Self.writer(1, at: 1).create()
        let added: UserRecord = try Self.writer(1, at: 2).write(.edit(adding: ["a"]), to: start)
        let removed: UserRecord = try Self.writer(1, at: 3).write(.edit(removing: ["a"]), to: added)
        let versions: [UserRecord] = try [start, removed].map { (before: UserRecord) in
            var record: UserRecord = try Self.writer(1, at: 4).write(.edit(removing: ["b"]), to: before)
            record = try Self.writer(1, at: 5).write(.edit(adding: ["c"]), to: record)
            return try #require(record.compacted(upTo: Self.always, .eager))
        }
        #expect(versions[0].entries == versions[1].entries)
        #expect(versions.map { $0.merged(with: added).tags } == [StringSet(["c"]), StringSet(["c"])])
        // Only the writer knows that the cut is later than its own last write.
        let merged: UserRecord = versions[0].merged(with: added)
        #expect(added.mayLoseElement(in: merged, on: added.latestStamp.origin))
        #expect(!added.mayLoseElement(in: merged, on: NodeID(99)))
    }

    @Test("a removal of version 4 keeps its element out, and a copy in doubt is rescued")
    func oldForm() throws {
        let stale: UserRecord = try Writer(1, at: 1).create(.tags(["a"]))
        let removed: UserRecord = try Writer(2, at: 2).write(.edit(removing: ["a"]), to: stale)
        let later: UserRecord = try Self.writer(2, at: 3).write(.edit(adding: ["b"]), to: removed)
        let merged: UserRecord = try #require(later.compacted(upTo: Self.always, .eager)).merged(with: stale)
        #expect(removed.wireVersion == 4 && merged.wireVersion == 5 && merged.tags == StringSet(["b"]))
        let node = stale.life.origin
        #expect(stale.mayLoseElement(in: merged, on: node) && !removed.mayLoseElement(in: merged, on: node))
        let other: UserRecord = try Writer(1, at: 5).write(.edit(removing: ["x", "y"]), to: stale)
        #expect(try #require(other.compacted(upTo: Self.always, .eager)).merged(with: removed).tags == StringSet())
    }

    @Test("a new disk's addition cannot be told from one of version 4, so the cut for all nodes has to stay")
    func additionWithoutSeen() throws {
        let start: UserRecord = try Self.unmarked(1, at: 1).create()
        // Node 1 is either a new disk that has met nobody, or of release 0.5.0 and has replaced an addition of node 2.
        let replaced: UserRecord = try Self.unmarked(2, at: 2).write(.edit(adding: ["ben"]), to: start).withoutMarks
        let versions: [UserRecord] = try [start, replaced].map {
            try Self.unmarked(1, at: 3).write(.edit(adding: ["ben"]), to: $0).withoutMarks
        }
        #expect(versions[0] == versions[1])
        let removed: UserRecord = try Self.writer(3, at: 4).write(.edit(removing: ["ben"]), to: versions[0])
        let later: UserRecord = try Self.writer(3, at: 5).write(.edit(adding: ["eve"]), to: removed)
        let compacted: UserRecord = try #require(later.compacted(upTo: Self.always, .eager))
        let evicted: UserRecord = try Self.writer(4, at: 2).write(.edit(adding: ["ann"]), to: start)
        #expect(compacted.merged(with: replaced).tags == StringSet(["eve"]), "no removed element returns")
        let merged: UserRecord = compacted.merged(with: evicted)
        #expect(evicted.mayLoseElement(in: merged, on: evicted.latestStamp.origin), "the price: ann is only rescued")
    }

    @Test(
        "removals stay for the retention, unless the record is crowded",
        arguments: [(1, 100, 1_005), (1, 1_100, 5), (3_100, 100, 5)])
    func retention(living: Int, removed: Int, due: Int) throws {
        var rule: Compaction = .standard
        rule.retention = .seconds(1)
        let changes: FieldChanges = .edit(
            adding: (0..<living).map { "a\($0)" }, removing: (0..<removed).map { "b\($0)" })
        let record: UserRecord = try Self.writer(1, at: 5).create(changes)
        #expect(record.compactionTime(rule) == Int64(due))
        #expect(record.compacted(upTo: HybridTime(milliseconds: Int64(due - 1)), rule) == nil)
        #expect(record.compacted(upTo: HybridTime(milliseconds: Int64(due + 1)), rule)?.entryCount == living)
    }

    @Test("the queue has a limit, and its time stays until the sweep")
    func queue() throws {
        let record: UserRecord = try Self.writer(1, at: 5).create(.edit(removing: ["a", "b"]))
        var queue = CompactionQueue()
        let later: UserRecord = try Self.writer(1, at: 7).write(.add(1), to: record)
        queue.note([record, later].map { CompactionQueue.Place(of: $0, for: record.key, .eager) })
        let other: UserRecord = try Self.writer(1, at: 7).create(.edit(removing: ["a", "b"]))
        queue.note(
            (0..<CompactionQueue.maxCount).map {
                CompactionQueue.Place(of: other, for: RowKey(.record, ByteString("a/\($0)")), .eager)
            })
        #expect(queue.due(upTo: 5) == [record.key] && queue.due(upTo: 7).count == CompactionQueue.maxCount)
        let (place, compacted) = CompactionQueue.sweep(later, for: record.key, upTo: 5, .eager)
        queue.note([place])
        #expect(compacted?.entryCount == 2 && queue.earliest == 7)
    }
}
