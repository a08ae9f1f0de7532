import ACSReplicatedData
import ACSRuntime
import ACSSimulation
import ACSSimulationSupport
@testable import ACSStore
import ACSTestSupport
import Testing
import Transport

@Suite("Records in the store")
struct RecordStoreTests {
    @Test("writes change only the fields that they name, and the table follows")
    func writes() async throws {
        let shop = try Shop()
        try await shop.write(.create, "tea", ["name": .string("Tea"), "unknown": .boolean(true)])
        #expect(try await shop.write(.create, "tea").isFailure)
        try await shop.write(.put, "tea", ["name": .null, "order": .integer(.max)])
        #expect(try await shop.values("tea") == ["name": .null, "order": .integer(.max), "unknown": .boolean(true)])
        #expect(try shop.rows("SELECT id, name, \"order\" FROM products") == ["tea|NULL|\(Int64.max)"])
        let before = shop.store.summary
        try await shop.write(.sync, "tea", ["name": .null, "order": .integer(.max)])
        #expect(shop.store.summary == before && shop.store.recordCount == 1)
        #expect(try await shop.write(.delete, "tea") == .deleted)
        #expect(try await shop.write(.patch, "tea", ["name": .null]) == .missing)
        #expect(try shop.rows("SELECT id FROM products") == [] && shop.store.gc.tombstoneCount == 1)
        try await shop.write(.create, "tea")
        #expect(try await shop.values("tea") == [:] && shop.store.gc.tombstoneCount == 0)
    }

    @Test("a batch sees its own writes, and writes nothing if one fails")
    func batch() async throws {
        let shop = try Shop()
        let good = [product(.create, "a", ["name": .string("A")]), product(.patch, "a", ["order": .integer(1)])]
        struct NeedsRecord: WriteResolver, Error {
            func resolve(_ write: inout RecordWrite, over living: EncodedRow?) throws {
                if living == nil { throw self }
            }
        }
        var unmet = product(.put, "b")
        unmet.resolver = NeedsRecord()
        let outcomes = try await shop.store.write(good + [unmet, product(.create, "c")])
        #expect(outcomes.map(\.isFailure) == [false, false, true] && shop.store.summary.count == 0)
        _ = try await shop.store.write(good)
        #expect(try await shop.values("a") == ["name": .string("A"), "order": .integer(1)])
    }

    @Test("a new file has the latest format, and takes its first record by SQL")
    func firstRecord() async throws {
        let shop = try Shop()
        #expect(try shop.rows("PRAGMA user_version") == ["9"])
        try await shop.edit("INSERT INTO products (id, name) VALUES ('early', 'E')")
        #expect(try await shop.values("early") == ["name": .string("E")])
    }

    @Test(
        "merges in any order give the tree and the pages of the model, also after a restart",
        arguments: 1...3 as ClosedRange<UInt64>)
    func merges(seed: UInt64) async throws {
        let shop = try Shop(Shop.layout(["a": .string, "b": .integer]))
        var random = RandomRecords(seed: seed)
        var rows = (0..<300).map {
            EncodedRow(random.record("\($0 % 40)", in: $0 % 3 == 0 ? "products_2" : "products"))
        }
        rows.append(EncodedRow(.created(key: "todo", text: "t", atMilliseconds: 1, stamp: random.stamp())))
        var model = MemoryReplica(nodeID: NodeID(9), cluster: .tested)
        _ = model.merge(rows, at: WallReading(milliseconds: 9))
        _ = try await shop.store.merge(rows.shuffled(using: &random.generator))
        let living = model.rows.values.compactMap(\.record).filter { !$0.isDeleted }
        for _ in 0..<2 {
            #expect(shop.store.summary == model.summary && shop.store.recordCount == living.count)
            var (paged, isLast) = ([EncodedRow](), false)
            while !isLast,
                case .page(let page) = try await shop.store.answer(.page(after: paged.last?.key, maxBytes: 700))
            {
                (paged, isLast) = (paged + page.rows, page.isLast)
            }
            #expect(paged == model.page(after: nil, maxBytes: .max).rows)
            let ids = living.filter { $0.key.collection == "products" }.map(\.key.id).sorted()
            #expect(try shop.rows("SELECT id FROM products") == ids)
            try await shop.restart()
            while try await !shop.store.prove() {}
        }
        #expect(shop.store.outsideChanges == OutsideChanges())
        let check = try FileCheck(shop.directory.file())
        #expect(check.faults == [] && check.rows?.fingerprint == model.summary.fingerprint)
    }

    @Test("tombstones of records are collected, and the filter keeps the old record out")
    func garbageCollection() async throws {
        let shop = try Shop()
        guard case .created(let old) = try await shop.write(.create, "a") else { throw TestFailure("not created") }
        try await shop.write(.delete, "a")
        _ = try await shop.store.collectAlone(age: .seconds(-1))
        #expect(try await shop.store.merge([old]).refused == [old.header] && shop.store.summary.count == 0)
    }

    @Test("a guest sets a refused record aside, and can create it again")
    func rescue() async throws {
        let (donor, guest) = (try Shop(), try Shop())
        guard case .created(let old) = try await donor.write(.create, "a", ["name": .string("A")]) else {
            throw TestFailure("not created")
        }
        _ = try await guest.store.merge([old])
        try await donor.write(.delete, "a")
        _ = try await donor.store.collectAlone(age: .seconds(-1))
        _ = try await guest.store.collect(.meet(donor.store.gc.state))
        _ = try await guest.store.collect(.forget([old]))
        #expect(try guest.rows("SELECT id FROM products") == [] && guest.store.rescuedCount == 1)
        #expect(try await guest.store.items(of: .rescued, after: nil, maxBytes: 1).map(\.record) == [old.record])
        #expect(try await guest.store.releaseRescued(nil, restores: true) == 1)
        #expect(try guest.rows("SELECT name FROM products") == ["A"] && guest.store.rescuedCount == 0)
    }

    @Test(
        "a damaged record loses against a sound copy",
        arguments: ["CAST(replace(bytes, 'Tea', 'Tee') AS BLOB)", "x'00'"])
    func damage(bytes: String) async throws {
        let shop = try Shop()
        guard case .created(let sound) = try await shop.write(.create, "a", ["name": .string("Tea")]) else {
            throw TestFailure("not created")
        }
        let summary = shop.store.summary
        try OtherProgram(shop.directory.file()).run("UPDATE acs_records SET bytes = \(bytes)")
        #expect(try FileCheck(shop.directory.file()).rows?.damagedCount == 1)
        #expect(try await shop.store.merge([sound]).isNews == [true])
        #expect(shop.store.summary == summary && shop.store.outsideChanges.damaged == 1)
        #expect(try shop.rows("SELECT name FROM products") == ["Tea"])
    }

    @Test("restamping moves the stamps of records too")
    func restamp() async throws {
        let shop = try Shop()
        let ahead = Stamp(time: HybridTime(milliseconds: 4_000_000_000_000), origin: NodeID(2))
        let record = UserRecord(key: productKey("a"), presence: Register(.created(atMilliseconds: 1), ahead))
        _ = try await shop.store.merge([EncodedRow(record)])
        await shop.store.close()
        #expect(try StampSurvey.read(shop.directory.file(), laterThan: .zero).latest == ahead.time)
        let restamping = Restamping(after: 1_000_000_000_000)
        #expect(try restamping.run(on: shop.directory.file(), now: 3_000_000_000_000).changedCount == 1)
        try await shop.restart()
        #expect(try await shop.store.record(record.key)?.header.presenceStamp.time == restamping.time(ahead.time))
    }
}
