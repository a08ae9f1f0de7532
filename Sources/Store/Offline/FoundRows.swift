internal import ACSReplicatedData

/// The rows on some pages of a damaged file, in a temporary database with the tables of a node. So the usual readers can
/// verify them.
///
/// A page does not name its table. A row goes into each table whose types it has, and its checksum decides later.
final class FoundRows {
    /// What the rows of a table look like.
    private struct Form {
        let table: String
        /// See `PageRow.begins(with:)`. A null at the start is the row id.
        let types: String
        let columns: String

        func fits(_ row: PageRow) -> Bool { row.begins(with: types) && types.hasPrefix("n") == (row.rowID != nil) }
    }

    private static let forms: [Form] = [
        Form(table: "acs_records", types: "ntbi", columns: "id, extern_id, bytes, checksum"),
        Form(table: "todos", types: "ntt..", columns: "id, extern_id, todo, completed, created_at"),
        Form(
            table: "stamps", types: "nii....ii",
            columns: """
                id, presence_time, presence_origin, text_time, text_origin, completed_time, completed_origin, checksum,
                edits
                """),
        Form(
            table: "tombstones", types: "ntii......i",
            columns: """
                id, extern_id, presence_time, presence_origin, todo, text_time, text_origin, completed, completed_time,
                completed_origin, checksum
                """),
        Form(table: "cluster", types: "nttiiii", columns: "id, name, leads, made_at, key0, key1, stage"),
        Form(table: "members", types: "t.t", columns: "name, node_id, address"),
        Form(table: "collection", types: "tbi", columns: "part, value, checksum"),
    ]

    /// The tables that can be found.
    static let tables: [String] = forms.map(\.table) + [RowSpace.recordTombstones.rawValue]

    let connection: Connection

    init(on pages: [Int], of file: PageFile) throws(StoreError) {
        let connection = try Connection(path: Connection.temporaryPath, mode: .readWrite)
        try connection.execute("PRAGMA journal_mode = OFF; BEGIN")
        var tables: [Table] = []
        for form in Self.forms { tables.append(try Table(form, on: connection)) }
        for number in pages {
            for row in file.rows(on: number) {
                for table in tables where table.form.fits(row) { try table.insert(row) }
            }
        }
        // The encoding of a record tells whether it is deleted. The last two tables have no checksums.
        try connection.execute(
            """
            CREATE VIEW acs_tombstones AS SELECT * FROM acs_records;
            CREATE INDEX stamps_by_id ON stamps (id);
            DELETE FROM cluster WHERE id <> 1;
            DELETE FROM cluster WHERE (SELECT count(*) FROM cluster) > 1;
            DELETE FROM members WHERE typeof(node_id) <> 'integer';
            COMMIT
            """)
        self.connection = connection
    }

    /// Calls `take` on each row whose checksum fits.
    func scan(_ space: RowSpace, _ take: (EncodedRow) throws(StoreError) -> Void) throws(StoreError) {
        let rows = try RowScanner(space, .all, on: connection)
        while try rows.next() {
            if let row = rows.verifiedRow() { try take(row) }
        }
    }

    /// One table of the temporary database.
    private final class Table {
        let form: Form
        private let statement: Statement

        init(_ form: Form, on connection: borrowing Connection) throws(StoreError) {
            self.form = form
            try connection.execute("CREATE TABLE \(form.table) (\(form.columns))")
            let parameters: String = form.types.map { _ in "?" }.joined(separator: ", ")
            statement = try Statement("INSERT INTO \(form.table) VALUES (\(parameters))", on: connection)
        }

        func insert(_ row: PageRow) throws(StoreError) {
            var values: [PageRow.Value] = Array(row.values.prefix(form.types.count))
            if let id = row.rowID { values[0] = .integer(id) }
            try statement.bind(values)
            try statement.run()
        }
    }
}
