/// The names that the user of a reader looks for. `Extern ID` and `externId` in a file both stand for `extern_id`.
struct FieldNames: Sendable {
    /// The header of a table is the first line that has all these names.
    let required: [String]
    /// The required names and the optional ones.
    let known: [String]
    /// The member in which a JSON object may hold the array of all records: `todos` in `{"todos": [...]}`.
    let list: String?
    /// Whether that object may have other arrays too, and may spell the name in another way.
    var choosesList: Bool { list != nil && known.isEmpty }
    /// For a collection: tells whether a column is one of its own. The header of a table is the line with the most.
    var isWanted: (@Sendable (String) -> Bool)?
    private let byKey: [String: String]

    /// Without required names, the header of a table is its first line with text, unless `choosesList`. See the properties.
    init(required: [String] = [], optional: [String] = [], list: String? = nil) {
        (self.required, self.known, self.list) = (required, required + optional, list)
        byKey = Dictionary(known.map { (Self.key($0), $0) }) { first, _ in first }
    }

    /// The letters and digits of a name, in lower case. Names with the same key are spellings of one name.
    static func key(_ name: String) -> String { name.lowercased().filter { $0.isLetter || $0.isNumber } }

    /// The known name of which `name` is a spelling; otherwise `name`.
    func resolve(_ name: String) -> String { known.contains(name) ? name : byKey[Self.key(name)] ?? name }

    /// A name that occurs twice, where that leaves a value in doubt.
    func duplicate(in names: [String]) -> String? {
        var seen = Set<String>()
        return names.first { (known.isEmpty || known.contains($0)) && !seen.insert($0).inserted }
    }
}
