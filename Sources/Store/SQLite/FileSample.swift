internal import CACSSQLite
internal import Glibc

/// A few bytes of the database file itself, which only a checkpoint changes. They reveal that another database was copied
/// over the file, which keeps its identity then.
///
/// The header differs between files of other sizes or schemas. The row of `node` has the node's id and the bound of its
/// clock, so it also differs in an older copy of this database.
struct FileSample {
    /// The fields from the page size to the application id: sqlite.org/fileformat2.html, section 1.3.
    private static let headerOffset: Int64 = 16

    private let file: UnsafeMutablePointer<sqlite3_file>?
    private let rowOffset: Int64
    private var header: SIMD64<UInt8>?
    private var row: SIMD64<UInt8>?

    /// The sample is valid while the connection is open.
    init(_ connection: borrowing Connection) throws(StoreError) {
        file = connection.file(SQLITE_FCNTL_FILE_POINTER)
        let page: Int64 = try connection.integer("SELECT rootpage FROM sqlite_schema WHERE name = 'node'")
        // The only row of a table lies at the end of its page.
        rowOffset = max(page, 1) * (try connection.integer("PRAGMA page_size")) - 64
    }

    /// Call this after each checkpoint.
    mutating func renew() {
        header = read(at: Self.headerOffset)
        row = read(at: rowOffset)
    }

    /// A read that fails counts as no change.
    var hasChanged: Bool { differs(header, at: Self.headerOffset) || differs(row, at: rowOffset) }

    private func differs(_ known: SIMD64<UInt8>?, at offset: Int64) -> Bool {
        guard var known, var found = read(at: offset) else { return false }
        // The operator `!=` compares byte by byte, before each transaction.
        return memcmp(&known, &found, MemoryLayout.size(ofValue: found)) != 0
    }

    /// Beyond the end of the file, the bytes are zeros.
    private func read(at offset: Int64) -> SIMD64<UInt8>? {
        var bytes = SIMD64<UInt8>()
        let code: Int32? = withUnsafeMutableBytes(of: &bytes) {
            file?.pointee.pMethods.pointee.xRead(file, $0.baseAddress, Int32($0.count), offset)
        }
        // The second is SQLITE_IOERR_SHORT_READ.
        return code == SQLITE_OK || code == SQLITE_IOERR | 2 << 8 ? bytes : nil
    }
}
