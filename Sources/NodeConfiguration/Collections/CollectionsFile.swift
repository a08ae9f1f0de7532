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

    package init(collections: [CollectionDeclaration], views: [CollectionDeclaration]) {
        self.collections = collections
        self.views = views
    }

    /// Reads `text`. Does not check roles and references.
    package init(text: String) throws(ConfigurationError) {
        try self.init(document: try Self.document(text))
    }

    /// The same for the result of `document(_:)`.
    init(document: YAMLNode?) throws(ConfigurationError) {
        let (file, fault): (CollectionsFile, ConfigurationError?) = Self.readablePart(document: document)
        if let fault { throw fault }
        self = file
    }

    /// The collections and views of `text` that have no fault, and the faults of the others.
    package static func readablePart(of text: String) -> (file: CollectionsFile, fault: ConfigurationError?) {
        do { return readablePart(document: try document(text)) } catch {
            return (CollectionsFile(collections: [], views: []), error)
        }
    }

    /// The YAML of `text`; `nil`: it is empty.
    static func document(_ text: String) throws(ConfigurationError) -> YAMLNode? {
        do { return try YAMLDocument.compose(text) } catch { throw ConfigurationError(faults: [error]) }
    }

    private static func readablePart(document: YAMLNode?) -> (file: CollectionsFile, fault: ConfigurationError?) {
        var reader = DeclarationReader()
        let collections: [CollectionDeclaration] = document.map { reader.read(file: $0) } ?? []
        var views: [CollectionDeclaration] = []
        var faults: [ConfigurationFault] = []
        for source in reader.views {
            do { views.append(try source.compiled(over: collections)) } catch { faults.append(error) }
        }
        // A view may fail only for the fault of a collection.
        if !reader.faults.isEmpty { faults = reader.faults }
        return (
            CollectionsFile(collections: collections, views: views),
            faults.isEmpty ? nil : ConfigurationError(faults: faults)
        )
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
        let fields: [String] = collection.fields.map { "      \($0.name.yamlScalar): \(short($0).yaml)" }
        return ["  \(collection.name.yamlScalar):", fields.isEmpty ? "    fields: {}" : "    fields:"] + fields
            + collection.entries.map { "    \($0): \($1)" }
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
    static func short(_ field: FieldDeclaration) -> JSONValue {
        let members: [(String, JSONValue)] = field.members.filter { $0.0 != "required" || field.isRequired }
        return members.count == 1 ? .string(field.typeName) : .object(JSONObject(members))
    }

    /// Gives whole seconds their largest unit.
    static func duration(_ text: String) -> String {
        let units: [(name: String, seconds: Int)] = [("d", 86_400), ("h", 3_600), ("m", 60), ("s", 1)]
        guard let seconds = Int(text),
            let unit = units.first(where: { seconds.isMultiple(of: $0.seconds) && max(seconds, 1) >= $0.seconds })
        else {
            return text
        }
        return "\(seconds / unit.seconds)\(unit.name)"
    }
}
