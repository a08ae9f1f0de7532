import ACSReplicatedData
@testable import ACSStore
import Testing

@Suite("Taking over the edits up to a moment")
struct EditMarkTests {
    private func insert(_ prefix: String) -> String {
        """
        WITH n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 2500)
        INSERT INTO products (id) SELECT '\(prefix)' || i FROM n;
        """
    }

    @Test(
        "it ends after the earlier edits and before the later ones, whatever their rowids", arguments: [-1_000, 90_000])
    func renumbered(shift: Int) async throws {
        let shop = try Shop()
        try await shop.edit(insert("early"))
        let mark = try await shop.store.chore { (core) throws(StoreError) in try core.markEdits() }
        try await shop.edit("UPDATE acs_edits SET rowid = rowid + \(shift);" + insert("late"))
        #expect(shop.store.recordCount < 2_500)
        try await shop.store.inParts { (core) throws(StoreError) in try core.takeEdits(before: mark) }
        #expect(try shop.rows("SELECT count(*) FROM acs_records WHERE extern_id GLOB '*early*'") == ["2500"])
        #expect(shop.store.waitingEditCount > 1_000)
    }
}
