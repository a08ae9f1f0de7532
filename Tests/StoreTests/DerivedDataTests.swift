import ACSReplicatedData
@testable import ACSStore
import Foundation
import Testing

@Suite("Derived data")
struct DerivedDataTests {
    @Test(
        "a large table with a destroyed page is built anew beside writes, and keeps edits and a user's index",
        arguments: [false, true])
    func replacedTable(restarts: Bool) async throws {
        let shop = try Shop()
        let name = FieldValue.Content.string(String(repeating: "x", count: 3_000))
        _ = try await shop.store.write((100..<900).map { product(.create, "\($0)", ["name": name]) })
        try await shop.edit("CREATE INDEX mine ON products (\"order\")")
        await shop.store.close()
        let leaves = try shop.rows("SELECT pgoffset FROM dbstat WHERE name = 'products' AND pagetype = 'leaf'")
        try OtherProgram(shop.directory.file()).run("UPDATE products SET \"order\" = 7 WHERE id IN ('100', '899')")
        let file = try #require(FileHandle(forWritingAtPath: shop.directory.file()))
        try file.seek(toOffset: #require(UInt64(leaves[0])))
        try file.write(contentsOf: Data(count: 4_096))
        try file.close()

        try await shop.restart()
        #expect(try await shop.values("899")?["order"] == .integer(7))
        #expect(shop.store.outsideChanges.dropped == ["the writes by SQL to 1 rows in damaged pages of products"])
        #expect(shop.store.upkeepStatus.hasTableWork)
        try await shop.write(.create, "new")
        if restarts { try await shop.restart() }
        try await shop.finishTables()
        #expect(try shop.rows("SELECT count(*), sum(\"order\") FROM products INDEXED BY mine") == ["801|7"])
        #expect(try shop.rows("PRAGMA integrity_check") == ["ok"])
    }

    @Test("a drop leaves no trigram, whether its marker or its deletes come first", arguments: [false, true])
    func drop(isMarkerFirst: Bool) async throws {
        var layout = try Shop.layout()
        layout.hasSearchIndex = true
        let shop = try Shop(layout)
        let peer = try Shop(layout)
        try await shop.write(.create, "a", ["name": .string("qzj")])
        try await shop.send("a", to: peer)
        let traces = "SELECT count(*) FROM \"acs_search:products:index_data\" WHERE instr(block, CAST('qzj' AS BLOB))"
        #expect(try peer.rows(traces) == ["1"])
        _ = try await shop.store.drop("products", after: nil)
        let marker = try await shop.store.write { (transaction) throws(StoreError) in
            try transaction.row(RowKey(.record, "acs_drops/products"))?.encoded
        }
        let rows = try await [#require(marker), shop.row("a")]
        for row in isMarkerFirst ? rows : rows.reversed() {
            _ = try await peer.store.merge([row])
            try await peer.finishTables()
        }
        #expect(try shop.rows(traces) == ["0"] && peer.rows(traces) == ["0"])
    }
}
