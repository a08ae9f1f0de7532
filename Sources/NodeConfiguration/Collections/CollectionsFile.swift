internal import ACSAPIValues
package import ACSStore

/// Collections and views as a file of their own, which a backup carries.
package struct CollectionsFile: Sendable, Equatable {
    /// A node reads no larger file.
    package static let maximumBytes: Int = ConfigurationFile.maximumBytes

    /// In the order of the file.
    package let collections: [CollectionDeclaration]
    /// In the order of the file.
    package let views: [CollectionDeclaration]

    /// See the properties.
    package init(collections: [CollectionDeclaration], views: [CollectionDeclaration]) {
        self.collections = collections
        self.views = views
    }

    /// Reads `text`. Does not check roles and references.
    package init(text: String) throws(ConfigurationError) {
        let root: YAMLNode?
        do { root = try YAMLDocument.compose(text) } catch { throw ConfigurationError(faults: [error]) }
        var reader = DeclarationReader()
        let read: [CollectionDeclaration] = root.map { reader.read(file: $0) } ?? []
        guard reader.faults.isEmpty else { throw ConfigurationError(faults: reader.faults) }
        self.init(collections: read, views: try reader.views.compiled(over: read, path: nil))
    }

    /// YAML that reads back equal. It is written from the checked values, so it has no comment, anchor or setting of the
    /// files that they came from.
    package var text: String {
        var lines: [String] = [collections.isEmpty ? "collections: {}" : "collections:"]
        lines += collections.flatMap(Self.lines(ofCollection:))
        if !views.isEmpty { lines += ["views:"] + views.flatMap(Self.lines(ofView:)) }
        return lines.joined(separator: "\n") + "\n"
    }

    /// The part of a declaration that a table shows, on one line.
    package static func outline(of table: CollectionLayout) -> String {
        let columns: [CollectionLayout.Column] = table.fields.filter { $0 != .expiresAt }
        let fields: [(String, JSONValue)] = columns.map { ($0.name, short(FieldDeclaration(column: $0))) }
        let expiry: String = columns.count < table.fields.count ? ", and a ttl" : ""
        return "\(table.name) had the fields \(JSONValue.object(JSONObject(fields)).yaml)\(expiry)"
    }

    private static func lines(ofCollection collection: CollectionDeclaration) -> [String] {
        var lines: [String] = ["  \(collection.name.yamlScalar):"]
        for (key, value) in collection.json {
            switch key {
            case "fields" where !collection.fields.isEmpty:
                lines.append("    fields:")
                for field in collection.fields { lines.append("      \(field.name.yamlScalar): \(short(field).yaml)") }
            case "indexes" where collection.layout.indexes.isEmpty: break
            case "history_size" where collection.layout.history?.bytes == HistoryLimits.defaultBytes: break
            case "history", "ttl": lines.append("    \(key): \(duration(value.yaml))")
            default: lines.append("    \(key): \(value.yaml)")
            }
        }
        return lines
    }

    private static func lines(ofView view: CollectionDeclaration) -> [String] {
        let sql: String = view.layout.view?.sql ?? ""
        var lines: [String] = ["  \(view.name.yamlScalar):", "    sql: \(sql.yamlScalar)"]
        if !view.readers.followsServer { lines.append("    access: {read: \(view.readers.json.yaml)}") }
        for (key, value) in view.json where key == "owner" || key == "team" {
            lines.append("    \(key): \(value.yaml)")
        }
        return lines
    }

    /// A field without rules is only its type.
    private static func short(_ field: FieldDeclaration) -> JSONValue {
        let members: [(String, JSONValue)] = field.members.filter { $0.0 != "required" || field.isRequired }
        return members.count == 1 ? .string(field.typeName) : .object(JSONObject(members))
    }

    /// Gives whole seconds their largest unit.
    private static func duration(_ text: String) -> String {
        let units: [(name: String, seconds: Int)] = [("d", 86_400), ("h", 3_600), ("m", 60), ("s", 1)]
        guard let seconds = Int(text), let unit = units.first(where: { seconds.isMultiple(of: $0.seconds) }) else {
            return text
        }
        return "\(seconds / unit.seconds)\(unit.name)"
    }
}
