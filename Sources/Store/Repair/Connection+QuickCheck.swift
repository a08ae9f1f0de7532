internal import CSQLite

extension Connection {
    /// The first fault that `PRAGMA quick_check` finds in the file's trees; `nil`: none. SQLite reports a read that
    /// has failed like damage, in words. For such a report this throws `ioError`.
    borrowing func treeFault(path: String) throws(StoreError) -> String? {
        let report: String = try text("PRAGMA quick_check(1)")
        if let code = Self.readFailure(in: report) { throw .ioError(path: path, reason: "code \(code)") }
        return report == "ok" ? nil : report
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
