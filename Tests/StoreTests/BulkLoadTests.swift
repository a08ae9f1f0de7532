import ACSReplicatedData
@testable import ACSStore
import ACSTestSupport
import Testing
import Transport

@Suite("A bulk load in the store")
struct StoreBulkLoadTests {
    private static let indexes = ["acs:products:name", "idx_todos_completed_created_at", "idx_todos_open_created_at"]
    private let directory: TemporaryDirectory

    init() throws { directory = try TemporaryDirectory() }

    private func open(isAlone: Bool = false) throws -> Store {
        var configuration = StoreConfiguration.test(directory.file())
        configuration.collections = [try Shop.layout(indexes: [["name"]])]
        configuration.place = isAlone ? nil : ClusterPlace(name: "one", leads: "")
        configuration.minUnsavedRows = 1
        return try Store.open(configuration)
    }

    private func load(_ keys: [String], into store: Store) async throws {
        let stamp = Stamp(time: HybridTime(milliseconds: 1), origin: NodeID(9))
        let rows = keys.map { EncodedRow(Row.created(key: ByteString($0), text: "x", atMilliseconds: 1, stamp: stamp)) }
        _ = try await store.answer(.bulkLoad(rows, from: Watermark()))
    }

    private func listIndexes() throws -> [String] {
        let names = try OtherProgram(directory.file()).rows("SELECT name FROM sqlite_schema ORDER BY name")
        return names.filter(Self.indexes.contains)
    }

    @Test("the load and its key survive a restart, and its end builds all indexes for good")
    func resumed() async throws {
        var store = try open()
        try await load(["a", "b"], into: store)
        #expect(try listIndexes() == [] && FileCheck(directory.file()).faults == [])
        #expect(try FileCheck(directory.file()).isBulkLoading)
        await store.close()
        store = try open()
        #expect(try await store.topSums().resumeKey == RowKey(.todo, "b") && listIndexes() == [])
        try await store.endBulkLoad()
        try await load(["c"], into: store)
        #expect(try listIndexes() == Self.indexes && !store.isBulkLoading && store.summary.count == 3)
        await store.close()
        store = try open()
        #expect(try !store.isBulkLoading && store.summary.count == 3 && FileCheck(directory.file()).faults == [])
        #expect(try !FileCheck(directory.file()).isBulkLoading)
        await store.close()
    }

    @Test("rows of a load merge with stored rows, with tombstones, and with each other")
    func merging() async throws {
        let store = try open()
        for key in ["b", "d"] { _ = try await store.created(key) }
        _ = try await store.delete(.externID("d"))
        try await load(["a", "b", "c", "d", "e"], into: store)
        try await load(["g", "f", "g"], into: store)
        let keys = try OtherProgram(directory.file()).rows("SELECT extern_id FROM todos WHERE todo = 'x' ORDER BY 1")
        #expect(keys == ["a", "c", "e", "f", "g"] && store.summary.count == 7)
        await store.close()
    }

    @Test("a node that stands alone ends the load at its start")
    func alone() async throws {
        var store = try open()
        try await load(["a"], into: store)
        await store.close()
        store = try open(isAlone: true)
        #expect(try listIndexes() == Self.indexes && !store.isBulkLoading && store.summary.count == 1)
        await store.close()
    }
}
