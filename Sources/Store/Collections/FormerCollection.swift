package import ACSReplicatedData

/// What a file remembers of the last declaration of a collection, as far as another one could destroy its data.
package struct FormerCollection: Sendable {
    /// Those of its table. Empty if it has none, or no records.
    package var fields: [CollectionLayout.Column] = []
    /// Whether that table hides values of another type.
    package var hasMistypedValues: Bool = false
    /// The stored names of the fields that each write has set; `nil`: they are not known.
    package var automatic: Set<ArraySlice<UInt8>>?
    /// `nil`: it is not known, or the collection has no records.
    package var timeToLive: TimeToLive?
    /// `nil`: the collection has no history, or an empty one.
    package var history: HistoryLimits?
}

extension Connection {
    /// By name.
    func formerCollections(_ lives: DeclaredLives) throws(StoreError) -> [String: FormerCollection] {
        var all: [String: FormerCollection] = [:]
        let automatic: [String: Set<ArraySlice<UInt8>>] = try automaticFields()
        let mistyped: [String: Int] = try mistypedCounts()
        for name in try texts(RecordTable.collectionNames) where RowKey.isCollectionName(name.utf8) {
            let table: CollectionLayout? = try layout(of: name)
            all[name] = FormerCollection(
                fields: table?.fields ?? [], hasMistypedValues: mistyped[name, default: 0] > 0,
                automatic: automatic[name],
                timeToLive: lives.logs[name]?.present ?? (table?.hasExpiry == false ? .never : nil))
        }
        for (name, retention) in try HistoryRetention.read(self) where RowKey.isCollectionName(name.utf8) {
            guard try kind(of: "acs_history:\(name)") == "table",
                try integer("SELECT 1 FROM \(HistoryTables.table(of: name)) LIMIT 1") == 1
            else { continue }
            all[name, default: FormerCollection()].history = retention.limits
        }
        return all
    }

    /// Keeps `FormerCollection.automatic`.
    func note(automaticFieldsOf layouts: [CollectionLayout]) throws(StoreError) {
        let stored: [String: Set<ArraySlice<UInt8>>] = try automaticFields()
        for layout in layouts where stored[layout.name] != layout.automatic {
            try execute(
                "CREATE TABLE IF NOT EXISTS acs_automatic (name TEXT PRIMARY KEY, fields TEXT NOT NULL) WITHOUT ROWID")
            let names: [String] = layout.automatic.map { String(decoding: $0, as: UTF8.self) }.sorted()
            try Statement("REPLACE INTO acs_automatic VALUES (?1, ?2)", on: self)
                .run(layout.name, names.joined(separator: " "))
        }
    }

    private func automaticFields() throws(StoreError) -> [String: Set<ArraySlice<UInt8>>] {
        guard try kind(of: "acs_automatic") == "table" else { return [:] }
        let rows = try Statement("SELECT name, fields FROM acs_automatic", on: self)
        var all: [String: Set<ArraySlice<UInt8>>] = [:]
        while try rows.step() {
            all[rows.text(0)] = Set(rows.text(1).split(separator: " ").map { ArraySlice($0.utf8) })
        }
        return all
    }
}
