internal import ACSReplicatedData
internal import AutoClusterSyncNode

/// Names that differ in more than their letter case.
struct DistinctNames {
    /// In lower case.
    private var taken: Set<String> = []
    private var lastNumbers: [String: Int] = [:]

    func contains(_ name: String) -> Bool { taken.contains(name.lowercased()) }

    /// The name itself if it is free, or else the first free one of `name_2`, `name_3` and so on.
    mutating func claim(_ name: String) -> String {
        var free: String = String(name.prefix(RowKey.maxNameBytes))
        while !taken.insert(free.lowercased()).inserted {
            let number: Int = lastNumbers[name.lowercased(), default: 1] + 1
            lastNumbers[name.lowercased()] = number
            free = name.prefix(RowKey.maxNameBytes - "_\(number)".count) + "_\(number)"
        }
        return free
    }
}

/// The names of fields that the columns of a file stand for. They depend on the file and the options alone, so `declare`
/// and `import` get the same ones.
package struct ColumnNames {
    struct Column {
        let heading: String
        /// The heading as a valid name.
        let plainName: String
        /// That of its field, which differs from those of the other columns; `nil`: the column is only the id.
        var name: String?
        var isID: Bool = false
        /// Such a column is the record's `created_at`, unless the collection has a field for it.
        var isCreatedAt: Bool = false
    }

    /// The heading of the column with the ids, once it is known.
    private(set) var idHeading: String?
    private(set) var hasCreatedAt: Bool = false
    private(set) var taken: DistinctNames = DistinctNames()
    private let reading: FileReading

    init(_ reading: FileReading) {
        self.reading = reading
        for name in ["id", "created_at"] { _ = taken.claim(name) }
    }

    /// Names the columns of a header, or the members that a JSON object is the first to have.
    mutating func add(_ headings: [String]) -> [Column] {
        var columns: [Column] = headings.map { Column(heading: $0, plainName: Self.field(for: $0)) }
        func find(_ name: String, preferring exact: [String]) -> Int? {
            let all: [Int] = columns.indices.filter { columns[$0].plainName.lowercased() == name.lowercased() }
            return exact.compactMap { heading in all.first { headings[$0] == heading } }.first ?? all.first
        }
        // Beside the `_id` of MongoDB, an `id` is an ordinary member.
        if idHeading == nil, !reading.makesNewIDs,
            let index = find(Self.field(for: reading.idColumn ?? "id"), preferring: [reading.idColumn ?? "_id", "id"])
        {
            (columns[index].isID, idHeading) = (true, headings[index])
        }
        if !hasCreatedAt, let index = find("created_at", preferring: ["created_at"]) {
            (columns[index].isCreatedAt, hasCreatedAt) = (true, true)
        }
        // A heading that is a valid name keeps it, wherever it stands.
        let rounds: [(Column, DistinctNames) -> Bool] = [
            { $0.heading == $0.plainName && !$1.contains($0.plainName) }, { column, _ in !column.isCreatedAt },
            { _, _ in true },
        ]
        for isDue in rounds {
            for (index, column) in columns.enumerated() where column.name == nil && isDue(column, taken) {
                guard !column.isID || column.plainName.lowercased() != "id" else { continue }
                columns[index].name = taken.claim(column.plainName)
            }
        }
        return columns
    }

    /// Names the collection of a rescued record. It is no field.
    static let collection = UserRecord.collectionMember

    /// Whether a node adds this member to the fields of a line.
    static func isOfExport(_ name: String) -> Bool {
        name.utf8.first == UInt8(ascii: "_") && (name == collection || name == ExportedRecord.member)
    }

    /// The usual letters of Europe, and the ASCII that stands for them.
    private static let latin: [Unicode.Scalar: String] = {
        let groups = [
            "a": "àáâãäåąă", "ae": "æ", "c": "çćč", "d": "ďđð", "e": "èéêëęě", "g": "ğ", "i": "ìíîï", "l": "ł",
            "n": "ñńň",
            "o": "òóôõöøő", "oe": "œ", "r": "ř", "s": "śšşș", "t": "ťț", "u": "ùúûüůű", "y": "ýÿ", "z": "źżž",
        ]
        var letters: [Unicode.Scalar: String] = ["ß": "ss"]
        for (plain, marked) in groups {
            for scalar in marked.unicodeScalars { letters[scalar] = plain }
            for scalar in marked.uppercased().unicodeScalars { letters[scalar] = plain.uppercased() }
        }
        return letters
    }()

    /// A name comes from so many characters of its heading. The name of a JSON member can have millions.
    private static let maxReadCount: Int = 4_096

    /// A valid name stays as it is. `Unit price (€)` becomes `Unit_price`, `2024` becomes `f_2024`, and `Größe` becomes
    /// `Grosse`. Any other letter outside of ASCII becomes its number.
    package static func field(for column: String) -> String {
        if RowKey.isFieldName(column.utf8) { return column }
        let words = column.unicodeScalars.prefix(maxReadCount).split {
            !$0.properties.isAlphabetic && $0.properties.numericType == nil
        }
        let name = words.map {
            $0.map { $0.isASCII ? String($0) : latin[$0] ?? "u" + String($0.value, radix: 16) }.joined()
        }
        .joined(separator: "_")
        return String((name.first?.isLetter == true ? name : "f_" + name).prefix(RowKey.maxNameBytes))
    }
}
