/// The indexes that find replicated rows by their keys, and those of the todos' lists.
enum DerivedKeys: DerivedData {
    static func condition(tables: String) -> String {
        let spaces: String = RowSpace.allCases.map(\.rawValue.literalForSQL).joined(separator: ", ")
        return "type = 'index' AND tbl_name IN (\(spaces)) AND name NOT GLOB 'acs_*'"
    }

    static func verify(_ inspection: Inspection) throws(StoreError) -> [DerivedPart] {
        for space in try RowSpace.all(in: inspection.connection) {
            let isSound: Bool? = try inspection.read { (connection) throws(StoreError) in
                var sums = IndexSums(space)
                let rows = try RowScanner(space, .indexedColumns, on: connection)
                while try rows.next() { sums.note(rows.statement) }
                return try sums.faults(connection).isEmpty
            }
            if isSound != true { return [DerivedPart(kind: .keys, name: space.rawValue)] }
        }
        return []
    }

    /// A key that was not found may have been written twice. Only a reading of all rows makes one row of them again.
    static func rebuild(_ part: DerivedPart, in transaction: inout Transaction) throws(StoreError) {
        transaction.options.readsAllRows = true
    }

    /// A key stays until its tombstone is collected.
    static func purge(_ collection: String, in transaction: inout Transaction) throws(StoreError) {}
}
