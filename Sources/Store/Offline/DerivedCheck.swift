/// The state of a file's derived data. The check only reads, and a node may run meanwhile.
package struct DerivedCheck: Sendable {
    /// The bytes of each kind that SQLite can tell.
    package private(set) var sizes: [(kind: DerivedKind, bytes: Int64)] = []
    /// What is damaged, one clause each.
    package private(set) var faults: [String] = []

    /// Reads the whole file again. Finds nothing if the pages of its rows are damaged.
    package init(after check: FileCheck) throws(StoreError) {
        guard check.integrityFaults.isEmpty else { return }
        defer { extendLifetime(check) }
        let revision = FileRevision(of: check.path)
        let inspection = try Inspection(path: check.file.path, mode: FileCheck.open(check.file.path).mode)
        var parts: [DerivedPart] = try PageCheck(inspection.connection).parts
        for kind in DerivedKind.allCases {
            if parts.isEmpty { parts = try kind.data.verify(inspection).filter(\.isDamage) }
            if let bytes = try? kind.bytes(inspection.connection) { sizes.append((kind, bytes)) }
        }
        faults = parts.map { part in
            let remedy: String = part.kind == .displaced ? "empties it" : "rebuilds it from the rows"
            return "derived data is damaged (\(part.kind): \(part.name)); a node \(remedy)"
        }
        try revision.confirm(readBy: inspection.connection)
    }
}
