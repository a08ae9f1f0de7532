internal import ACSReplicatedData

/// The keys in the index of a damaged table. They tell its rows from deleted ones, whose checksums fit as well, and show
/// whether a row is lost.
struct IndexedKeys {
    /// Whether the row was found, by the hash of its key.
    private var isFound: [Int64: Bool] = [:]

    /// `nil`: the pages are not those of an index of keys.
    init?(on pages: Set<Int>, of file: PageFile) {
        for number in pages {
            guard let rows = file.allRows(on: number) else { return nil }
            for row in rows {
                guard row.rowID == nil, row.values.count == 2, case .text(let key) = row.values[0] else { return nil }
                isFound[RowChecksum.of(key)] = false
            }
        }
    }

    var areAllFound: Bool { isFound.values.allSatisfy { $0 } }

    /// Returns `false` for a key that the index lacks.
    mutating func noteFound(_ key: RowKey) -> Bool {
        let hash: Int64 = RowChecksum.of([UInt8](key.text.utf8))
        guard isFound[hash] != nil else { return false }
        isFound[hash] = true
        return true
    }
}
