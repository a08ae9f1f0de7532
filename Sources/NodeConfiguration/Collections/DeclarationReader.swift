internal import ACSAPIValues
internal import ACSReplicatedData
internal import ACSReplication
internal import ACSStore

/// Reads the values of the keys `collections` and `views`, and collects every fault with its key and its line.
struct DeclarationReader {
    typealias Entry = (name: String, node: YAMLNode, path: String)

    private static let indexLimits = CollectionDeclaration.indexLimits

    private(set) var faults: [ConfigurationFault] = []
    /// The views that were read.
    private(set) var views: [ViewSource] = []

    /// Without the collections that have faults.
    mutating func read(_ node: YAMLNode) -> [CollectionDeclaration] {
        let entries = entries(of: node, at: "collections")
        if entries.count > CollectionDeclaration.maximumCount {
            fault(node, "collections", "expected at most \(CollectionDeclaration.maximumCount), found \(entries.count)")
        }
        return entries.prefix(CollectionDeclaration.maximumCount).compactMap { collection($0) }
    }

    /// Reads a file that has no other keys than `collections`, `views` and those of templates.
    mutating func read(file root: YAMLNode) -> [CollectionDeclaration] {
        let parts: [Entry] = entries(of: root, at: "", keys: ["collections", "views"])
        if let views = parts.first(where: { $0.name == "views" }) { read(views: views.node) }
        return parts.first { $0.name == "collections" }.map { read($0.node) } ?? []
    }

    /// Adds to `views`.
    mutating func read(views node: YAMLNode) {
        let all: [Entry] = entries(of: node, at: "views")
        if all.count > CollectionDeclaration.maximumCount {
            fault(node, "views", "expected at most \(CollectionDeclaration.maximumCount), found \(all.count)")
        }
        for entry in all.prefix(CollectionDeclaration.maximumCount) {
            let faultCount: Int = faults.count
            checkName(of: entry)
            let parts: [Entry] = entries(of: entry.node, at: entry.path, keys: DeclarationKey.View.names)
            guard let sql = parts.first(where: { $0.name == "sql" }) else {
                if faults.count == faultCount { fault(entry, "expected sql, found nothing") }
                continue
            }
            let view: ViewSource = ViewSource(
                name: entry.name, sql: text(sql) ?? "", line: sql.node.line,
                readers: parts.first { $0.name == "access" }.map { access($0, keys: ["read"])["read"] ?? Access() },
                owner: parts.first { $0.name == "owner" }.flatMap { text($0) },
                team: parts.first { $0.name == "team" }.flatMap { team($0) }.map {
                    .init(field: text($0.field) ?? "", claim: $0.claim)
                })
            if faults.count == faultCount { views.append(view) }
        }
    }

    private mutating func checkName(of entry: Entry) {
        if !RowKey.isCollectionName(entry.name.utf8) {
            fault(entry, "expected a name of at most \(RowKey.maxNameBytes) of a-z, 0-9 and _, with a letter first")
        } else if CollectionLayout.isReserved(entry.name) {
            fault(entry, "the node needs this name for a table of its own; choose another one")
        }
    }

    private mutating func collection(_ entry: Entry) -> CollectionDeclaration? {
        let faultCount = faults.count
        checkName(of: entry)
        let parts = entries(of: entry.node, at: entry.path, keys: DeclarationKey.Collection.names)
        let fields = parts.first { $0.name == "fields" }.map { self.fields($0) } ?? []
        guard faults.count == faultCount else { return nil }
        let ttl = parts.first { $0.name == "ttl" && !$0.node.isAbsent }
        let columns = fields.map(\.column) + (ttl == nil ? [] : [.expiresAt])
        if let ttl, fields.contains(where: { $0.name.lowercased() == CollectionLayout.Column.expiresAt.name }) {
            fault(ttl, "gives each record the member expires_at; leave that field out, or rename it")
        }
        let names = ["id", "created_at"] + columns.map(\.name)
        let indexes = parts.first { $0.name == "indexes" }.map { self.indexes($0, names) } ?? []
        let timeToLive = ttl.flatMap { quantity($0, TimeToLive.expectation, TimeToLive.init) }
        let concern = parts.first { $0.name == "write_concern" && !$0.node.isAbsent }.flatMap {
            parsed($0, WriteConcern.expectation, WriteConcern.init)
        }
        let history: HistoryLimits? = history(parts)
        guard
            var layout = CollectionLayout(
                entry.name, fields: columns, indexes: faults.count == faultCount ? indexes : [])
        else { return nil }
        layout.erasesHistory = history?.milliseconds == 0
        layout.history = layout.erasesHistory ? nil : history
        if case .milliseconds(let life)? = timeToLive { layout.timeToLiveMilliseconds = life }
        layout.references = Set(fields.filter { $0.references != nil }.map(\.column.storedName))
        for entry in parts where entry.name == "search" && !entry.node.isAbsent { readSearch(entry, into: &layout) }
        layout.automatic = Set(fields.filter(\.isAutomatic).map(\.column.storedName))
        var declaration = CollectionDeclaration(
            layout: layout, fields: fields, timeToLive: timeToLive, writeConcern: concern)
        readRights(parts, into: &declaration)
        return faults.count == faultCount ? declaration : nil
    }

    private mutating func history(_ parts: [Entry]) -> HistoryLimits? {
        let size: Entry? = parts.first { $0.name == "history_size" && !$0.node.isAbsent }
        guard let age = parts.first(where: { $0.name == "history" }) else {
            if let size { fault(size, "needs history, such as `history: 7d`") }
            return nil
        }
        let milliseconds: Int64? = quantity(age, "a duration such as 12h or 7d, from 1s to 36500d; or 0s to erase it") {
            if Quantity.seconds($0) == 0 { return 0 }
            return if case .milliseconds(let count)? = TimeToLive($0), count >= 1_000 { count } else { nil }
        }
        let bytes: Int? = size.flatMap { entry in
            quantity(entry, "a size such as 64MiB or 2GiB, from 1MiB to 1024GiB") {
                Quantity.bytes($0).flatMap { (1 << 20...1 << 40).contains($0) ? $0 : nil }
            }
        }
        return milliseconds.map {
            HistoryLimits(milliseconds: $0, bytes: bytes.map(Int64.init) ?? HistoryLimits.defaultBytes)
        }
    }

    mutating func parsed<Value>(_ entry: Entry, _ expectation: String, _ parse: (String) -> Value?) -> Value? {
        guard let text = text(entry) else { return nil }
        if let value = parse(text) { return value }
        fault(entry, "expected \(expectation), found \(ConfigurationFault.quoted(text))")
        return nil
    }

    /// The same for a value that `Quantity` reads.
    mutating func quantity<Value>(_ entry: Entry, _ expectation: String, _ parse: (String) -> Value?) -> Value? {
        parsed(entry, Quantity.expectation(expectation, for: entry.node.text ?? ""), parse)
    }

    private mutating func fields(_ all: Entry) -> [FieldDeclaration] {
        let entries = entries(of: all.node, at: all.path)
        guard entries.count <= CollectionLayout.maxFieldCount else {
            fault(all, "expected at most \(CollectionLayout.maxFieldCount) fields, found \(entries.count)")
            return []
        }
        var fields: [FieldDeclaration] = []
        for entry in entries {
            guard let field = field(entry) else { continue }
            if ["id", "created_at"].contains(field.name.lowercased()) {
                fault(entry, "every record has this member already; leave it out")
            } else if let other = fields.first(where: { $0.name.lowercased() == field.name.lowercased() }) {
                fault(entry, "expected a name that differs from \(other.name) in more than its case")
            } else if let other = fields.first(where: { $0.column.storedName == field.column.storedName }) {
                fault(entry, "is stored under the same name as \(other.name)")
            }
            fields.append(field)
        }
        return fields
    }

    private mutating func field(_ entry: Entry) -> FieldDeclaration? {
        let keys: [String] = DeclarationKey.Field.names
        let faultCount = faults.count
        let parts =
            entry.node.text == nil
            ? entries(of: entry.node, at: entry.path, keys: keys) : [("type", entry.node, entry.path)]
        func part(_ name: String) -> Entry? { parts.first { $0.name == name && !$0.node.isAbsent } }
        guard let (type, kind) = type(part("type") ?? entry), faults.count == faultCount else { return nil }
        let stored = part("stored_as").flatMap { text($0) }
        guard let column = CollectionLayout.Column(entry.name, type, storedAs: stored, kind: kind) else {
            let rule = "expected a name of at most \(RowKey.maxNameBytes) of A-Z, a-z, 0-9 and _, with a letter first"
            fault(RowKey.isFieldName(entry.name.utf8) ? part("stored_as") ?? entry : entry, rule)
            return nil
        }
        var field = FieldDeclaration(column: column)
        for part in parts where !part.node.isAbsent { readRule(part, into: &field) }
        field.writers = parts.first { $0.name == "write" }.map { roles($0) }
        if field.isAutomatic, field.writers != nil { fault(entry, "no caller can choose this value; leave out write") }
        if field.minimumLength ?? 0 > field.maximumLength ?? .max { fault(entry, "expected min_length <= max_length") }
        if let least = field.minimum, let most = field.maximum,
            type == .integer ? Int64(least) ?? 0 > Int64(most) ?? 0 : Double(least) ?? 0 > Double(most) ?? 0
        {
            fault(entry, "expected minimum <= maximum")
        }
        if field.isAutomatic, field.isRequired || part("default") != nil {
            fault(entry, "each write sets this field; leave out required and default")
        }
        if field.namesWriter, let rule = ["min_length", "max_length", "enum", "format"].compactMap(part).first {
            fault(rule, "each write sets this field to the name of its caller; leave out \(rule.name)")
        }
        guard faults.count == faultCount else { return nil }
        if let given = part("default") { field.defaultValue = value(given, type, field.schema) }
        return field
    }

    private mutating func type(_ entry: Entry) -> (FieldType, CollectionLayout.Column.Kind)? {
        let name = entry.node.text ?? ""
        if let found = FieldDeclaration.types.first(where: { $0.name == name }) { return (found.type, found.kind) }
        let names = FieldDeclaration.types.map(\.name).joined(separator: ", ")
        let found = name.isEmpty ? "none" : ConfigurationFault.quoted(name)
        fault(entry, Self.refusal(name) ?? "expected a type, one of \(names); found \(found)")
        return nil
    }

    private mutating func readRule(_ entry: Entry, into field: inout FieldDeclaration) {
        switch (entry.name, field.type) {
        case ("required", _): field.isRequired = value(entry, .boolean, .boolean) == true
        case ("min_length", .string): field.minimumLength = length(entry)
        case ("max_length", .string): field.maximumLength = length(entry)
        case ("enum", .string):
            field.choices = elements(entry).compactMap { text($0) }
            if case .list(let all) = entry.node.content, all.isEmpty { fault(entry, "expected at least one value") }
        case ("minimum", .integer), ("minimum", .number): field.minimum = number(entry, field.type)
        case ("maximum", .integer), ("maximum", .number): field.maximum = number(entry, field.type)
        case ("format", .string): field.format = parsed(entry, "email or uri", StringFormat.init)
        case ("auto", .timestamp), ("auto", .string):
            let word: String = field.type == .string ? "user" : "updated"
            field.isAutomatic = parsed(entry, "\(word) for the type \(field.typeName)") { $0 == word ? $0 : nil } != nil
        case ("references", .string), ("references", .integer): field.references = text(entry)
        case ("references", _): fault(entry, "needs the type string or integer")
        case ("type", _), ("write", _), ("default", _), ("stored_as", _): break
        default: fault(entry, "does not apply to the type \(field.typeName)")
        }
    }

    /// A name in place of a list is an index of one column.
    private mutating func indexes(_ all: Entry, _ names: [String]) -> [[String]] {
        let indexes = elements(all)
        if indexes.count > Self.indexLimits.count { fault(all, "expected at most \(Self.indexLimits.count) indexes") }
        return indexes.prefix(Self.indexLimits.count).map { index in
            let columns = index.node.text == nil ? elements(index) : [index]
            if !(1...Self.indexLimits.columnCount).contains(columns.count) {
                fault(index, "expected 1 to \(Self.indexLimits.columnCount) fields")
            }
            return columns.prefix(Self.indexLimits.columnCount).compactMap { column in
                guard let name = text(column) else { return nil }
                if !names.contains(name) {
                    fault(column, "expected a declared field, found \(ConfigurationFault.quoted(name))")
                }
                return name
            }
        }
    }

    // MARK: Values

    private mutating func length(_ entry: Entry) -> Int? {
        guard case .number(let text) = value(entry, .integer, .integer(0...Int64(FieldValue.maxBytes))) else {
            return nil
        }
        return Int64(jsonNumber: text).map { Int($0) }
    }

    private mutating func number(_ entry: Entry, _ type: FieldType) -> String? {
        guard case .number(let text) = value(entry, type, type.schema) else { return nil }
        return type == .integer ? Int64(jsonNumber: text).map(String.init) : text
    }

    private mutating func value(_ entry: Entry, _ type: FieldType, _ schema: Schema) -> JSONValue? {
        // YAML also has `True` and `TRUE`.
        func json(_ text: String) -> JSONValue { type.json(ofText: type == .boolean ? text.lowercased() : text) }
        guard let value = type == .json ? entry.node.json : text(entry).map(json) else { return nil }
        var found = RequestFaults()
        schema.check(value, at: "", &found)
        guard let message = found.list.first?.message else { return value }
        // The message may list all values of an enum.
        let shown: String = message.count > 300 ? message.prefix(300) + "…" : message
        fault(entry, shown + (entry.node.text.map { ", found \(ConfigurationFault.quoted($0))" } ?? ""))
        return nil
    }

    mutating func text(_ entry: Entry) -> String? {
        if let text = entry.node.text, entry.node.flaw == nil { return text }
        fault(entry, entry.node.flaw ?? "expected a single value, found \(entry.node.kind)")
        return nil
    }

    mutating func elements(_ entry: Entry) -> [Entry] {
        if case .list(let nodes) = entry.node.content {
            return nodes.enumerated().map { ("", $1, "\(entry.path)[\($0)]") }
        }
        if !entry.node.isAbsent { fault(entry, "expected a list, found \(entry.node.kind)") }
        return []
    }

    /// The entries of a mapping. `keys`: the only ones that it may have.
    mutating func entries(of node: YAMLNode, at path: String, keys: [String]? = nil) -> [Entry] {
        guard case .mapping(let all) = node.content, node.flaw == nil else {
            if !node.isAbsent { fault(node, path, node.flaw ?? "expected a mapping, found \(node.kind)") }
            return []
        }
        var (entries, seen) = ([Entry](), Set<String>())
        for (key, value) in all {
            guard let name = text(("", key, path)) else { continue }
            let place = (path.isEmpty ? "" : path + ".") + ConfigurationFault.shortened(name)
            if !seen.insert(name).inserted {
                fault(key, place, "expected once, found again")
            } else if let keys, !keys.contains(name) {
                if path.isEmpty, value.isTemplate(named: name) { continue }
                fault(key, place, Self.refusal(name) ?? "unknown key; expected one of \(keys.joined(separator: ", "))")
            } else {
                entries.append((name, value, place))
            }
        }
        return entries
    }

    /// Advice for the keys and types of other products.
    private static func refusal(_ name: String) -> String? {
        switch name {
        case "unique":
            "not possible without a leader: two nodes can both take the same value; with `key: [FIELD]` the two become one record"
        case "references", "relation", "reference", "foreign_key":
            "declare a reference as a field, such as {type: string, references: artists}"
        default: nil
        }
    }

    mutating func fault(_ entry: Entry, _ message: String) { fault(entry.node, entry.path, message) }

    private mutating func fault(_ node: YAMLNode, _ path: String, _ message: String) {
        faults.append(ConfigurationFault(location: path, line: node.line, message: message))
    }
}

extension YAMLNode {
    /// The value by the core schema of YAML: a scalar without quotes may be a number, a boolean or null.
    fileprivate var json: JSONValue {
        switch content {
        case .scalar(let text, let isPlain): isAbsent ? .null : (isPlain ? FieldType.json : .string).json(ofText: text)
        case .list(let elements): .array(elements.map(\.json))
        case .mapping(let entries):
            .object(
                JSONObject(
                    Dictionary(entries.map { ($0.key.text ?? "", $0.value.json) }) { $1 }.sorted { $0.key < $1.key }.map
                    { ($0, $1) }))
        }
    }
}
