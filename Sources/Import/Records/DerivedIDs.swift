internal import ACSAPIValues
internal import ACSCommands
internal import ACSNodeConfiguration
internal import ACSStore
internal import AutoClusterSyncNode
internal import NIOCore

/// Gives the records without an id those that follow from their collection's `key`.
struct DerivedIDs {
    private let declaration: CollectionDeclaration
    /// Each derived id, with a hash of its record's fields.
    private let contents: ScratchSet
    private var repeats: (count: Int, firstPlace: String)?

    init(_ declaration: CollectionDeclaration) throws {
        self.declaration = declaration
        contents = try ScratchSet()
    }

    /// What was left out so far, as sentences.
    var notes: [String] {
        guard let (count, place) = repeats else { return [] }
        return ["Ignored \(count.counted("record")) with the key and the values of an earlier one, first in \(place)."]
    }

    /// Adds the id to `taken`. `nil`: an earlier record is the same. Throws if that has the same key and other values.
    mutating func id(of fields: JSONObject, from record: Record, taken: ScratchSet) throws -> String? {
        let key: [String] = declaration.key.map(\.name)
        guard let id = declaration.derivedID(of: fields) else {
            throw RecordFault(
                record, "a record without an id needs each field of the key: \(RecordFault.quoteEach(key))")
        }
        var text: ByteBuffer = ByteBuffer()
        text.writeJSON(JSONValue.array(declaration.layout.fields.map { fields[$0.name] ?? .null }))
        guard try contents.insert("\(id) \(text.hashValue)") else {
            repeats = ((repeats?.count ?? 0) + 1, repeats?.firstPlace ?? record.place)
            return nil
        }
        guard try taken.insert(id) else {
            let values: [String] = key.map { "\($0) \(RecordFault.describe(fields[$0] ?? .null))" }
            throw RecordFault(
                record, "an earlier record has the key \(values.joined(separator: ", ")) too; remove one of them")
        }
        return id
    }
}
