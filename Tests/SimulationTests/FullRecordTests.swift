import ACSReplicatedData
import ACSReplication
@testable import ACSSimulation
import Testing
import Transport

@Suite("Records with small limits")
struct SmallLimitTests {
    private static let floor = ByteString(Things.floor)

    private func world(nodes: Int, _ store: StoreKind, _ adjust: (inout RecordLimits) -> Void) -> World {
        var options = WorldOptions()
        options.nodeCount = nodes
        options.store = store
        options.replication.gcInterval = .seconds(1)
        options.replication.tombstoneRetention = .seconds(7 * 86_400)
        // Otherwise the checkers would expect every write everywhere within 2 s.
        options.faults.duplication = 0.01
        let world = World(options, seed: 1)
        adjust(&world.limits)
        world.found(0..<nodes)
        world.write(.create(text: "x"), key: Things.floor, on: 0)
        world.run(seconds: 1)
        return world
    }

    /// Returns whether the node has taken the write.
    @discardableResult
    private func edit(_ element: String, isAdded: Bool, on index: Int, in world: World) -> Bool {
        let before: EncodedRow? = world.nodes[index].replica.rows[Self.floor]
        var write = ClientWrite(
            key: Self.floor, kind: .update(text: "x", completed: nil), isConditional: false, askedAt: world.now)
        write.tally = Tally(amount: 0, tag: (element, isAdded))
        write.maxContentBytes = world.limits.contentBytes
        world.commit(.write(write), on: index)
        world.run(seconds: 0.1)
        return world.nodes[index].replica.rows[Self.floor]?.header.latestStamp != before?.header.latestStamp
    }

    @Test("half of the seeds with sets have small limits")
    func share() {
        var options = WorldOptions()
        options.faults.sets = 0.5
        #expect((UInt64(501)...600).count { World(options, seed: $0).limits != .standard } == 50)
    }

    @Test(
        "shops that fill a record while they are apart lose neither its count nor its staff",
        arguments: StoreKind.allCases)
    func longOutage(store: StoreKind) {
        let world: World = world(nodes: 7, store) { $0.entryCount = 8 }
        edit("staff", isAdded: true, on: 0, in: world)
        world.run(seconds: 1)
        for shop in 1..<7 { world.cut([shop]) }
        for shop in 1..<7 {
            let taken: Int = (0..<8).count { edit("\(shop)-\($0)", isAdded: false, on: shop, in: world) }
            #expect(taken == 5)
        }
        for shop in 1..<7 { world.mend([shop]) }
        world.require("a compaction") {
            $0.areEqual && $0.nodes[0].replica.rows[Self.floor]?.record?.entryCount ?? .max < 12
        }
        #expect(world.counts(increments: 1, of: Self.floor) && world.violations == [])
        #expect(world.nodes[0].replica.rows[Self.floor]?.record?.shownTags == ["staff"])
    }

    @Test("a set at its record_size takes elements again after a sweep", arguments: StoreKind.allCases)
    func recordSize(store: StoreKind) {
        let world: World = world(nodes: 2, store) { $0.contentBytes = 80 }
        world.cut([1])
        #expect((10..<20).count { edit("customer\($0)", isAdded: false, on: 0, in: world) } < 10)
        world.mend([1])
        world.run(seconds: 20)
        #expect(edit("customer99", isAdded: true, on: 0, in: world) && world.violations == [])
    }

    @Test("a full set takes elements again although its nodes restart daily", arguments: StoreKind.allCases)
    func restarts(store: StoreKind) {
        let world: World = world(nodes: 2, store) { $0.entryCount = 8 }
        // Both nodes have the full record, and stop before a sweep is due.
        #expect((0..<8).count { edit("\($0)", isAdded: false, on: 0, in: world) } == 7)
        var taken: [Bool] = []
        for day in 0..<2 {
            world.kill(1)
            world.kill(0)
            world.start(0)
            world.require("an open node") { $0.isServing(0) }
            taken.append(edit("customer\(day)", isAdded: true, on: 0, in: world))
            world.start(1)
            world.run(seconds: 20)
        }
        #expect(taken == [false, true] && world.violations == [])
    }

    @Test("a compacted record may lack only those removals that change neither its values nor its notes")
    func idleRemovals() throws {
        func write(_ element: String, isAdded: Bool, by node: UInt64, _ rule: Compaction, to record: UserRecord) throws
            -> UserRecord
        {
            var changes = FieldChanges()
            let (named, none): (StringSet, StringSet) = (StringSet([element]), StringSet())
            changes.operations = [
                (Things.tags, .edit(adding: isAdded ? named : none, removing: isAdded ? none : named))
            ]
            let stamp = Stamp(time: record.latestStamp.time.successor, origin: NodeID(node))
            return try #require(try record.applying(changes, at: stamp, WriteTerms(writer: node, compaction: rule)))
        }
        let created = Stamp(time: HybridTime(milliseconds: 1), origin: NodeID(1))
        let empty = UserRecord(
            creating: Things.key(Self.floor), atMilliseconds: 1, over: nil, at: created,
            WriteTerms(writer: 1, keepsHistory: true))
        let start: UserRecord = try write("a", isAdded: true, by: 1, .eager, to: empty)
        func includes(_ element: String, isAdded: Bool, _ rule: Compaction) throws -> Bool {
            EncodedRow(start).includes(EncodedRow(try write(element, isAdded: isAdded, by: 2, rule, to: start)))
        }
        #expect(try includes("b", isAdded: false, .off))
        #expect(try !includes("b", isAdded: false, .eager), "a removal of version 5 brings its note")
        #expect(try !includes("a", isAdded: false, .off) && !includes("b", isAdded: true, .off))
    }
}
