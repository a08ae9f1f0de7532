import ACSReplicatedData
import Testing
import Transport

@Suite("Conflicts without history, and of counters")
struct ConflictTests {
    private static func writer(_ node: Int, at time: Int64) -> Writer {
        var writer = Writer(node, at: time)
        writer.terms.keepsHistory = false
        return writer
    }

    private func write(_ changes: FieldChanges, to record: UserRecord, on node: Int, at time: Int64) throws
        -> UserRecord
    {
        try Self.writer(node, at: time).write(changes, to: record)
    }

    /// Both sides must find the same.
    private func lost(_ one: UserRecord, _ other: UserRecord) -> [FieldValue] {
        #expect(Set(one.conflicts(with: other)) == Set(other.conflicts(with: one)))
        return one.conflicts(with: other).map(\.lost)
    }

    private func text(_ value: String) -> FieldValue { FieldValue(.string(value)) }

    @Test("a first create has no marks, and loses with a trace to a create or a delete that has not seen it")
    func creates() throws {
        let clinic: UserRecord = try Self.writer(1, at: 1).create(.name("clinic"))
        let office: UserRecord = try Self.writer(2, at: 2).create(.name("office"))
        #expect(clinic.marks.isEmpty && lost(clinic, office) == [text("clinic")])
        #expect(lost(clinic, Self.writer(2, at: 3).delete(office)) == [text("clinic")])
        #expect(lost(clinic, Self.writer(2, at: 3).delete(clinic)) == [])
    }

    @Test("a record that only its creator writes needs no marks")
    func creator() throws {
        let start: UserRecord = try Self.writer(1, at: 1).create(.name("start"))
        let first: UserRecord = try write(.name("first"), to: start, on: 1, at: 2)
        let second: UserRecord = try write(.name("second"), to: first, on: 1, at: 4)
        #expect(second.marks.isEmpty && lost(start, second) == [] && lost(first, second) == [])
        #expect(try lost(write(.name("early"), to: first, on: 2, at: 3), second) == [text("early")])
        #expect(try lost(write(.name("late"), to: first, on: 2, at: 5), second) == [text("second")])
        #expect(try lost(write(.name("seen"), to: second, on: 2, at: 5), first) == [])
        #expect(try lost(Self.writer(2, at: 5).create(.name("rival")), second) == [text("second")])
    }

    @Test("the stale copies of a record that was updated without marks raise no conflict")
    func unmarkedPast() throws {
        var versions: [UserRecord] = [try Self.writer(1, at: 1).create(.name("v1"))]
        for node in 2...4 {
            let next: UserRecord = try write(.name("v\(node)"), to: versions[node - 2], on: node, at: Int64(node))
            versions.append(next.withoutMarks)
        }
        let last: UserRecord = versions[3]
        let tombstone: UserRecord = Self.writer(5, at: 9).delete(last)
        let later: [UserRecord] = try [
            last, write(.name("new"), to: last, on: 5, at: 9), write(.add(1), to: last, on: 5, at: 9), tombstone,
            tombstone.withoutMarks, Self.writer(5, at: 10).create(over: tombstone.withoutMarks),
        ]
        for old in versions {
            for new in later { #expect(lost(old, new) == [], "\(old) and \(new)") }
            #expect(try lost(write(.add(1), to: old, on: 6, at: 8), later[1]) == [])
        }
    }

    @Test("an update with marks loses with a trace to writes without them")
    func markedLoser() throws {
        let start: UserRecord = try Self.writer(1, at: 1).create(.name("start"))
        let loser: UserRecord = try write(.name("lost"), to: start, on: 2, at: 2)
        let winner: UserRecord = try write(.name("kept"), to: start, on: 1, at: 3).withoutMarks
        #expect(lost(loser, winner) == [text("lost")])
        #expect(try lost(loser, write(.name("next"), to: winner, on: 1, at: 4)) == [text("lost")])
    }

    @Test("the nodes' own records get no marks, and have no conflicts")
    func ownRecords() throws {
        let versions: [UserRecord] = try [1, 2].map { (node: Int) -> UserRecord in
            let writer: Writer = Self.writer(node, at: 1)
            let empty = UserRecord(
                creating: .sharedDeclarations, atMilliseconds: 1, over: nil, at: writer.stamp, writer.terms)
            return try write(.name("of \(node)"), to: empty, on: node, at: 2)
        }
        #expect(versions[0].marks.isEmpty && lost(versions[0], versions[1]) == [])
    }

    @Test(
        "an assignment conflicts with the increments that it has not seen", arguments: [2, 4] as [Int64],
        [7, 10] as [Int64])
    func assignment(saleTime: Int64, count: Int64) throws {
        let start: UserRecord = try Self.writer(1, at: 1).create(.stock(10))
        let sold: UserRecord = try write(.add(-4), to: start, on: 2, at: saleTime)
        let counted: UserRecord = try write(.stock(count), to: start, on: 1, at: 3)
        let expected = Conflict(
            key: Product.key, field: Product.stock, lost: FieldValue(.integer(count)),
            kept: FieldValue(.integer(count - 4)), stamp: counted.latestStamp, isAssignment: true)
        #expect(sold.conflicts(with: counted) == [expected] && counted.conflicts(with: sold) == [expected])
        let later: UserRecord = try write(.add(-1), to: counted, on: 1, at: 5)
        #expect(later.conflicts(with: sold).map(\.ownKey) == [expected.ownKey] && lost(later, sold) == [expected.lost])
    }

    @Test("it does not with those that it has seen, that have seen it or an equal one, or that cancel out")
    func undisturbedAssignment() throws {
        let start: UserRecord = try Self.writer(1, at: 1).create(.stock(10))
        let sold: UserRecord = try write(.add(-3), to: start, on: 2, at: 2)
        let counted: UserRecord = try write(.stock(50), to: sold, on: 1, at: 3)
        #expect(try lost(counted, write(.name("other"), to: sold, on: 2, at: 4)) == [])
        let sales: [UserRecord] = try [2, 3].map { try write(.add(-1), to: counted, on: $0, at: 4) }
        #expect(lost(sales[0], sales[1]) == [] && lost(sales[0], sold) == [])
        let equal: UserRecord = try write(.stock(50), to: sold, on: 4, at: 5)
        #expect(lost(equal, sales[0]) == [])
        let returned: UserRecord = try write(.add(1), to: write(.add(-1), to: sold, on: 3, at: 4), on: 3, at: 5)
        #expect(lost(counted, returned) == [])
        let created: [UserRecord] = try [1, 2].map { try Self.writer($0, at: 1).create(.add(1)) }
        #expect(lost(created[0], created[1]) == [], "nobody has assigned this counter")
    }

    /// A version, and the names that have gone into it.
    private struct Copy {
        var record: UserRecord?
        var known: Set<FieldValue> = []
    }

    @Test("in random histories, each name is shown, replaced by a write that has seen it, or listed", arguments: 1...50)
    func randomHistories(seed: Int) throws {
        var generator = SeededGenerator(seed: UInt64(seed))
        var copies: [Copy] = Array(repeating: Copy(), count: 3)
        var (replaced, listed): (Set<FieldValue>, Set<FieldValue>) = ([], [])
        func merge(_ from: Int, into to: Int) {
            copies[to].known.formUnion(copies[from].known)
            guard let theirs = copies[from].record else { return }
            listed.formUnion(copies[to].record?.conflicts(with: theirs).map(\.lost) ?? [])
            copies[to].record = copies[to].record?.merged(with: theirs) ?? theirs
        }
        for time in 1...40 as ClosedRange<Int64> {
            let node: Int = Int.random(in: 0..<3, using: &generator)
            let (writer, old): (Writer, UserRecord?) = (Self.writer(node + 1, at: time), copies[node].record)
            let choice: Int = Int.random(in: 0..<6, using: &generator)
            guard choice < 3 else {
                merge(Int.random(in: 0..<3, using: &generator), into: node)
                continue
            }
            if let old, !old.isDeleted {
                replaced.insert(old[Product.name])
                copies[node].record = choice == 0 ? writer.delete(old) : try writer.write(.name("\(time)"), to: old)
            } else {
                copies[node].record = try writer.create(.name("\(time)"), over: old)
            }
            if copies[node].record?.isDeleted == false { copies[node].known.insert(text("\(time)")) }
        }
        for node in 1...2 { merge(node, into: 0) }
        let shown: FieldValue? = copies[0].record?[Product.name]
        #expect(copies[0].known.subtracting(replaced).subtracting(listed).allSatisfy { $0 == shown })
    }
}
