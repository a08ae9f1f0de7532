internal import CACSSQLite

/// SQLite's checks of a whole file. They give up if a table of another program needs a function or a collation of that
/// program, which is no damage.
extension Connection {
    private static let maxFaultCount: Int = 5

    /// The first faults that `PRAGMA integrity_check` finds in pages and indexes.
    borrowing func integrityFaults() throws(StoreError) -> [String] {
        var isWhole: Bool = true
        var faults: [String] = []
        do throws(StoreError) {
            faults = try texts("PRAGMA integrity_check(\(Self.maxFaultCount))").filter { $0 != "ok" }
            guard !faults.isEmpty else { return [] }
        } catch {
            guard error.lacksFunction else { throw error }
            isWhole = false
        }
        // Another program may also have replaced one of SQLite's functions. No index of the node has an expression.
        let computed: [String] =
            (try? texts(
                "SELECT s.name FROM sqlite_schema s, pragma_index_xinfo(s.name) WHERE s.type = 'index' AND cid = -2"))
            ?? []
        guard !isWhole || !computed.isEmpty else { return faults }
        faults = try faultsOfParts(by: "integrity_check")
        return Array(
            faults.filter { fault in !computed.contains { fault.hasSuffix(" index \($0)") } }.prefix(Self.maxFaultCount)
        )
    }

    /// The first fault that `PRAGMA quick_check` finds in the file's trees; `nil`: none. SQLite reports a read that
    /// has failed like damage, in words. For such a report this throws `ioError`.
    borrowing func treeFault(path: String) throws(StoreError) -> String? {
        // SQLite 3.46 also counts the entries of each index here. Such an index is a sound tree, and can be built anew.
        let miscount: String = "wrong # of entries in index"
        var report: String
        do throws(StoreError) {
            report = try text("PRAGMA quick_check(1)")
            if report.hasPrefix(miscount) {
                report = try texts("PRAGMA quick_check").first { !$0.hasPrefix(miscount) } ?? "ok"
            }
        } catch {
            guard error.lacksFunction else { throw error }
            report = try faultsOfParts(by: "quick_check").first { !$0.hasPrefix(miscount) } ?? "ok"
        }
        if let code = Self.readFailure(in: report) { throw .ioError(path: path, reason: "code \(code)") }
        return report == "ok" ? nil : report
    }

    /// The first fault in the pages of all trees and of the free list; `nil` also if SQLite cannot tell. For that any
    /// collation will do. It gets a connection of its own, since a write with that collation would spoil an index.
    private borrowing func pageFault() throws(StoreError) -> String? {
        let name = sqlite3_db_filename(handle, "main")
        let other = try Connection(
            path: name.map { String(cString: $0) } ?? "", mode: .inspection(isImmutable: isImmutable))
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

    /// Checks the pages, and then runs the pragma on each table that SQLite can check.
    private borrowing func faultsOfParts(by pragma: String) throws(StoreError) -> [String] {
        if let fault = try pageFault() { return [fault] }
        var faults: [String] = []
        // SQLite takes a name that begins like a number for the most faults to report.
        let names: String = "SELECT quote(name) FROM sqlite_schema WHERE type = 'table' AND rootpage > 0"
        for table in try texts(names + " AND name NOT GLOB '[-+0-9]*'") {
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
