internal import CACSSQLite

/// SQLite's checks of a whole file. They give up if a table of another program needs a function or a collation of that
/// program, which is no damage.
extension Connection {
    private static let maxFaultCount: Int = 5
    /// SQLite 3.46 counts the entries of each index in its quick check. Such an index is a sound tree, and can be built anew.
    private static let miscount: String = "wrong # of entries in index"

    /// Runs `body` on a connection without FTS5. From 3.44 on, SQLite's checks would include the search indexes, so their
    /// verdict would depend on the version. That connection may see only what is committed.
    func withoutFTS<Value>(
        _ cancellation: Cancellation? = nil, _ body: (borrowing Connection) throws(StoreError) -> Value
    )
        throws(StoreError) -> Value
    {
        guard try integer("SELECT 1 FROM sqlite_schema WHERE type = 'table' AND rootpage = 0") == 1 else {
            return try body(self)
        }
        let other: Connection = try sibling()
        cancellation?.watch(other)
        return try body(other)
    }

    private func sibling() throws(StoreError) -> Connection {
        var system: UnsafeMutablePointer<sqlite3_vfs>?
        sqlite3_file_control(handle, "main", SQLITE_FCNTL_VFS_POINTER, &system)
        let other = try Connection(
            path: path, mode: mode == .frozen ? .frozen : .inspection(isImmutable: isImmutable),
            vfsName: system.map { String(cString: $0.pointee.zName) })
        sqlite3_create_module(other.handle, "fts5", nil, nil)
        IndexSums.register(on: other.handle)
        return other
    }

    /// The first faults that `PRAGMA integrity_check` finds in pages and indexes. Those of derived data are left out.
    func integrityFaults() throws(StoreError) -> [String] {
        do throws(StoreError) { if try text("PRAGMA integrity_check(1)") == "ok" { return [] } } catch {
            guard error.lacksFunction || error.isDamage else { throw error }
        }
        let pages = try PageCheck(self)
        if let fault = pages.fault { return [fault] }
        // Another program may also have replaced one of SQLite's functions. No index of the node has an expression.
        var ignored: [String] =
            (try? texts(
                "SELECT s.name FROM sqlite_schema s, temp.pragma_index_xinfo(s.name) WHERE s.type = 'index' AND cid = -2"
            ))
            ?? []
        for kind in DerivedKind.allCases where kind != .keys { ignored += try kind.names(self) }
        for part in pages.parts {
            ignored += try texts("SELECT tbl_name FROM sqlite_schema WHERE name = \(part.name.literalForSQL)")
        }
        let faults: [String] = try faults(of: checkableTables().filter { !ignored.contains($0) }, by: "integrity_check")
        return Array(
            faults.filter { fault in !ignored.contains { fault.hasSuffix(" index \($0)") } }.prefix(Self.maxFaultCount))
    }

    /// The first fault that `PRAGMA quick_check` finds in the file's trees; `nil`: none. SQLite reports a read that
    /// has failed like damage, in words. For such a report this throws `ioError`.
    func treeFault(path: String) throws(StoreError) -> String? {
        var report: String
        do throws(StoreError) {
            report = try text("PRAGMA quick_check(1)")
            if report.hasPrefix(Self.miscount) {
                report = try texts("PRAGMA quick_check").first { !$0.hasPrefix(Self.miscount) } ?? "ok"
            }
        } catch {
            guard error.lacksFunction else { throw error }
            var found: [String] = try pageFault().map { [$0] } ?? []
            if found.isEmpty { found = try faults(of: checkableTables(), by: "quick_check") }
            report = found.first { !$0.hasPrefix(Self.miscount) } ?? "ok"
        }
        if let code = Self.readFailure(in: report) { throw .ioError(path: path, reason: "code \(code)") }
        // Unused pages are the last of the faults of pages.
        return report == "ok" || report.hasSuffix("never used") && hasLostPages ? nil : report
    }

    /// The first fault in the pages of all trees and of the free list; `nil` also if SQLite cannot tell. For that any
    /// collation will do. It gets a connection of its own, since a write with that collation would spoil an index.
    private borrowing func pageFault() throws(StoreError) -> String? {
        let other: Connection = try sibling()
        sqlite3_collation_needed(other.handle, nil) { _, connection, _, name in
            sqlite3_create_collation(connection, name, SQLITE_UTF8, nil) { _, _, _, _, _ in 0 }
        }
        do throws(StoreError) {
            try other.execute("PRAGMA ignore_check_constraints = ON")
            let report: String = try other.text("PRAGMA quick_check(1)")
            // Faults of pages come first, and with this heading.
            return report.hasPrefix("***") ? report : nil
        } catch {
            guard error.lacksFunction else { throw error }
            return nil
        }
    }

    /// SQLite takes a name that begins like a number for the most faults to report.
    func checkableTables() throws(StoreError) -> [String] {
        try texts("SELECT name FROM sqlite_schema WHERE type = 'table' AND rootpage > 0 AND name NOT GLOB '[-+0-9]*'")
    }

    /// Whether a table and its indexes pass the quick check.
    func hasSoundPages(_ table: String) throws(StoreError) -> Bool {
        do throws(StoreError) {
            let found: [String] = try faults(of: [table], by: "quick_check")
            if let code = found.compactMap(Self.readFailure).first {
                throw .ioError(path: path, reason: "code \(code)")
            }
            return found.allSatisfy { $0.hasPrefix(Self.miscount) }
        } catch .corrupt {
            return false
        }
    }

    /// What the integrity check finds in some tables and their indexes.
    enum TableVerdict {
        case sound, faulty
        /// An index has another number of entries than its table.
        case miscounted
    }

    /// A check that fails counts as a fault.
    func verdict(on tables: [String]) -> TableVerdict {
        guard let found = try? faults(of: tables, by: "integrity_check") else { return .faulty }
        if found.contains(where: { $0.hasPrefix(Self.miscount) }) { return .miscounted }
        return found.isEmpty ? .sound : .faulty
    }

    /// The page of each fault that the quick check finds in a table and its indexes, in digits. `nil`: a fault has no page.
    func faultyPages(of table: String) -> [Substring]? {
        guard let reports = try? faults(of: [table], by: "quick_check") else { return nil }
        var pages: [Substring] = []
        for line in reports.flatMap({ $0.lowercased().split(separator: "\n") })
        where !line.hasPrefix("***") && !line.hasPrefix(Self.miscount) {
            guard let start = line.firstRange(of: "page ")?.upperBound,
                case let digits = line[start...].prefix(while: { ("0"..."9").contains($0) }), !digits.isEmpty
            else { return nil }
            pages.append(digits)
        }
        return pages.isEmpty ? nil : pages
    }

    /// Runs the pragma on each of these tables that SQLite can check.
    private func faults(of tables: [String], by pragma: String) throws(StoreError) -> [String] {
        var faults: [String] = []
        for table in tables.map(\.literalForSQL) {
            do throws(StoreError) { faults += try texts("PRAGMA \(pragma)(\(table))").filter { $0 != "ok" } } catch {
                guard error.lacksFunction else { throw error }
            }
        }
        return faults
    }

    private static func readFailure(in report: String) -> Int32? {
        // For a page of a long value or of the free list, SQLite leaves the code out. It has checked the number before.
        if report.contains("failed to get page") { return SQLITE_IOERR }
        guard let start = report.firstRange(of: "error code=")?.upperBound,
            let code = Int32(report[start...].prefix { $0.isNumber })
        else { return nil }
        return [SQLITE_CORRUPT, SQLITE_NOTADB].contains(code & 0xff) ? nil : code
    }
}
