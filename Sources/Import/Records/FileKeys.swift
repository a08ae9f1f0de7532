internal import ACSAPIValues
internal import ACSCommands
internal import ACSNodeConfiguration
internal import ACSStore
internal import AutoClusterSyncNode
internal import NIOCore

/// The keys that the rows of a file have had so far, for a collection with a `key`. Each is kept as its derived id.
struct FileKeys {
    let declaration: CollectionDeclaration
    /// For each key: a hash of its row's fields, or nothing for a row with an id; then a colon and the row's place.
    private let rows: ScratchMap
    private var repeats: (count: Int, firstPlace: String)?

    init(_ declaration: CollectionDeclaration) throws {
        self.declaration = declaration
        rows = try ScratchMap()
    }

    /// What was left out so far, as sentences.
    var notes: [String] {
        guard let (count, place) = repeats else { return [] }
        return ["Ignored \(count.counted("record")) with the key and the values of an earlier one, first in \(place)."]
    }

    /// Notes a row. Throws if an earlier one has its key. Returns `false` instead if both are equal and have no id.
    mutating func insert(_ key: String, of fields: JSONObject, from record: Record, hasID: Bool) throws -> Bool {
        let start: String = hasID ? ":" : "\(hash(of: fields)):"
        guard let earlier = try rows.texts(at: key, limit: 1).first else {
            try rows.insert(start + record.place, at: key)
            return true
        }
        if !hasID, earlier.hasPrefix(start) {
            repeats = ((repeats?.count ?? 0) + 1, repeats?.firstPlace ?? record.place)
            return false
        }
        let values: [String] = declaration.fields.filter { declaration.key.contains($0.column) }.map {
            "\($0.name) \(RecordFault.describe(fields[$0.name] ?? $0.defaultValue ?? .null))"
        }
        let place: Substring = earlier.drop { $0 != ":" }.dropFirst()
        throw RecordFault(
            record,
            "an earlier record has the key \(values.joined(separator: ", ")) too, in \(place). Remove one of them. To "
                + "keep both, take 'key' out of the node's declaration for this import")
    }

    private func hash(of fields: JSONObject) -> Int {
        var text = ByteBuffer()
        text.writeJSON(JSONValue.array(declaration.layout.fields.map { fields[$0.name] ?? .null }))
        return text.hashValue
    }
}
