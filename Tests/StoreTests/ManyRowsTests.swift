import ACSReplicatedData
import ACSRuntime
import ACSSimulation
import ACSSimulationSupport
@testable import ACSStore
import ACSTestSupport
import Testing
import Transport

@Suite("Many rows, written and read together")
struct ManyRowsTests {
    private func todos(_ keys: some Sequence<String>) -> [TodoWrite] {
        keys.enumerated().map {
            TodoWrite.imported(
                externID: $1, text: "text \($0)", isCompleted: $0 % 3 == 0, createdAtMilliseconds: $0 % 2 == 0 ? 5 : nil
            )
        }
    }

    /// Todos and records in key order. The first half of each kind has tombstones, and some todos are long.
    private func mixedRows(_ random: inout RandomRecords) -> [EncodedRow] {
        let todos = (0..<1_500).map { number in
            let text = ByteString(String(repeating: "x", count: number % 500 == 99 ? 90_000 : number % 50))
            let row = Row.created(key: "\(10_000 + number)", text: text, atMilliseconds: 1, stamp: random.stamp())
            let end = Stamp(time: HybridTime(milliseconds: 1_000_000), origin: NodeID(7))
            return EncodedRow(number < 750 && number % 4 == 0 ? row.deleted(at: end) : row)
        }
        let records = (0..<1_500).map { random.record("\(10_000 + $0)", in: $0 % 3 == 0 ? "products_2" : "products") }
        let kept = records.prefix(750) + records.dropFirst(750).filter { !$0.isDeleted }
        return (todos + kept.map { EncodedRow($0) }).sorted { $0.key < $1.key }
    }

    @Test("a bulk load leaves the same file as merges row by row", arguments: 1...2 as ClosedRange<UInt64>)
    func bulkLoad(seed: UInt64) async throws {
        var random = RandomRecords(seed: seed)
        let (rows, layout) = (mixedRows(&random), try Shop.layout(["a": .string, "b": .integer]))
        let (bulk, plain) = (try Shop(layout), try Shop(layout))
        for part in [rows.prefix(1_500), rows.dropFirst(1_500)].map(Array.init) {
            for shop in [bulk, plain] { _ = try await shop.store.merge([part[100], part[900]]) }
            #expect(try await bulk.store.merge(part, mode: .bulkLoad).isNews == plain.store.merge(part).isNews)
        }
        #expect(bulk.store.summary == plain.store.summary && bulk.store.summary.count == rows.count)
        #expect(
            bulk.store.mistypedCounts == plain.store.mistypedCounts && plain.store.mistypedCounts["products"] ?? 0 > 0)
        for table in RowSpace.allCases.map(\.rawValue) + ["stamps", "products"] {
            #expect(try bulk.rows("SELECT * FROM \(table)") == plain.rows("SELECT * FROM \(table)"), "\(table)")
        }
        try await bulk.store.scrubAll()
        #expect(bulk.store.outsideChanges == OutsideChanges())
    }

    @Test("an import keeps its order, lets the first of equal keys win, and creates deleted todos again")
    func imported() async throws {
        var keys = (0..<300).map { "key \($0)" }
        (keys[5], keys[70], keys[140], keys[210]) = (keys[4], keys[1], "exists", "deleted")
        let shop = try Shop()
        for key in ["exists", "deleted"] { _ = try await shop.store.created(key) }
        _ = try await shop.store.delete(.externID("deleted"))
        #expect(try await shop.store.write(todos(keys)) == 297 && shop.store.committedRowCount == 300)
        let expected = keys.indices.filter { ![5, 70, 140].contains($0) }.map {
            "\(keys[$0])|text \($0)|\($0 % 3 == 0 ? 1 : 0)"
        }
        #expect(try shop.rows("SELECT extern_id, todo, completed FROM todos WHERE id > 2 ORDER BY id") == expected)
        try await shop.store.scrubAll()
        #expect(shop.store.outsideChanges == OutsideChanges() && shop.store.summary.count == 298)
    }

    @Test("a large import that finds no room leaves nothing, and its settings end after it")
    func largeImport() async throws {
        let shop = try Shop()
        func settings() async throws -> Int64 {
            try await shop.store.chore { (core) throws(StoreError) in
                try core.database.connection.integer("PRAGMA cache_size")
            }
        }
        let (usual, many) = (try await settings(), todos((0...WriterConnection.maxUsualRowCount).map(String.init)))
        try await shop.store.limitPages(100)
        #expect(await failure { _ = try await shop.store.write(many) } == .diskFull(path: shop.store.path))
        #expect(try shop.rows("SELECT count(*) FROM todos") == ["0"] && shop.store.todoCount == 0)
        try await shop.store.limitPages(100_000)
        #expect(try await shop.store.write(many) == many.count)
        #expect(try await settings() != usual)
        for _ in 0..<3 { try await shop.store.repair(after: nil) }
        #expect(try await settings() == usual)
    }

    @Test("large imports do not let the log grow")
    func checkpoints() async throws {
        let directory = try TemporaryDirectory()
        var configuration = StoreConfiguration.test(directory.file())
        configuration.checkpointPages = 100
        let store = try Store.open(configuration)
        var sizes: [Int64] = []
        for round in 0..<4 {
            _ = try await store.write(todos((0...WriterConnection.maxUsualRowCount).map { "\(round) \($0)" }))
            sizes.append(store.fileSizes.log)
        }
        #expect(sizes[3] < 2 * sizes[0], "\(sizes)")
        await store.close()
    }

    @Test("pages of a file in any order are those of the model", arguments: [3_000, 100_000, Int.max])
    func pages(maxBytes: Int) async throws {
        var random = RandomRecords(seed: 3)
        let (shop, rows) = (try Shop(), mixedRows(&random))
        var model = MemoryReplica(nodeID: NodeID(9), cluster: .tested)
        _ = model.merge(rows, at: WallReading(milliseconds: 9))
        _ = try await shop.store.merge(rows.shuffled(using: &random.generator))
        let reader = try Reader(path: shop.store.path)
        var paged: [EncodedRow] = []
        while paged.count < rows.count {
            let page = try reader.page(after: paged.last?.key, maxBytes: maxBytes)
            try #require(page.count > 0 && page == model.page(after: paged.last?.key, maxBytes: maxBytes))
            paged += page.rows
        }
        #expect(paged == rows)
    }

    @Test("a slow disk shortens a page, and rows of other programs stay out of it")
    func shortPage() async throws {
        let shop = try Shop()
        try await shop.store.fill(1_000)
        // The writer saves its tree after the answer, and would take the edit over with that.
        try await shop.store.repair(after: nil)
        try OtherProgram(shop.store.path).run(
            "UPDATE todos SET todo = 'x' WHERE id = 200; UPDATE todos SET id = -1 WHERE id = 300")
        let reader = try Reader(path: shop.store.path)
        let (whole, short) = (
            try reader.page(after: nil, maxBytes: .max), try reader.page(after: nil, maxBytes: .max) { 2 }
        )
        #expect(whole.count == 998 && whole.isLast)
        #expect(short.rows == Array(whole.rows.prefix(512)) && !short.isLast)
    }

    @Test("a page ends early if the disk turns slow while it is read", arguments: [0, 10, 35, 38])
    func overduePage(quickLooks: Int) async throws {
        let shop = try Shop()
        try await shop.store.fill(4_000)
        let reader = try Reader(path: shop.store.path)
        var looks = 0
        let short = try reader.page(after: nil, maxBytes: .max) {
            looks += 1
            return looks > quickLooks ? 3 : 0
        }
        #expect((1..<4_000).contains(short.count) && !short.isLast)
        #expect(try reader.page(after: nil, maxBytes: .max).rows.starts(with: short.rows))
    }
}
