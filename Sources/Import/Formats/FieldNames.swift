/// The names that the user of a reader looks for. `Extern ID` and `externId` in a file both stand for `extern_id`.
package struct FieldNames: Sendable {
    /// The header of a table is the first line that has all these names.
    let required: [String]
    /// The required names and the optional ones.
    let known: [String]
    /// The member in which a JSON object may hold the array of all records: `todos` in `{"todos": [...]}`.
    let list: String?
    /// Whether the file is for the collection `list`. No name is required then, and the reader has more to guess.
    var isOfCollection: Bool { list != nil && known.isEmpty }
    /// For a collection: tells whether a column is one of its own. The header of a table is the line with the most.
    var isWanted: (@Sendable (String) -> Bool)?
    private let byKey: [String: String]

    /// Without required names, the header of a table is its first line with text, unless `isOfCollection`.
    init(required: [String] = [], optional: [String] = [], list: String? = nil) {
        (self.required, self.known, self.list) = (required, required + optional, list)
        byKey = Dictionary(known.map { (Self.key($0), $0) }) { first, _ in first }
    }

    /// The letters and digits of a name, in lower case. Names with the same key are spellings of one name.
    package static func key(_ name: String) -> String { name.lowercased().filter { $0.isLetter || $0.isNumber } }

    /// The known name of which `name` is a spelling; otherwise `name`.
    func resolve(_ name: String) -> String {
        known.isEmpty || known.contains(name) ? name : byKey[Self.key(name)] ?? name
    }

    /// Whether `name` is a spelling of `list`.
    func isList(_ name: String) -> Bool { Self.key(name) == list.map(Self.key) }

    /// A name that occurs twice, where that leaves a value in doubt.
    func duplicate(in names: [String]) -> String? {
        var seen = Set<String>()
        return names.first { (known.isEmpty || known.contains($0)) && !seen.insert($0).inserted }
    }
}
