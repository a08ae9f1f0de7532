import ACSReplicatedData
@testable import ACSStore
import Testing
import Transport

@Suite("The store during a backfill")
struct StoreBackfillTests {
    private static let indexCount =
        "SELECT count(*) FROM sqlite_schema WHERE type = 'index' AND name GLOB 'acs:products:*'"

    /// A store with an index and history, which has got the first batch of a backfill.
    private func backfilled() async throws -> Shop {
        var layout = try Shop.layout(indexes: [["order"]])
        layout.history = HistoryLimits(milliseconds: 86_400_000)
        let (donor, shop) = (try Shop(layout), try Shop(layout))
        var rows: [EncodedRow] = []
        for number in 0..<DeferredIndexes.minRowCount {
            try await donor.write(.create, "\(1_000 + number)", ["order": .integer(Int64(number))])
            rows.append(try await donor.row("\(1_000 + number)"))
        }
        #expect(try shop.rows(Self.indexCount) == ["1"])
        _ = try await shop.store.merge(rows, mode: .backfill(isLast: false))
        #expect(try shop.rows(Self.indexCount) == ["0"])
        return shop
    }

    @Test("it takes writes and keeps history, and the last batch brings the index back")
    func end() async throws {
        let shop = try await backfilled()
        try await shop.write(.create, "own", ["order": .integer(7)])
        _ = try await shop.store.merge([], mode: .backfill(isLast: true))
        #expect(try shop.rows(Self.indexCount) == ["1"] && shop.rows("PRAGMA integrity_check") == ["ok"])
        #expect(
            try shop.rows(#"SELECT count(*) FROM "acs_history:products""#) == ["\(DeferredIndexes.minRowCount + 1)"])
    }

    @Test("a batch may mix new rows with equal, newer, older and deleted ones, beside keys that only the store has")
    func mixedBatch() async throws {
        let layout = try Shop.layout(indexes: [["order"]])
        let (donor, shop) = (try Shop(layout), try Shop(layout))
        let ids = ["a", "aa", "b", "c", "d", "e", "f", "é"]
        for id in ids { try await donor.write(.create, id, ["order": .integer(1)]) }
        for id in ["aa", "c", "d", "f"] { _ = try await shop.store.merge([try await donor.row(id)]) }
        try await donor.write(.patch, "c", ["order": .integer(2)])
        try await shop.write(.patch, "d", ["order": .integer(3)])
        try await shop.write(.delete, "f")
        try await shop.write(.create, "bb", ["order": .integer(4)])
        var rows: [EncodedRow] = []
        for id in ids { rows.append(try await donor.row(id)) }

        let outcome = try await shop.store.merge(rows, mode: .backfill(isLast: true))
        #expect(outcome.isNews == [true, false, true, true, false, true, false, true])
        #expect(
            try shop.rows(#"SELECT id || "order" FROM products ORDER BY id"#)
                == ["a1", "aa1", "b1", "bb4", "c2", "d3", "e1", "é1"])
        #expect(try await shop.store.merge(rows, mode: .backfill(isLast: true)).isNews.allSatisfy { !$0 })
    }

    @Test("a restart brings it back too")
    func restart() async throws {
        let shop = try await backfilled()
        try await shop.restart()
        #expect(try shop.rows(Self.indexCount) == ["1"])
    }

    @Test("and so does the core's word that no donor is left")
    func abandoned() async throws {
        let shop = try await backfilled()
        try await shop.store.repair(after: nil)
        #expect(try shop.rows(Self.indexCount) == ["0"])
        try await shop.store.endBulkLoad()
        #expect(try shop.rows(Self.indexCount) == ["1"])
    }
}
