import ACSReplicatedData
@testable import ACSStore
import Testing
import Transport

@Suite("History and conflicts in the store")
struct StoreHistoryTests {
    private static let day = HistoryLimits(milliseconds: 86_400_000)
    private let start: Int64 = 1_800_000_000_000
    private let clock = TestClock(1_800_000_000_000)

    private func shop(_ history: HistoryLimits? = day) throws -> Shop {
        try Shop(Shop.mergingLayout(history: history), clock: clock)
    }

    /// Each write has a millisecond of its own. `nil` deletes.
    private func put(_ names: [String?], id: String = "tea", in shop: Shop) async throws {
        for name in names {
            clock.milliseconds += 1
            try await shop.write(name == nil ? .delete : .put, id, name.map { ["name": .string($0)] } ?? [:])
        }
    }

    private func name(_ record: UserRecord?) -> String? {
        record.map { String(decoding: $0[ArraySlice("name".utf8)].bytes, as: UTF8.self) }
    }

    private func versions(in shop: Shop, limit: Int = 100, maxBytes: Int = .max) async throws -> [RecordVersion] {
        var (all, cursor): ([RecordVersion], Int64?) = ([], nil)
        repeat {
            let page = try await shop.store.versions(
                of: productKey("tea"), shop.layout.history ?? Self.day, before: cursor, limit: limit, maxBytes: maxBytes
            )
            try #require((1...limit).contains(page.versions.count) && all.count < 100)
            (all, cursor) = (all + page.versions, page.next)
        } while cursor != nil
        return all
    }

    private func names(in shop: Shop, limit: Int = 100) async throws -> [String?] {
        try await versions(in: shop, limit: limit).map { name($0.record) }
    }

    private func past(_ selection: Store.PastSelection = .one(productKey("tea")), at time: Int64, in shop: Shop)
        async throws -> [PastRecord]
    {
        try await shop.store.past(selection, of: "products", shop.layout.history ?? Self.day, at: time)
    }

    @Test(
        "an edit that waits while its collection is no longer declared is a conflict if a peer's delete has not seen it"
    )
    func editOfUndeclared() async throws {
        let shop = try shop(nil)
        try await put(["old"], in: shop)
        try await shop.restart([], sql: "UPDATE products SET name = 'new'")
        let record = try #require(await shop.row("tea").record)
        let later = Stamp(time: record.latestStamp.time.successor, origin: NodeID(7))
        let delete = UserRecord(key: record.key, presence: Register(.deleted, later), marks: [record.presence.stamp])
        let found = record.conflicts(with: delete, in: record.merged(with: delete), Watermark())
        #expect(name(record) == "new" && found.map(\.lost) == [FieldValue(.string("new"))])
    }

    /// Expects that the history reaches back exactly so far.
    private func expectReach(_ time: Int64, in shop: Shop) async {
        let (before, then) = (
            await failure { _ = try await past(at: time - 1, in: shop) },
            await failure { _ = try await past(at: time, in: shop) }
        )
        #expect(before == .beyondHistory(reachesTo: time) && then == nil)
    }

    private func integer(_ expression: String, in shop: Shop) throws -> Int64 {
        let rows = try shop.rows("SELECT \(expression) FROM \"acs_history:products\"")
        return try #require(Int64(rows[0]))
    }

    private func conflicts(in shop: Shop) async throws -> [UserRecord] {
        try await shop.store.items(of: .collection(Conflict.collection), after: nil, maxBytes: 1 << 20)
            .compactMap(\.record)
    }

    @Test("versions come newest first, in pages of any size", arguments: [(1, Int.max), (3, .max), (9, .max), (9, 1)])
    func paging(limit: Int, maxBytes: Int) async throws {
        let shop = try shop()
        try await put(["1", "2", nil, "3", nil], in: shop)
        try await put(["other"], id: "water", in: shop)
        try await shop.restart()
        let all = try await versions(in: shop, limit: limit, maxBytes: maxBytes)
        let (names, times) = (all.map { name($0.record) }, all.map { $0.milliseconds - start })
        #expect(names == [nil, "3", nil, "2", "1"] && times == [5, 4, 3, 2, 1])
    }

    @Test("versions from a slow time stay for their whole age")
    func slowTime() async throws {
        let shop = try shop()
        try await put(["a", "b"], in: shop)
        let shift = ExpiryShift(since: start, before: clock.milliseconds, milliseconds: 2 * Self.day.milliseconds)
        clock.milliseconds += shift.milliseconds
        try await shop.store.shiftExpiries(shift)
        #expect(try await names(in: shop) == ["b", "a"])
        await shop.store.close()
    }

    @Test("the history begins with its declaration, and goes when that erases it")
    func declaration() async throws {
        let shop = try shop(nil)
        for _ in 0..<2 {
            try await put(["unkept", "before"], in: shop)
            try await shop.restart([Shop.mergingLayout(history: Self.day)])
            await expectReach(clock.milliseconds, in: shop)
            try await put(["after"], in: shop)
            for limit in [1, 2] { #expect(try await names(in: shop, limit: limit) == ["after", "before"]) }
            var erasing: CollectionLayout = try Shop.mergingLayout()
            erasing.erasesHistory = true
            try await shop.restart([erasing])
            #expect(try shop.rows("SELECT name FROM sqlite_schema WHERE name GLOB 'acs_history:*'") == [])
            #expect(try shop.rows("SELECT * FROM acs_histories") == [])
        }
    }

    @Test("writes of peers and of other programs are versions, unless no reader sees a change")
    func origins() async throws {
        let (shop, peer) = (try shop(), try shop())
        for name in ["peer", "peer"] {
            try await put([name], in: peer)
            try await peer.send("tea", to: shop)
        }
        try await shop.edit("UPDATE products SET name = 'sql'")
        let origins = [try await shop.row("tea"), try await peer.row("tea")].map(\.header.latestStamp.origin)
        #expect(try await names(in: shop) == ["sql", "peer"])
        #expect(try await versions(in: shop).map(\.origin) == origins)
    }

    @Test("the past is what the node has shown then")
    func moments() async throws {
        let shop = try shop()
        try await put(["same"], id: "water", in: shop)
        try await put(["1", "2", nil, "3"], in: shop)
        try await put(["new"], id: "coffee", in: shop)
        for (time, expected) in zip(start..., [nil, nil, "1", "2", nil, "3", "3"]) {
            let record = try #require(try await past(at: time, in: shop).first)
            #expect(name(record.then) == expected && name(record.now) == "3", "\(time - start)")
        }
        for (last, ids) in [(nil, ["coffee", "tea"]), ("coffee", ["tea"]), ("tea", [])] as [(String?, [String])] {
            #expect(try await past(.changed(after: last), at: start + 2, in: shop).map(\.key.id) == ids)
        }
    }

    @Test(
        "a peer's delete that 0.4.0 has noted is undone only after a minute of contact", arguments: [Int64(1), 60_000])
    func undatedDelete(pause: Int64) async throws {
        let (shop, peer) = (try shop(), try shop())
        for (id, name) in [("tea", "old"), ("water", "later"), ("tea", nil)] {
            if name == nil { clock.milliseconds += pause }
            try await put([name], id: id, in: peer)
            try await peer.send(id, to: shop)
        }
        try await shop.edit("DELETE FROM \"acs_history:products:notes\"")
        let record = try #require(try await past(at: start + 1, in: shop).first)
        #expect(name(record.then) == "old" && record.hiddenWriter == (pause == 1 ? peer.store.nodeID : nil))
    }

    /// Two stores with a record that expires after 10 ms. The first has all writes of its replicas up to `start + 5`.
    private func caughtUpPair() async throws -> (shop: Shop, peer: Shop) {
        let layout = try Shop.mergingLayout(history: Self.day)
        let shop = try Shop(layout, clock: clock) {
            $0.caughtUpTo = { [clock, start] in min(clock.milliseconds, start + 5) }
        }
        let peer = try Shop(layout, clock: clock)
        var create = product(.put, "tea", ["name": .string("old")])
        create.timeToLive = .milliseconds(10)
        _ = try await peer.store.write([create])
        try await peer.send("tea", to: shop)
        return (shop, peer)
    }

    @Test("a node that was caught up doubts an earlier delete that comes with a later create")
    func lateDelete() async throws {
        let (shop, peer) = try await caughtUpPair()
        try await put([nil], in: peer)
        clock.milliseconds += 20
        try await put(["new"], in: peer)
        try await peer.send("tea", to: shop)
        #expect(try await past(at: start + 5, in: shop).map(\.hiddenWriter) == [peer.store.nodeID])
    }

    @Test("a sweep is no earlier delete, whichever node creates the record again", arguments: [false, true])
    func lateSweep(isOwnCreate: Bool) async throws {
        let (shop, peer) = try await caughtUpPair()
        clock.milliseconds += 20
        try await peer.store.sweep(upTo: clock.milliseconds)
        try #require(try await peer.row("tea").header.isDeleted)
        try await put(["new"], in: isOwnCreate ? shop : peer)
        try await peer.send("tea", to: shop)
        let record = try #require(try await past(at: start + 5, in: shop).first)
        #expect(record.hiddenWriter == nil && name(record.then) == "old")
    }

    @Test("versions go at their age, and the one that was shown then stays")
    func age() async throws {
        let shop = try shop(HistoryLimits(milliseconds: 1_000))
        try await put(["1", "2"], in: shop)
        clock.milliseconds += 5_000
        try await put(["3"], in: shop)
        for count in [3, 1] as [Int64] {
            #expect(try integer("count(*)", in: shop) == count)
            #expect(try await names(in: shop) == ["3", "2"])
            await expectReach(clock.milliseconds - 1_000, in: shop)
            try await shop.store.repair(after: nil)
        }
        #expect(name(try await past(at: clock.milliseconds - 1_000, in: shop).first?.then) == "2")
    }

    @Test("the oldest versions go beyond the size, or beyond twice the size while an undo reads them")
    func size() async throws {
        let shop = try shop(HistoryLimits(milliseconds: Self.day.milliseconds, bytes: 10_000))
        try await put((0..<60).map { "\($0)" + String(repeating: "x", count: 500) }, in: shop)
        _ = try await past(.changed(after: nil), at: start, in: shop)
        for bytes in [20_000, 10_000] as [Int64] {
            try await shop.store.repair(after: nil)
            #expect((bytes - 1_000..<bytes).contains(try integer("max(place) - min(place)", in: shop)))
            await expectReach(try integer("min(at)", in: shop) - 1, in: shop)
            clock.milliseconds += 60_000
        }
    }

    @Test("the history is complete only from the end of a bulk load")
    func bulkLoad() async throws {
        let donor = try shop()
        let shop = try Shop(donor.layout, clock: clock) { $0.place = ClusterPlace(name: "one", leads: "") }
        try await put(["loaded"], in: donor)
        _ = try await shop.store.merge([donor.row("tea")], mode: .bulkLoad)
        clock.milliseconds += 10
        await expectReach(start + 11, in: shop)
        clock.milliseconds += 10
        try await shop.store.endBulkLoad()
        clock.milliseconds += 10
        await expectReach(start + 21, in: shop)
        #expect(try await names(in: shop) == ["loaded"])
    }

    /// The versions of two nodes that have written the name at once. `nil` deletes.
    private func race(kept: String? = "kept") async throws -> (winner: Shop, loser: Shop) {
        let (winner, loser) = (try shop(), try shop())
        try await put(["start"], in: winner)
        try await winner.send("tea", to: loser)
        try await put(["lost"], in: loser)
        try await put([kept], in: winner)
        return (winner, loser)
    }

    @Test("both nodes list a conflict once, under one key, as long as the history", arguments: ["kept", nil])
    func conflict(kept: String?) async throws {
        let (winner, loser) = try await race(kept: kept)
        let lost = try await loser.row("tea")
        let expected = Conflict(
            key: productKey("tea"), field: ArraySlice("name".utf8), lost: FieldValue(.string("lost")),
            kept: kept.map { FieldValue(.string($0)) } ?? .null, stamp: lost.header.latestStamp)
        try await winner.exchange("tea", with: loser)
        let end = clock.milliseconds + Self.day.milliseconds
        try await put(["overwritten"], in: loser)
        try await winner.exchange("tea", with: loser)
        for shop in [winner, loser] {
            _ = try await shop.store.merge([lost])
            let records = try await conflicts(in: shop)
            #expect(records.map(Conflict.init) == [expected] && records.map(\.key) == [expected.ownKey])
            #expect((end...end + 1_000).contains(records.first?.expiresAtMilliseconds ?? 0))
            #expect(shop.store.conflictCount == 1)
        }
    }

    @Test("a conflict is found by its record, also after a restart, until it is dismissed")
    func conflictsOfRecord() async throws {
        let (winner, loser) = try await race()
        func found(_ id: String, after last: RowKey? = nil) async throws -> [RowKey] {
            try await winner.store.conflicts(of: productKey(id), after: last, maxBytes: 1).map(\.key)
        }
        #expect(try await found("tea").isEmpty)
        try await loser.send("tea", to: winner)
        let conflict = try #require(try await conflicts(in: winner).compactMap(Conflict.init).first)
        #expect(try await found("tea") == [conflict.ownKey])
        try await winner.restart([winner.layout])
        #expect(try await found("tea") == [conflict.ownKey])
        #expect(try await found("tea", after: conflict.ownKey).isEmpty)
        #expect(try await found("chai").isEmpty)
        _ = try await winner.store.write([conflict.dismissal])
        let index: ConflictIndex = winner.store.rows.shared.conflictIndex
        #expect(Array(index.candidates(of: productKey("tea"), after: nil)).isEmpty)
    }

    @Test("the values of one finder of a conflict never meet the owner of another", arguments: [false, true])
    func finders(isOwnedFirst: Bool) async throws {
        func conflict(kept: FieldValue) -> Conflict {
            Conflict(key: productKey("tea"), field: ArraySlice("name".utf8), lost: .null, kept: kept, stamp: .least)
        }
        var found = [conflict(kept: .null), conflict(kept: FieldValue(.string("of another owner")))]
        found[0].ownership.owner = FieldValue(.string("ann"))
        var records: [UserRecord] = []
        for each in isOwnedFirst ? found : found.reversed() {
            clock.milliseconds += 1
            let finder = try shop()
            _ = try await finder.store.write([each.create(forMilliseconds: 60_000)], mode: .atomic)
            records += try await conflicts(in: finder)
        }
        try #require(records.count == 2)
        #expect(Conflict(records[0].merged(with: records[1])) == found[isOwnedFirst ? 1 : 0])
    }

    @Test(
        "a node lists conflicts for a week if it declares no history, or not the collection", arguments: [false, true])
    func bystander(declares: Bool) async throws {
        let (winner, loser) = try await race()
        let third = try shop(nil)
        if !declares { try await third.restart([]) }
        for shop in [winner, loser] { try await shop.send("tea", to: third) }
        let days = try await conflicts(in: third).map { (($0.expiresAtMilliseconds ?? 0) - start) / 86_400_000 }
        #expect(days == [7])
    }

    @Test("a conflict that finds no room is only counted, until the conflicts are counted anew")
    func room() async throws {
        let (winner, loser) = try await race()
        let room = try await winner.store.write { [now = clock.milliseconds] (transaction) throws(StoreError) in
            var count = 0
            while count <= Transaction.maxConflictCount,
                try transaction.database.rows.records.takeRoom(forConflictOf: "products", at: now)
            {
                count += 1
            }
            return count
        }
        #expect(room == Transaction.maxConflictCount)
        try await loser.send("tea", to: winner)
        #expect(try await conflicts(in: winner).isEmpty && winner.store.conflictCount == 1)
        clock.milliseconds += 10_001
        try await loser.send("tea", to: winner)
        #expect(try await conflicts(in: winner).count == 1 && winner.store.rescuedCount == 0)
    }

    @Test("a node whose list is full rescues its record that loses")
    func fullList() async throws {
        let (winner, loser) = try await race()
        _ = try await loser.store.write { [now = clock.milliseconds] (transaction) throws(StoreError) in
            while try transaction.database.rows.records.takeRoom(forConflictOf: "products", at: now) {}
            return true
        }
        try await winner.send("tea", to: loser)
        let rescued = try await loser.store.items(of: .rescued, after: nil, maxBytes: 1 << 20)
        #expect(rescued.map { name($0.record) } == ["lost"])
    }
}
