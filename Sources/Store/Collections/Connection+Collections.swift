internal import ACSReplicatedData

extension Connection {
    /// The layout of a collection's table, without indexes; `nil`: the collection has no table.
    func layout(of collection: String) throws(StoreError) -> CollectionLayout? {
        let select = try Statement("SELECT layout FROM acs_tables WHERE name = ?1", on: self)
        try select.bind(collection, at: 1)
        return try select.step() ? CollectionLayout(collection, text: select.text(0)) : nil
    }

    /// The `source` of the last `Store.declare`.
    func source() throws(StoreError) -> String? {
        try kind(of: "acs_source") == "table" ? try texts("SELECT text FROM acs_source").first : nil
    }

    func note(source new: String?) throws(StoreError) {
        guard try new != source() else { return }
        try execute("DROP TABLE IF EXISTS acs_source")
        guard let new else { return }
        try execute("CREATE TABLE acs_source (text TEXT NOT NULL)")
        try Statement("INSERT INTO acs_source VALUES (?1)", on: self).run(new)
    }

    /// See `Store.undeclaredCollections`.
    func undeclaredCollections(besides declared: [CollectionLayout]) throws(StoreError) -> [String] {
        let held: [String] = try texts(RecordTable.collectionNames)
        let known: Set<String> = Set(declared.map(\.name))
        return held.filter {
            RowKey.isCollectionName($0.utf8) && !CollectionLayout.isReserved($0) && !known.contains($0)
        }
    }

    /// See `Store.mistypedCounts`.
    func mistypedCounts() throws(StoreError) -> [String: Int] {
        let select = try Statement("SELECT name, mistyped FROM acs_tables", on: self)
        var counts: [String: Int] = [:]
        while try select.step() { counts[select.text(0)] = Int(clamping: max(0, select.integer(1))) }
        return counts
    }

    /// Whether one short transaction can fill the collection's table.
    func isSmall(_ collection: String) throws(StoreError) -> Bool {
        try !Statement(RecordTable.exceedsBytes, on: self).run(collection, Int64(TableBuild.partBytes))
    }

    /// Drops the node's triggers of a table, and returns the statements that make them anew.
    func dropTriggers(of layout: CollectionLayout, withView: Bool)
        throws(StoreError) -> [String]
    {
        let all: [(key: String, value: String)] =
            layout.createTriggers(withView: withView).sorted(by: <) + layout.createTimeTriggers().sorted(by: <)
        try execute("DROP VIEW IF EXISTS \"\(layout.checkView)\"")
        for (name, _) in all { try execute("DROP TRIGGER IF EXISTS \"\(name)\"") }
        return all.map(\.value)
    }

    /// Drops the node's indexes that these layouts lack, and returns the statements that make the missing ones.
    func dropOtherIndexes(of layouts: [CollectionLayout]) throws(StoreError) -> [(table: String, creates: [String])] {
        let all: [String] = try texts(
            "SELECT name FROM sqlite_schema WHERE type = 'index' AND name GLOB 'acs:*:*'")
        let byTable: [Substring: [String]] = Dictionary(grouping: all) { $0.dropFirst(4).prefix { $0 != ":" } }
        var missing: [(table: String, creates: [String])] = []
        for layout in layouts {
            let (wanted, found): ([String: String], [String]) = (
                layout.createIndexes.merging(layout.createEditIndexes) { $1 }, byTable[layout.name[...]] ?? []
            )
            for name in found where wanted[name] == nil { try execute("DROP INDEX \(name.quotedForSQL)") }
            let creates: [String] = wanted.sorted(by: <).filter { !found.contains($0.key) }.map(\.value)
            if !creates.isEmpty { missing.append((layout.name, creates)) }
        }
        return missing
    }

    /// What has this name, without regard to case: `table`, `view` or `index`; empty if nothing has.
    func kind(of name: String) throws(StoreError) -> String {
        try text("SELECT type FROM sqlite_schema WHERE lower(name) = '\(name)' AND type <> 'trigger'")
    }
}
