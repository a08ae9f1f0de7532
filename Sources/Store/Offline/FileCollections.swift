/// What a node's file or a backup tells of its collections.
package struct FileCollections: Sendable {
    /// `nil`: the file is no backup.
    package let label: BackupLabel?
    /// The collections that its node has declared last, each with no more than its fields.
    package private(set) var tables: [CollectionLayout] = []
    /// The other collections with records.
    package private(set) var undeclared: [String] = []
    /// The collections with a history, declared or not.
    package private(set) var histories: [String] = []

    /// Whether the node of this file has followed shared declarations. `false` for a missing or unreadable file. Blocks.
    package static func areShared(in name: String) -> Bool {
        do throws(StoreError) {
            let connection: Connection = try FileCheck.open(SystemFiles.resolved(name) ?? name)
            return try connection.source() != nil
        } catch { return false }
    }

    /// Reads a few pages, changes nothing, and blocks. Throws if the file is missing or is not a node's.
    package init(_ name: String) throws(StoreError) {
        let connection: Connection = try FileCheck.open(SystemFiles.resolved(name) ?? name)
        label = try BackupLabel.read(connection)
        if try connection.kind(of: "acs_histories") == "table" {
            histories = try connection.texts("SELECT name FROM acs_histories ORDER BY name")
        }
        guard try connection.kind(of: "acs_tables") == "table" else { return }
        for table in try connection.texts("SELECT name FROM acs_tables ORDER BY name") {
            if let layout = try connection.layout(of: table) { tables.append(layout) }
        }
        // This reads an index, whose damage a node repairs.
        let known: [CollectionLayout] = tables
        undeclared = (try? connection.undeclaredCollections(besides: known)) ?? []
    }
}
