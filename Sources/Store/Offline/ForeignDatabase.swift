internal import CACSSQLite
internal import Glibc

/// One snapshot of the SQLite database of another program. It changes no data. For one thread at a time.
package final class ForeignDatabase {
    /// A value as SQLite stores it.
    package enum Value {
        case null
        case integer(Int64)
        case real(Double)
        case text(String)
        /// A text that is not UTF-8.
        case otherText([UInt8])
        /// A blob, or a text beyond the limit of `Rows.next`.
        case blob

        /// A text, or else an empty one.
        package var text: String { if case .text(let text) = self { text } else { "" } }
        /// An integer, or else 0.
        package var integer: Int64 { if case .integer(let integer) = self { integer } else { 0 } }
    }

    /// The result of a query.
    package final class Rows {
        private let statement: Statement
        /// Keeps the snapshot.
        private let database: ForeignDatabase

        fileprivate init(_ statement: consuming Statement, of database: ForeignDatabase) {
            self.statement = statement
            self.database = database
        }

        /// `nil` at the end; do not read on after that. A text above `maxTextBytes` is not copied.
        package func next(maxTextBytes: Int = .max) throws(StoreError) -> [Value]? {
            guard try statement.step() else { return nil }
            var values: [Value] = []
            for column in 0..<statement.columnCount {
                switch statement.type(column) {
                case .null: values.append(.null)
                case .integer: values.append(.integer(statement.integer(column)))
                case .real: values.append(.real(sqlite3_value_double(statement.value(column))))
                case .text:
                    let text: Value = statement.withBytes(column) { bytes in
                        guard bytes.count <= maxTextBytes else { return .blob }
                        return String(validating: bytes, as: UTF8.self).map(Value.text) ?? Value.otherText(Array(bytes))
                    }
                    values.append(text)
                case .other: values.append(.blob)
                }
            }
            return values
        }
    }

    /// Whether the file is that of a node, or a backup.
    package let isOfNode: Bool
    private let connection: Connection

    /// `nil` unless the name is that of a regular file with the header of SQLite.
    package init?(_ name: String) throws(StoreError) {
        var status: stat = stat()
        guard stat(name, &status) == 0, status.st_mode & S_IFMT == S_IFREG, let resolved = realpath(name, nil) else {
            return nil
        }
        let path: String = String(cString: resolved)
        free(resolved)
        guard let header = try? SystemFiles().beginning(of: path, count: 20), header.count == 20,
            header.starts(with: "SQLite format 3\0".utf8)
        else { return nil }
        let connection: Connection
        // Byte 18 is 2 in WAL mode. SQLite hands the logs that root creates to the owner of the file.
        if header[18] == 2 {
            connection = try Connection.snapshot(ofWAL: path, isOwn: geteuid() == 0 || geteuid() == status.st_uid)
        } else {
            connection = try Connection.snapshot(of: path, mode: .inspection(isImmutable: false))
        }
        // SQLite takes the missing end of a last page for zeros.
        let pageBytes: Int64 = max(1, try connection.integer("PRAGMA page_size"))
        let bytes = Int64(status.st_size)
        if bytes % pageBytes != 0, try bytes / pageBytes < connection.integer("PRAGMA page_count") {
            throw .corrupt(path: path, reason: "the file is cut off within a page")
        }
        isOfNode = try Schema.version(of: connection, path: path) != nil
        self.connection = connection
    }

    /// Runs a query whose parameters are these texts.
    package func rows(_ sql: String, _ parameters: [String] = []) throws(StoreError) -> Rows {
        let statement: Statement = try Statement(sql, on: connection)
        try statement.bind(parameters)
        return Rows(statement, of: self)
    }

    /// The same for a short result.
    package func all(_ sql: String, _ parameters: String...) throws(StoreError) -> [[Value]] {
        let rows: Rows = try rows(sql, parameters)
        var all: [[Value]] = []
        while let row = try rows.next() { all.append(row) }
        return all
    }
}
