@testable import ACSReplicatedData
import Testing
import Transport

@Suite("Lives, counters, sets and conflicts")
struct RecordWritingTests {
    private func rejection(_ changes: FieldChanges, to record: UserRecord, on node: Int = 1) -> FieldRejection.Cause? {
        let writer = Writer(node, at: 99)
        do { _ = try record.applying(changes, at: writer.stamp, writer.terms) } catch { return error.cause }
        return nil
    }

    @Test("no update of a deleted record shows in its successor, whatever its time", arguments: [false, true])
    func successor(isCollected: Bool) throws {
        let first = try Writer(1, at: 1).create(.stock(5))
        var late = first
        for (time, changes) in zip(Int64(90)..., [FieldChanges.name("late"), .add(1), .edit(adding: ["late"])]) {
            late = try Writer(2, at: time).write(changes, to: late)
        }
        let tombstone = Writer(1, at: 2).delete(first)
        var writer = Writer(1, at: 3)
        if isCollected { writer.terms.collectedUpTo = tombstone.latestStamp.time }
        let second = try writer.create(over: isCollected ? nil : tombstone)
        #expect(second.merged(with: late).showsSame(as: second))
        #expect(late.merged(with: tombstone).values.isEmpty)
    }

    @Test("two creates are one record, and a default beats no written value")
    func twoCreates() throws {
        let (first, second) = (try Writer(1, at: 1).create(.name("paid")), try Writer(2, at: 2).create(.stock(5)))
        let merged = first.merged(with: second)
        #expect(merged.name == "paid" && merged.stock == 5 && merged.createdAtMilliseconds == 2)
        #expect(first.conflicts(with: second) == [])
    }

    @Test("a value that has lost to a concurrent create shows once a delete ends that one")
    func hiddenValue() throws {
        let first = try Writer(1, at: 1).create()
        let updated = try Writer(1, at: 9).write(.name("first"), to: first)
        let both = updated.merged(with: try Writer(2, at: 3).create(.name("second")))
        #expect(both.name == "first" && both.merged(with: Writer(3, at: 2).delete(first)).name == "second")
    }

    @Test("increments add up, and count on top of an assignment that has not seen them")
    func counter() throws {
        let start = try Writer(1, at: 1).create(.stock(100))
        let (a, b) = (
            try Writer(1, at: 2).write(.add(-20), to: start), try Writer(2, at: 3).write(.add(-30), to: start)
        )
        #expect(a.merged(with: b).stock == 50 && a.conflicts(with: b) == [])
        let assigned = try Writer(3, at: 4).write(.stock(200), to: a)
        #expect(assigned.stock == 200 && assigned.merged(with: a).merged(with: b).stock == 170)
    }

    @Test("bounds judge the local result, and allow a step towards the range")
    func bounds() throws {
        let (start, below) = (try Writer(1, at: 1).create(.stock(5)), try Writer(1, at: 1).create(.stock(-9)))
        let causes = [-6, -5, 5, 6].map { rejection(.add($0, within: 0...10), to: start) }
        #expect(causes == [.below(0), nil, nil, .above(10)])
        #expect(rejection(.add(1, within: 0...10), to: below) == nil)
        #expect(rejection(.add(-1, within: 0...10), to: below) == .below(0))
    }

    @Test("a write that overflows is rejected, and a merge stops at the end", arguments: [Int64.max, .min])
    func overflow(end: Int64) throws {
        let start = try Writer(1, at: 1).create()
        let (a, b) = (
            try Writer(1, at: 2).write(.add(end), to: start), try Writer(2, at: 3).write(.add(end), to: start)
        )
        #expect(rejection(.add(end.signum()), to: a, on: 3) == (end > 0 ? .above(end) : .below(end)))
        #expect(a.merged(with: b).stock == end)
        // The share wraps around.
        let reset = try Writer(1, at: 4).write(.stock(0), to: a.merged(with: b))
        #expect(try Writer(1, at: 5).write(.add(end), to: reset).stock == end)
    }

    @Test("a set that a merge has made too large is shown whole, and can only shrink")
    func tooLarge() throws {
        let elements = (100..<180).map { "\($0)" + String(repeating: "x", count: 1_000) }
        let start = try Writer(1, at: 1).create()
        #expect(rejection(.edit(adding: elements), to: start) == .tooLarge)
        let merged = try Writer(1, at: 2).write(.edit(adding: Array(elements[..<40])), to: start)
            .merged(with: Writer(2, at: 2).write(.edit(adding: Array(elements[40...])), to: start))
        #expect(merged.isValid && merged.tags == StringSet(elements))
        #expect(rejection(.edit(adding: ["a"]), to: merged) == .tooLarge)
        #expect(rejection(.edit(removing: [elements[0]]), to: merged) == nil)
    }

    @Test("a set has one text, and is read from any spelling")
    func stringSet() {
        let set = StringSet(["é", "b", "", "\"\\/\n\u{1}", "😀", "b"])
        #expect(set.value.content == .json(#"["","\"\\/\n\u0001","b","é","😀"]"#))
        let spelled = #" [ "\ud83d\ude00" , "\u00E9","b", "b","", "\"\\\/\u000a\u0001" ]"#
        #expect(StringSet(set.value) == set && StringSet(FieldValue(.json(spelled))) == set)
        #expect(StringSet(["é"]) != StringSet(["e\u{301}"]))
        for text in ["{}", "[1]", #"["a",]"#, #"["a" "b"]"#, #"["a""#, #"[["a"]]"#, #"["\x"]"#, #"["\u12"]"#, ""] {
            #expect(StringSet(FieldValue(.json(text))) == nil, "\(text)")
        }
        #expect(StringSet(FieldValue(.string("[]"))) == nil && StringSet(FieldValue.null) == nil)
    }

    @Test("both sides find the same conflict, with a write as with a delete")
    func conflicts() throws {
        let start = try Writer(1, at: 1).create(.name("start"))
        let lost = try Writer(2, at: 2).write(.name("lost"), to: start)
        let winners = [try Writer(1, at: 3).write(.name("kept"), to: start), Writer(1, at: 3).delete(start)]
        for (winner, kept) in zip(winners, [FieldValue(.string("kept")), .null]) {
            let expected = Conflict(
                key: Product.key, field: Product.name, lost: lost[Product.name], kept: kept, stamp: lost.latestStamp)
            #expect(lost.conflicts(with: winner) == [expected] && winner.conflicts(with: lost) == [expected])
        }
        #expect(try lost.conflicts(with: Writer(1, at: 3).write(.name("lost"), to: start)) == [])
    }

    @Test("a delete from before the watermark, which the cluster has never seen, leaves a conflict")
    func conflictBelowFloor() throws {
        let start = try Writer(1, at: 1).create(.name("start"))
        let lost = try Writer(1, at: 3).write(.name("lost"), to: start)
        let winner = try Writer(2, at: 4).create(over: Writer(2, at: 2).delete(start))
        let collected = EncodedRow(Writer(1, at: 5).delete(start))
        let floor = try #require(Watermark().collecting([collected], superseded: VersionVector(), by: NodeID(1)))
        let merged = lost.merged(with: winner)
        #expect(lost.conflicts(with: winner, in: merged, floor).map(\.lost) == [lost[Product.name]])
        #expect(winner.conflicts(with: lost, in: merged, floor) == [], "an arriving copy may be of a collected record")
        let rejoining = lost.conflicts(with: winner, in: merged, Watermark(), missed: floor)
        #expect(rejoining == [] && lost.losesOldValues(to: winner, in: merged) { floor.covers($0) }, "it is rescued")
    }

    @Test("an element conflicts with its removal, and not with another add of it")
    func setConflicts() throws {
        let start = try Writer(1, at: 1).create()
        let added = try Writer(1, at: 2).write(.edit(adding: ["x"]), to: start)
        let removed = try Writer(2, at: 3).write(.edit(removing: ["x"]), to: start)
        #expect(added.conflicts(with: removed).map(\.lost) == [StringSet(["x"]).value])
        #expect(try added.conflicts(with: Writer(2, at: 3).write(.edit(adding: ["x", "y"]), to: start)) == [])
    }
}
