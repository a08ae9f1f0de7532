import ACSReplicatedData
import ACSRuntime
@testable import ACSStore
import Testing
import Transport

@Suite("Counters and sets in the store")
struct CounterAndSetTests {
    private let shown = "SELECT stock, tags FROM products"
    private let tea: [String: FieldValue.Content] = ["stock": .integer(100), "tags": .json(#"["old","new"]"#)]

    /// Two stores with the same record.
    private func pair() async throws -> (Shop, Shop) {
        let (shop, peer) = (try Shop(Shop.mergingLayout()), try Shop(Shop.mergingLayout()))
        try await shop.write(.create, "tea", tea)
        try await shop.send("tea", to: peer)
        return (shop, peer)
    }

    @Test("an update by SQL writes the difference", arguments: [false, true])
    func updates(whileClosed: Bool) async throws {
        let (shop, peer) = try await pair()
        let sql =
            #"UPDATE products SET stock = stock - 15; UPDATE products SET stock = stock - 5, tags = '["old", "green"]'"#
        try await peer.add(-30, ["red"], to: "tea")
        if whileClosed { try await shop.restart(sql: sql) } else { try await shop.edit(sql) }
        #expect(try shop.rows(shown) == [#"80|["green","old"]"#])
        try await shop.exchange("tea", with: peer)
        try await shop.restart()
        for each in [shop, peer] { #expect(try each.rows(shown) == [#"50|["green","old","red"]"#]) }
    }

    @Test(
        "on two nodes, an update counts twice, while NULL and REPLACE assign",
        arguments: [
            ("UPDATE products SET stock = 0, tags = '[]'", "-100|[]"),
            ("UPDATE products SET stock = NULL, tags = NULL", "0|[]"),
            ("REPLACE INTO products (id, stock) VALUES ('tea', 7)", "7|[]"),
        ])
    func assignments(sql: String, expected: String) async throws {
        let (shop, peer) = try await pair()
        for each in [shop, peer] { try await each.edit(sql) }
        try await shop.exchange("tea", with: peer)
        for each in [shop, peer] { #expect(try each.rows(shown) == [expected]) }
    }

    @Test("another program gets an error for a value that is no count or no set")
    func refusedValues() async throws {
        let (shop, _) = try await pair()
        let wrong = [
            "stock = 1.5", "stock = 'x'", "stock = stock + \(Int64.max)", "tags = '['", "tags = '{}'", "tags = '\"a\"'",
            "tags = '[1]'", "tags = '[null]'", "tags = '[[\"a\"]]'", "tags = json_array(hex(zeroblob(513)))",
        ]
        for assignment in wrong {
            _ = try shop.rows("UPDATE products SET \(assignment)")
            #expect(try shop.rows("SELECT count(*) FROM acs_edits") == ["0"], "\(assignment)")
        }
        try await shop.edit("UPDATE products SET tags = json_array(hex(zeroblob(512)))")
        #expect(try await shop.row("tea").record?[ArraySlice("tags".utf8)].bytes.count == 1_024 + 4)
    }

    @Test("an integer becomes a counter and JSON a set, and back")
    func declarations() async throws {
        let plain = try Shop.layout(["stock": .integer, "tags": .json])
        let shop = try Shop(plain)
        try await shop.write(.create, "tea", tea)
        try await shop.write(.create, "water", ["tags": .json("{}")])
        let summary = shop.store.summary
        try await shop.restart([Shop.mergingLayout()])
        #expect(try shop.rows(shown) == [#"100|["new","old"]"#, "0|[]"])
        #expect(shop.store.summary == summary && shop.store.mistypedCounts == ["products": 1])
        try await shop.add(1, ["a"], to: "tea")
        try await shop.restart([plain])
        #expect(try shop.rows(shown) == [#"101|["a","new","old"]"#, "NULL|{}"])
    }

    @Test("the records tell the format of a file that has lost its header", arguments: [3, 4] as [UInt8])
    func dumped(version: UInt8) async throws {
        let shop = try Shop()
        let created = Register<Presence>(
            .created(atMilliseconds: 1), Stamp(time: HybridTime(milliseconds: 1), origin: NodeID(9)))
        let record = UserRecord(
            key: RowKey(.record, "products/tea"), presence: created, since: version == 3 ? created.stamp : .least)
        _ = try await shop.store.merge([EncodedRow(record)])
        await shop.store.close()
        let earlier = "DELETE FROM collection WHERE part = 'format 9';"
        try OtherProgram(shop.directory.file()).run(earlier + "PRAGMA user_version = 0; PRAGMA application_id = 0")
        let found = try Schema.version(of: Connection(path: shop.directory.file(), mode: .readOnly), path: "")
        #expect(found == (version == 3 ? 7 : 8))
        try await shop.restart()
        #expect(try shop.rows("PRAGMA user_version") == ["9"] && shop.store.recordCount == 1)
    }

    @Test("a batch adds each of its increments, or none if one is rejected")
    func batch() async throws {
        let (shop, _) = try await pair()
        let writes = [addition(-60, to: "tea"), product(.create, "water"), addition(-40, ["a"], to: "tea")]
        let outcomes = try await shop.store.write(writes + [addition(-1, to: "tea")])
        #expect(outcomes.last == .rejected(FieldRejection(ArraySlice("stock".utf8), .below(0))))
        #expect(try shop.rows(shown) == [#"100|["new","old"]"#])
        _ = try await shop.store.write(writes)
        #expect(try shop.rows(shown) == [#"0|["a","new","old"]"#, "0|[]"])
    }

    @Test("each process takes a share of its own, also if its clock starts at the same time")
    func shares() async throws {
        let shop = try Shop(Shop.mergingLayout(), clock: TestClock())
        try await shop.write(.create, "tea")
        for _ in 0..<3 {
            for _ in 0..<2 { try await shop.add(1, to: "tea") }
            try await shop.restart()
        }
        #expect(try await shop.row("tea").record?.entries.count == 3)
        #expect(try shop.rows(shown) == ["6|[]"])
    }

    @Test("a sweep adds up the shares of ended processes, with no event and no new version")
    func sweptShares() async throws {
        let clock = TestClock()
        let eventCount: LockedBox<Int> = LockedBox(0)
        let shop = try Shop(Shop.mergingLayout(), clock: clock) {
            $0.onChanges = { _ in eventCount.update { $0 += 1 } }
        }
        try await shop.write(.create, "tea")
        for _ in 0..<12 {
            clock.milliseconds += 10_000
            try await shop.restart()
            try await shop.add(1, to: "tea")
        }
        let before: EncodedRow = try await shop.row("tea")
        eventCount.value = 0
        try await shop.store.sweep(upTo: clock.milliseconds)
        let after: EncodedRow = try await shop.row("tea")
        #expect(before.record?.entryCount == 12 && after.record?.entryCount == 9 && after.version == before.version)
        #expect(eventCount.value == 0 && shop.store.nextSweep == nil)
        try await shop.edit("UPDATE products SET stock = stock + 2")
        #expect(try shop.rows(shown) == ["14|[]"])
    }

    @Test("a crowded set of version 4 is found and compacted after the upgrade, without a write")
    func crowdedOldSet() async throws {
        let rule = LockedBox(Compaction.off)
        let shop = try Shop(Shop.mergingLayout()) { $0.compaction = { rule.value } }
        var write: RecordWrite = product(.create, "tea")
        let removed = StringSet((0..<RecordLimits.standard.crowdedCount).map { "\($0)" })
        write.changes.operations = [(ArraySlice("tags".utf8), .edit(adding: StringSet(), removing: removed))]
        _ = try await shop.store.write([write])
        rule.value = .standard
        try await shop.store.findCrowdedRecords()
        try await shop.store.sweep(upTo: try #require(shop.store.nextSweep))
        #expect(try await shop.row("tea").record?.entryCount == 1)
    }

    @Test("has finds whole elements")
    func has() async throws {
        let shop = try Shop(Shop.mergingLayout())
        for (id, tags) in ["a": ["green", "é\"%"], "b": ["greenish", "1"], "c": []] {
            try await shop.write(.create, id)
            try await shop.add(0, tags, to: id)
        }
        for (element, ids) in ["green": ["a"], "é\"%": ["a"], "1": ["b"], "Green": [], "%": [], "": []] {
            var query = RecordQuery(shop.layout)
            query.conditions = [(shop.layout.fields[2], .has(element))]
            let found = try await shop.store.page(query, timeLimit: .seconds(60)).rows.map { $0[0] }
            #expect(found == ids.map(FieldValue.Content.string), "\(element)")
        }
    }

    @Test("compacting keeps the values without their entries, and no old copy counts again")
    func compact() async throws {
        let (shop, peer) = try await pair()
        try await peer.add(5, ["a"], to: "tea")
        try await peer.send("tea", to: shop)
        let before = try #require(try await shop.row("tea").record)
        try await shop.write(.compact, "tea")
        try await shop.exchange("tea", with: peer)
        let after = try #require(try await peer.row("tea").record)
        #expect(after.showsSame(as: before) && after.entries.isEmpty)
        try await peer.add(1, to: "tea")
        try await peer.send("tea", to: shop)
        #expect(try shop.rows(shown) == [#"106|["a","new","old"]"#])
        #expect(try await shop.write(.compact, "water") == .missing)
    }

    @Test("a set that a merge has grown beyond its limit can be compacted, and restored after a delete")
    func grownSet() async throws {
        let (shop, peer) = try await pair()
        let elements = (100..<180).map { "\($0)" + String(repeating: "x", count: 1_000) }
        try await shop.add(1, Array(elements[..<40]), to: "tea")
        try await peer.add(1, Array(elements[40...]), to: "tea")
        try await peer.send("tea", to: shop)
        let grown = try #require(try await shop.row("tea").record)
        var restore = RecordWrite(.restore, grown.key, grown.values)
        (restore.createdAtMilliseconds, restore.changes.sets) = (grown.createdAtMilliseconds, shop.layout.sets)
        for writes in [[product(.compact, "tea")], [product(.delete, "tea"), restore]] {
            for write in writes { #expect(try await !shop.store.write([write])[0].isFailure) }
            #expect(try shop.rows("SELECT stock, json_array_length(tags) FROM products") == ["102|82"])
        }
    }

    @Test("restoring makes a record show the given values and no others")
    func restore() async throws {
        let (shop, _) = try await pair()
        var write = product(.restore, "tea", tea)
        write.createdAtMilliseconds = try await shop.row("tea").record?.createdAtMilliseconds
        write.changes.sets = shop.layout.sets
        try await shop.add(5, ["a"], to: "tea")
        try await shop.write(.patch, "tea", ["name": .string("wrong")])
        _ = try await shop.store.write([write])
        #expect(try shop.rows("SELECT name, stock, tags FROM products") == [#"NULL|100|["new","old"]"#])
    }

    @Test("a rescued record returns with its sum and its set")
    func rescue() async throws {
        let (donor, guest) = try await pair()
        try await guest.add(5, ["a"], to: "tea")
        try await guest.send("tea", to: donor)
        try await donor.write(.delete, "tea")
        _ = try await donor.store.collectAlone(age: .seconds(-1))
        _ = try await guest.store.collect(.meet(donor.store.gc.state))
        _ = try await guest.store.collect(.forget([guest.row("tea")]))
        #expect(try guest.rows(shown) == [])
        #expect(try await guest.store.releaseRescued(nil, restores: true) == 1)
        #expect(try guest.rows(shown) == [#"105|["a","new","old"]"#])
    }

    @Test("restamping keeps the sum and the set")
    func restamp() async throws {
        let clock = TestClock(4_000_000_000_000)
        let shop = try Shop(Shop.mergingLayout(), clock: clock)
        try await shop.write(.create, "tea", tea)
        for stock in [10, 20] as [Int64] {
            try await shop.write(.patch, "tea", ["stock": .integer(stock)])
            clock.milliseconds += 1
            try await shop.add(5, ["\(stock)"], to: "tea")
        }
        let before = try #require(try await shop.row("tea").record)
        await shop.store.close()
        #expect(try StampSurvey.read(shop.directory.file(), laterThan: .zero).latest == before.latestStamp.time)
        clock.milliseconds = 3_000_000_000_000
        let restamping = Restamping(after: 1_000_000_000_000)
        #expect(try restamping.run(on: shop.directory.file(), now: clock.milliseconds).changedCount == 1)
        try await shop.restart()
        let after = try #require(try await shop.row("tea").record)
        #expect(after.showsSame(as: before) && after.latestStamp.time == restamping.time(before.latestStamp.time))
        try await shop.add(1, to: "tea")
        #expect(try shop.rows(shown) == [#"26|["10","20","new","old"]"#])
    }
}
