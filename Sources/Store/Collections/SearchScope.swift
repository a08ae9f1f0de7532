internal import ACSReplicatedData

/// The texts that a search index has. An index serves only queries of the same scope.
struct SearchScope: Equatable {
    /// The version of `SearchWord.indexedTexts`. Release 0.5.0 had the first, and its key was the bare name of the collection. Release
    /// 0.6.0 had the second.
    private static let form: String = "3"

    let collection: String
    /// Stored names. Empty: all strings, declared or not, so that no change of the fields needs a new index.
    private let fields: [ArraySlice<UInt8>]

    init(_ layout: CollectionLayout) {
        collection = layout.name
        fields = layout.searchList.map(\.storedName).sorted { $0.lexicographicallyPrecedes($1) }
    }

    /// `nil` for the key of another form.
    init?(key: String) {
        let words: [Substring] = key.split(separator: " ")
        guard words.count >= 2, words[1] == Self.form else { return nil }
        collection = String(words[0])
        fields = words.dropFirst(2).map { ArraySlice($0.utf8) }
    }

    /// The name of the index's row in `acs_searches`. A release with another folding does not find that row, and builds
    /// its own index.
    var key: String { fields.reduce("\(collection) \(Self.form)") { "\($0) \(String(decoding: $1, as: UTF8.self))" } }

    /// The record's texts that the index has.
    func strings(of record: UserRecord?) -> [ArraySlice<UInt8>] {
        guard let record, !record.isDeleted else { return [] }
        if fields.isEmpty { return record.values.compactMap { $0.value.type == .string ? $0.value.bytes : nil } }
        return fields.compactMap { (name) -> ArraySlice<UInt8>? in
            let value: FieldValue = record[name]
            if value.type == .json { return ArraySlice(SearchWord.text(ofSet: value.bytes)) }
            return value.type == .string ? value.bytes : nil
        }
    }
}
