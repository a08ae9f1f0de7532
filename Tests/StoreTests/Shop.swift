import ACSReplication
import ACSRuntime
@testable import ACSStore
import Testing

/// A store with the collection `products`.
final class Shop {
    let directory: TemporaryDirectory
    let admits = LockedBox(true)
    private(set) var store: Store
    private(set) var layout: CollectionLayout

    static func layout(
        _ fields: KeyValuePairs<String, FieldType> = ["name": .string, "order": .integer], indexes: [[String]] = []
    ) throws -> CollectionLayout {
        try #require(
            CollectionLayout("products", fields: fields.compactMap { .init($0.key, $0.value) }, indexes: indexes))
    }

    init(_ layout: CollectionLayout? = nil) throws {
        directory = try TemporaryDirectory()
        self.layout = try layout ?? Self.layout()
        store = try Self.open(directory, [self.layout], admits)
    }

    private static func open(_ directory: TemporaryDirectory, _ layouts: [CollectionLayout], _ admits: LockedBox<Bool>)
        throws -> Store
    {
        var configuration = StoreConfiguration.test(directory.file())
        (configuration.collections, configuration.admitsRecords) = (layouts, { admits.value })
        configuration.minUnsavedRows = 1
        return try Store.open(configuration)
    }

    /// Restarts with these declarations. `sql` runs while the store is closed.
    func restart(_ layouts: [CollectionLayout]? = nil, sql: String = "") async throws {
        await store.close()
        try OtherProgram(directory.file()).run(sql)
        store = try Self.open(directory, layouts ?? [layout], admits)
        layout = layouts?.first ?? layout
    }

    func rows(_ sql: String) throws -> [String] { try OtherProgram(directory.file()).rows(sql) }

    /// Runs SQL as another program, and lets the store notice it.
    func edit(_ sql: String) async throws {
        try OtherProgram(directory.file()).run(sql)
        try await store.repair(after: nil)
    }

    @discardableResult
    func write(_ action: RecordWrite.Action, _ id: String, _ values: [String: FieldValue.Content] = [:]) async throws
        -> RecordOutcome
    {
        try await store.write([product(action, id, values)])[0]
    }

    func values(_ id: String) async throws -> [String: FieldValue.Content?]? {
        try await store.record(productKey(id))?.record.map { record in
            .init(
                uniqueKeysWithValues: record.fields.map { (String(decoding: $0.name, as: UTF8.self), $0.value.content) }
            )
        }
    }
}

func productKey(_ id: String) -> RowKey { RowKey(.record, "products/\(id)") }

func product(_ action: RecordWrite.Action, _ id: String, _ values: [String: FieldValue.Content] = [:]) -> RecordWrite {
    RecordWrite(action, productKey(id), values.map { (ArraySlice($0.utf8), FieldValue($1)) })
}
