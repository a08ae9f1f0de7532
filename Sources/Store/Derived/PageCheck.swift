/// What SQLite's check of all pages has found, divided into derived data and the rest.
struct PageCheck: Sendable {
    /// The first fault that no rebuilding cures.
    private(set) var fault: String?
    private(set) var parts: [DerivedPart] = []

    /// Reads the whole file: a second or two for a million records. Call this outside of a write transaction.
    init(_ connection: borrowing Connection, _ cancellation: Cancellation? = nil) throws(StoreError) {
        try connection.withoutFTS(cancellation) { (connection) throws(StoreError) in
            // The rows' checksums cover what the constraints say.
            try connection.execute("PRAGMA ignore_check_constraints = ON")
            defer { try? connection.execute("PRAGMA ignore_check_constraints = OFF") }
            do throws(StoreError) { fault = try connection.treeFault(path: connection.path) } catch .corrupt {
                fault = "*** it cannot be read"
            }
            // A page that two trees share may be that of rows.
            guard let fault else { return }
            let all: [String] = (try? connection.texts("PRAGMA quick_check")) ?? [fault]
            guard !all.contains(where: { $0.contains("2nd reference") }) else { return }
            do throws(StoreError) { parts = try Self.derivedParts(connection) } catch .corrupt {}
            if !parts.isEmpty { self.fault = nil }
        }
    }

    /// The parts to rebuild. Throws `corrupt` if other pages are damaged, since freeing a page is not safe then.
    static func parts(_ inspection: Inspection) throws(StoreError) -> [DerivedPart] {
        let check = try PageCheck(inspection.connection, inspection.cancellation)
        // Faults of pages have this heading. The others are about values.
        if let fault = check.fault, fault.hasPrefix("***") {
            throw .corrupt(path: inspection.connection.path, reason: fault)
        }
        return check.parts
    }

    /// None if anything else is damaged too. The check of `sqlite_schema` includes the free list.
    private static func derivedParts(_ connection: borrowing Connection) throws(StoreError) -> [DerivedPart] {
        var parts: [DerivedPart] = []
        for table in try ["sqlite_schema"] + connection.checkableTables() where try !connection.hasSoundPages(table) {
            var found: [DerivedPart] = try DerivedIndexes.unreadable(of: table, connection)
            if found.isEmpty { found = try DerivedIndexes.suspects(of: table, connection) }
            for kind in DerivedKind.allCases where found.isEmpty {
                found = try kind.names(where: "name = \(table.literalForSQL)", connection).map {
                    DerivedPart(kind: kind, name: $0, hasDamagedPages: true)
                }
            }
            guard !found.isEmpty else { return [] }
            parts += found
        }
        return parts
    }
}

extension Connection {
    /// Whether `discard` has left pages that only `VACUUM` frees.
    var hasLostPages: Bool { (try? kind(of: "acs_lost_pages")) == "table" }

    /// The statement that made a table or an index; empty if there is none.
    func definition(of name: String) throws(StoreError) -> String {
        try text("SELECT sql FROM sqlite_schema WHERE type <> 'trigger' AND name = \(name.literalForSQL)")
    }

    /// For work on a file without a writer, which may touch these kinds too. Returns the number of parts with damaged pages.
    @discardableResult
    func recreateDamaged() throws(StoreError) -> Int {
        let parts: [DerivedPart] = try PageCheck(self).parts.filter {
            [.tree, .indexes, .statistics, .displaced].contains($0.kind)
        }
        guard !parts.isEmpty else { return 0 }
        try transaction { () throws(StoreError) in for part in parts { try recreate(part) } }
        return parts.count
    }

    /// Makes an index anew, or a table empty.
    func recreate(_ part: DerivedPart) throws(StoreError) {
        let create: String = try definition(of: part.name)
        try discard(part)
        // Only `ANALYZE` can make the tables of statistics.
        if part.kind != .statistics { try execute(create) }
    }

    /// Removes the part's table or index, within the caller's transaction.
    func discard(_ part: DerivedPart) throws(StoreError) {
        guard part.hasDamagedPages else {
            return try execute("DROP \(part.kind == .indexes ? "INDEX" : "TABLE") IF EXISTS \(part.name.quotedForSQL)")
        }
        try abandonPages(of: part.name)
    }

    /// Removes a damaged table or index from the schema. `DROP` would follow the pointers of its pages, and fail or free the
    /// pages of rows.
    func abandonPages(of name: String) throws(StoreError) {
        try execute("CREATE TABLE IF NOT EXISTS acs_lost_pages (unused)")
        try editSchema("DELETE FROM sqlite_schema WHERE name = ?1 OR tbl_name = ?1 COLLATE NOCASE", name)
    }
}
