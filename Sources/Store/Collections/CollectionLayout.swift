package import ACSReplicatedData

/// The part of a declaration that shapes a collection's table. Rules for values are the business of the caller.
package struct CollectionLayout: Hashable, Sendable {
    /// A column of the table.
    package struct Column: Hashable, Sendable {
        /// How concurrent writes to a field merge.
        package enum Kind: String, Sendable {
            /// The later write wins.
            case plain
            /// An integer whose increments add up.
            case counter
            /// A JSON array of strings, which merges element by element.
            case set
        }

        /// The record's id.
        package static let id = Column(builtIn: "id", .string)
        /// The time of the record's create.
        package static let createdAt = Column(builtIn: "created_at", .timestamp)
        /// The last of the `fields` in a collection with a time to live.
        package static let expiresAt = Column(builtIn: "expires_at", .timestamp, storedAs: UserRecord.expiryName)

        /// A valid name of a field, and so safe in SQL between double quotes.
        package let name: String
        /// The name of the field in the records.
        package let storedName: ArraySlice<UInt8>
        /// The column shows a value of another type as NULL.
        package let type: FieldType
        /// A counter has the type `integer`, and a set `json`.
        package let kind: Kind
        /// `false` for a computed column of a view. Each of its values has a type of its own.
        package private(set) var isTyped: Bool = true

        /// `nil`: a name is not valid.
        package init?(_ name: String, _ type: FieldType, storedAs: String? = nil, kind: Kind = .plain) {
            self.kind = kind
            (self.name, storedName, self.type) = (name, ArraySlice((storedAs ?? name).utf8), type)
            guard RowKey.isFieldName(name.utf8), RowKey.isFieldName(storedName) else { return nil }
        }

        private init(builtIn name: String, _ type: FieldType, storedAs stored: ArraySlice<UInt8> = []) {
            (self.name, storedName, self.type, kind) = (name, stored, type, .plain)
        }

        /// A column of a query's result. `name` is safe in SQL between double quotes.
        init(result name: String, _ type: FieldType?, kind: Kind = .plain) {
            (self.name, storedName, self.type, self.kind) = (name, ArraySlice(name.utf8), type ?? .string, kind)
            isTyped = type != nil
        }

        /// Whether a search can read the column.
        package var isSearchable: Bool { type == .string || kind == .set }

        var quoted: String { "\"\(name)\"" }

        /// Name, stored name and tag, and any kind but `plain`.
        var text: String {
            "\(name) \(String(decoding: storedName, as: UTF8.self)) \(type.rawValue)"
                + (kind == .plain ? "" : " \(kind.rawValue)")
        }

        init?(text: Substring) {
            let words: [String] = text.split(separator: " ").map(String.init)
            guard words.count >= 3, let type = UInt8(words[2]).flatMap(FieldType.init),
                let kind = words.count == 3 ? .plain : Kind(rawValue: words[3]),
                let column = words[1].utf8.elementsEqual(UserRecord.expiryName)
                    ? .expiresAt : Column(words[0], type, storedAs: words[1], kind: kind)
            else { return nil }
            self = column
        }

        /// What the column shows of a value. A counter and a set are never null.
        @inline(__always)  // A call would copy the column.
        package func content(of value: FieldValue) -> FieldValue.Content {
            switch kind {
            case .plain: value.content(as: type)
            case .counter: .integer(value.count)
            case .set: StringSet.value(ofSorted: StringSet.sortedElements(of: value) ?? []).content ?? .json("[]")
            }
        }

        /// Whether the column does not show this value, since it has another type.
        @inline(__always)
        package func hides(_ value: FieldValue) -> Bool {
            kind == .set ? value != .null && StringSet.sortedElements(of: value) == nil : value.isHidden(as: type)
        }
    }

    /// Most fields of one collection.
    package static let maxFieldCount = UserRecord.maxFieldCount / 2

    /// A valid name of a collection.
    package let name: String
    /// Without `id` and `created_at`.
    package let fields: [Column]
    /// Whether the table shows when its records expire.
    package let hasExpiry: Bool
    /// Each has at least one of `columns`.
    package let indexes: [[Column]]
    /// `nil`: the collection keeps no history.
    package var history: HistoryLimits?
    /// The declaration has `history: 0s`. Otherwise a former history ages out.
    package var erasesHistory: Bool = false
    /// The declared `ttl`; `nil`: it sets no end.
    package var timeToLiveMilliseconds: Int64?
    /// The declared `record_size`. The sweep compacts a record that comes close to it.
    package var recordBytes: Int?
    /// The stored names of the fields that each write sets. They have no conflicts.
    package var automatic: Set<ArraySlice<UInt8>> = []
    /// The stored name of the field with the record's owner.
    package var owner: ArraySlice<UInt8>?
    /// The stored name of the field with the record's team.
    package var team: ArraySlice<UInt8>?
    /// The fields of the declared `key`.
    package var uniqueKey: [Column] = []
    /// The stored names of the fields that hold the ids of other records.
    package var references: Set<ArraySlice<UInt8>> = []
    /// Whether each node keeps an index for searches.
    package var hasSearchIndex: Bool = false
    /// The fields that `search` lists; empty: it has no list.
    package var searchList: [Column] = []
    /// See `next`.
    private(set) var isNext: Bool = false
    /// For a view, which has no table. Its `fields` are all of its columns.
    package private(set) var view: ViewQuery?

    /// The layout of a view. One of the columns is `id`.
    init(view name: String, _ query: ViewQuery, columns: [Column]) {
        (self.name, view, fields, indexes) = (name, query, columns, [])
        hasExpiry = columns.last == .expiresAt
    }

    /// `nil`: the name is not valid, there are too many fields, names repeat without regard to case, stored names repeat,
    /// or an index is empty or names no column.
    package init?(_ name: String, fields: [Column], indexes: [[String]] = []) {
        let all = [Column.id, .createdAt] + fields
        (self.name, self.fields) = (name, fields)
        hasExpiry = fields.last == .expiresAt
        self.indexes = indexes.map { $0.compactMap { name in all.first { $0.name == name } } }
        guard RowKey.isCollectionName(name.utf8), fields.count(where: { $0 != .expiresAt }) <= Self.maxFieldCount,
            Set(all.map { $0.name.lowercased() }).count == all.count,
            Set(fields.map(\.storedName)).count == fields.count,
            zip(indexes, self.indexes).allSatisfy({ !$0.isEmpty && $0.count == $1.count })
        else { return nil }
    }

    /// How long a conflict is listed: as long as the history, or else a week, and no longer than a record lives.
    package var conflictMilliseconds: Int64 {
        min(history?.milliseconds ?? Conflict.defaultLifeMilliseconds, timeToLiveMilliseconds ?? .max)
    }

    /// The node's tables whose names do not begin with `acs_`.
    static let reservedTables: [String] = [
        "todos", "stamps", "tombstones", "removals", "rescued", "members", "node", "cluster", "collection", "tree",
    ]

    /// Whether SQLite or the store needs this name for itself.
    package static func isReserved(_ name: String) -> Bool {
        ["sqlite_", "acs_", "idx_todos_"].contains { name.utf8.starts(with: $0.utf8) } || reservedTables.contains(name)
    }

    /// Whether a table of this name hides a table-valued function from SQL: that of a view, a trigger, a tool or an older
    /// release. No new declaration may have such a name, but a stored one may. So the store's own SQL calls these
    /// functions with the prefix `temp.`, under which SQLite finds them too.
    package static func hidesFunction(_ name: String) -> Bool { tableFunctions.contains(name) }

    private static let tableFunctions: Set<String> = [
        "dbstat", "json_each", "json_tree", "pragma_foreign_key_list", "pragma_index_info", "pragma_index_list",
        "pragma_index_xinfo", "pragma_table_info", "pragma_table_list", "pragma_table_xinfo",
    ]

    /// All columns, in the order of the table.
    package var columns: [Column] { view == nil ? [.id, .createdAt] + fields : fields }

    /// The column `id`.
    package var key: Column { view == nil ? .id : fields.first { $0.name == Column.id.name } ?? .id }

    /// The collections that a query reads.
    var tables: [CollectionLayout] { view?.tables ?? [self] }

    /// The columns that a search reads.
    package var searchedColumns: [Column] {
        searchList.isEmpty ? fields.filter { $0.type == .string && $0.name != Column.id.name } : searchList
    }

    /// Whether the field is the owner, the team or a reference.
    package func holdsIDs(_ field: Column) -> Bool {
        field.storedName == owner || field.storedName == team || references.contains(field.storedName)
    }

    /// The fields that are counters.
    package var counters: [Column] { fields.filter { $0.kind == .counter } }

    /// See `FieldChanges.sets`.
    package var sets: [ArraySlice<UInt8>] { fields.filter { $0.kind == .set }.map(\.storedName) }

    /// Those for lists, and one for the key unless a declared one begins with its fields.
    var allIndexes: [[Column]] {
        let needsNoOther: Bool = uniqueKey.isEmpty || indexes.contains(where: findsKey)
        return needsNoOther ? listIndexes : listIndexes.filter { $0 != uniqueKey } + [uniqueKey]
    }

    /// Whether the collection has a key, and this index begins with its fields.
    func findsKey(_ index: [Column]) -> Bool {
        !uniqueKey.isEmpty && Set(index.prefix(uniqueKey.count)) == Set(uniqueKey)
    }

    /// The declared indexes, and one each for owner, team, references and expiry unless a declared one begins with it.
    private var listIndexes: [[Column]] {
        guard view == nil, owner != nil || team != nil || !references.isEmpty || hasExpiry else { return indexes }
        let implied: [Column] = fields.filter { holdsIDs($0) || $0 == .expiresAt }
        return indexes + implied.filter { column in !indexes.contains { $0.first == column } }.map { [$0] }
    }

    /// The same layout with the names that its table and indexes have during a `TableBuild`.
    var next: Self {
        var next: Self = self
        next.isNext = true
        return next
    }

    var tableName: String { isNext ? "acs_next:" + name : name }

    var quoted: String { "\"\(tableName)\"" }

    /// The fields as `acs_tables` keeps them, a line for each.
    var text: String { fields.map { $0.text + "\n" }.joined() }

    /// A layout without indexes, from its `text`.
    init?(_ name: String, text: String) {
        let lines: [Substring] = text.split(separator: "\n")
        let fields: [Column] = lines.compactMap(Column.init(text:))
        guard fields.count == lines.count else { return nil }
        self.init(name, fields: fields)
    }
}

extension UserRecord {
    /// What a column shows of a living record.
    @inline(__always)
    package func content(of column: CollectionLayout.Column) -> FieldValue.Content {
        if column.kind == .set, showsElements(of: column.storedName) {
            return self[column.storedName].content ?? .json("[]")
        }
        guard column.storedName.isEmpty else { return column.content(of: self[column.storedName]) }
        return column.type == .string
            ? .string(key.id) : createdAtMilliseconds.map { .timestamp(milliseconds: $0) } ?? .null
    }
}
