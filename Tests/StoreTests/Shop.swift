import ACSReplicatedData
import ACSRuntime
@testable import ACSStore
import Testing

/// A store with the collection `products`.
final class Shop {
    let directory: TemporaryDirectory
    private var configuration: StoreConfiguration
    private(set) var store: Store
    private(set) var layout: CollectionLayout

    static func layout(
        _ fields: KeyValuePairs<String, FieldType> = ["name": .string, "order": .integer], indexes: [[String]] = []
    ) throws -> CollectionLayout {
        try #require(
            CollectionLayout("products", fields: fields.compactMap { .init($0.key, $0.value) }, indexes: indexes))
    }

    /// The string `name`, the counter `stock` and the set `tags`.
    static func mergingLayout(history: HistoryLimits? = nil) throws -> CollectionLayout {
        let fields: [CollectionLayout.Column?] = [
            .init("name", .string), .init("stock", .integer, kind: .counter), .init("tags", .json, kind: .set),
        ]
        var layout = try #require(CollectionLayout("products", fields: fields.compactMap { $0 }))
        layout.history = history
        return layout
    }

    init(
        _ layout: CollectionLayout? = nil, clock: TestClock? = nil,
        adjust: (inout StoreConfiguration) -> Void = { _ in }
    ) throws {
        let (directory, layout) = (try TemporaryDirectory(), try layout ?? Self.layout())
        var configuration = StoreConfiguration.test(directory.file(), clock: clock)
        (configuration.collections, configuration.minUnsavedRows) = ([layout], 1)
        adjust(&configuration)
        (self.directory, self.layout, self.configuration) = (directory, layout, configuration)
        store = try Store.open(configuration)
    }

    /// Restarts with these declarations. `sql` runs while the store is closed.
    func restart(_ layouts: [CollectionLayout]? = nil, sql: String = "") async throws {
        await store.close()
        try OtherProgram(directory.file()).run(sql)
        configuration.collections = layouts ?? [layout]
        store = try Store.open(configuration)
        layout = layouts?.first ?? layout
    }

    func rows(_ sql: String) throws -> [String] { try OtherProgram(directory.file()).rows(sql) }

    /// Runs SQL as another program, and lets the store notice it.
    func edit(_ sql: String) async throws {
        // The writer saves its tree after an answer. That transaction must not fall between two of the statements.
        try await store.chore { _ in }
        try OtherProgram(directory.file()).run(sql)
        try await store.repair(after: nil)
    }

    @discardableResult
    func write(_ action: RecordWrite.Action, _ id: String, _ values: [String: FieldValue.Content] = [:]) async throws
        -> RecordOutcome
    {
        try await store.write([product(action, id, values)])[0]
    }

    /// Does all that the upkeep would do for the tables.
    func finishTables() async throws {
        try await store.inParts { (core) throws(StoreError) in try core.advanceTables() }
    }

    func ids(_ query: RecordQuery) async throws -> [String] {
        try await store.page(query, timeLimit: .seconds(60)).rows.map {
            if case .string(let id) = $0[0] { id } else { "" }
        }
    }

    /// Adds to the counter and to the set.
    @discardableResult
    func add(_ amount: Int64, _ tags: [String] = [], to id: String) async throws -> RecordOutcome {
        try await store.write([addition(amount, tags, to: id)])[0]
    }

    /// The stored row, which may be a tombstone.
    func row(_ id: String) async throws -> EncodedRow {
        let row = try await store.write { (transaction) throws(StoreError) in
            try transaction.row(productKey(id))?.encoded
        }
        return try #require(row)
    }

    func send(_ id: String, to other: Shop) async throws { _ = try await other.store.merge([row(id)]) }

    /// Each store merges the version that the other one has had before.
    func exchange(_ id: String, with other: Shop) async throws {
        let theirs = try await other.row(id)
        try await send(id, to: other)
        _ = try await store.merge([theirs])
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

func addition(_ amount: Int64, _ tags: [String] = [], to id: String) -> RecordWrite {
    var write = product(.patch, id)
    write.changes.operations = [
        (ArraySlice("stock".utf8), .add(amount, within: 0 ... .max)),
        (ArraySlice("tags".utf8), .edit(adding: StringSet(tags), removing: StringSet())),
    ]
    return write
}
