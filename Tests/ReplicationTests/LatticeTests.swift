@testable import ACSReplicatedData
import ACSSimulation
import ACSSimulationSupport
import ACSTestSupport
import Testing
import Transport

@Suite("A row is a lattice")
struct LatticeTests {
    /// The random stamps lie before the end of the take-over, around it, and after it.
    private static let starts: [Int64] = [0, Row.takeOverEnd.milliseconds - 2, Row.takeOverEnd.milliseconds]

    @Test("merging is commutative, associative and idempotent, and keeps rows valid", arguments: starts)
    func laws(start: Int64) {
        var random = RandomRows(seed: 1)
        for _ in 0..<50_000 {
            let (a, b, c) = (
                random.row().moved(by: start), random.row().moved(by: start), random.row().moved(by: start)
            )
            #expect(a.isValid && b.isValid)
            let ab = a.merged(with: b)
            #expect(ab == b.merged(with: a), "\(a) \(b)")
            #expect(ab.merged(with: c) == a.merged(with: b.merged(with: c)), "\(a) \(b) \(c)")
            #expect(a.merged(with: a) == a)
            #expect(ab.merged(with: a) == ab)
            #expect(ab.isValid)
        }
    }

    @Test("the later presence wins whole, and under one presence no newer register is lost")
    func nothingNewerIsLost() {
        var random = RandomRows(seed: 2)
        for _ in 0..<50_000 {
            let (a, b) = (random.row(), random.row())
            let merged = a.merged(with: b)
            #expect(merged.presence.stamp == max(a.presence.stamp, b.presence.stamp))
            if a.presence.stamp > b.presence.stamp { #expect(merged == a, "\(a) \(b)") }
            for row in [a, b] where row.presence.stamp == merged.presence.stamp {
                if let text = row.text, !merged.isDeleted || text.stamp >= merged.presence.stamp {
                    #expect(merged.text.map { $0.stamp >= text.stamp } == true, "\(a) \(b)")
                }
                if let completed = row.completed, !merged.isDeleted || completed.stamp >= merged.presence.stamp {
                    #expect(merged.completed.map { $0.stamp >= completed.stamp } == true, "\(a) \(b)")
                }
            }
        }
    }

    @Test("a node that merges all registers by stamp agrees after one exchange", arguments: starts)
    func besideMergeByField(start: Int64) {
        func byField(_ own: Row, _ theirs: Row) -> Row {
            let presence: Register<Presence> = own.presence.merged(with: theirs.presence)
            var row: Row = own.takingFields(of: theirs, from: .zero)
            row.presence = presence
            if row.text?.stamp ?? .least < presence.stamp { row.text = nil }
            if row.completed?.stamp ?? .least < presence.stamp { row.completed = nil }
            return row
        }
        var random = RandomRows(seed: 4)
        for _ in 0..<20_000 {
            let (new, old) = (random.row().moved(by: start), random.row().moved(by: start))
            let agreed: Row = byField(old, new)
            #expect(new.merged(with: agreed) == agreed && new.merged(with: old).merged(with: agreed) == agreed)
        }
    }

    /// Clients write to several replicas at random. Their rows are gossiped in any order,
    /// and lost ones come at the end.
    @Test("replicas agree after any history and any order of delivery", arguments: 0..<300)
    func histories(seed: Int) {
        var random = RandomRows(seed: UInt64(seed))
        var replicas = (1...4).map { MemoryReplica(nodeID: NodeID(UInt64($0))) }
        var inFlight: [EncodedRow] = []
        for step in 0..<120 {
            let index = random.int(4)
            // The clocks differ, stand still and jump back.
            let wall = reading(Int64(1_000 + step / 3 - random.int(40)))
            let key = ByteString("key\(random.int(5))")
            let row: EncodedRow?
            switch random.int(5) {
            case 0: row = replicas[index].create(key, text: "new \(step)", at: wall)
            case 1: row = replicas[index].update(key, text: "text \(step)", at: wall)
            case 2: row = replicas[index].update(key, completed: random.int(2) == 0, at: wall)
            case 3: row = replicas[index].delete(key, at: wall)
            default:
                row = nil
                if let arrived = inFlight.randomElement(using: &random.generator) {
                    _ = replicas[index].merge([arrived], at: wall)
                }
            }
            if let row {
                inFlight.append(row)
                #expect(replicas[index].rows[key] == row, "a write is visible where it was made")
            }
        }
        for index in replicas.indices {
            let order = inFlight.shuffled(using: &random.generator)
            _ = replicas[index].merge(order, at: reading(2_000))
        }
        for replica in replicas {
            #expect(replica.sortedRows == replicas[0].sortedRows)
            #expect(replica.summary == replicas[0].summary)
        }
    }

    @Test("a text changed here and a tick set there are both kept")
    func fieldsAreIndependent() {
        let created = Row.created(key: "k", text: "old", atMilliseconds: 1, stamp: stamp(1, 1))
        var here = created
        here.text = Register("new", stamp(2, 1))
        var there = created
        there.completed = Register(true, stamp(2, 2))
        let merged = here.merged(with: there)
        #expect(merged.text?.value == "new")
        #expect(merged.completed?.value == true)
    }

    @Test("an older edit does not bring a deleted todo back; a newer create does")
    func deletesHold() {
        let created = Row.created(key: "k", text: "a", atMilliseconds: 1, stamp: stamp(1, 1))
        let deleted = created.deleted(at: stamp(5, 1))
        var edited = created
        edited.text = Register("edit", stamp(7, 2))
        let merged = deleted.merged(with: edited)
        #expect(merged == deleted)
        let again = Row.created(key: "k", text: "b", atMilliseconds: 6, stamp: stamp(6, 3))
        #expect(merged.merged(with: again) == again)
        #expect(edited.merged(with: again) == again, "the edit is later than the create, but of the deleted todo")
    }

    @Test("an edit of one copy from the Go service holds for the other copies, but not for a successor")
    func takenOverCopies() {
        let end: Int64 = Row.takeOverEnd.milliseconds
        var first = Row.created(key: "k", text: "a", atMilliseconds: 1, stamp: stamp(end - 9, 1))
        first.completed = Register(true, stamp(end + 9, 1))
        let second = Row.created(key: "k", text: "b", atMilliseconds: 2, stamp: stamp(end - 8, 2))
        let merged: Row = first.merged(with: second)
        #expect(merged.text == second.text && merged.completed == first.completed)
        let successor = Row.created(key: "k", text: "c", atMilliseconds: 3, stamp: stamp(end + 5, 2))
        #expect(merged.merged(with: successor) == successor)
    }

    @Test("keys are compared byte for byte")
    func keysAreBytes() {
        #expect(ByteString("é") != ByteString("e\u{301}"))
        #expect(Set([ByteString("é"), ByteString("e\u{301}")]).count == 2)
    }

    private func stamp(_ milliseconds: Int64, _ origin: UInt64) -> Stamp {
        Stamp(time: HybridTime(milliseconds: milliseconds), origin: NodeID(origin))
    }
}

extension Row {
    fileprivate func moved(by milliseconds: Int64) -> Row {
        func moved<Value>(_ register: Register<Value>) -> Register<Value> {
            let time = HybridTime(
                rawValue: register.stamp.time.rawValue + HybridTime(milliseconds: milliseconds).rawValue)
            return Register(register.value, Stamp(time: time, origin: register.stamp.origin))
        }
        return Row(key: key, presence: moved(presence), text: text.map(moved), completed: completed.map(moved))
    }
}
