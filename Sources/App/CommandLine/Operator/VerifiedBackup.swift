internal import ACSAPIValues
internal import ACSCommands
internal import ACSOperations
internal import ACSStore

/// A backup whose pages are sound, and whose rows have the fingerprint that it carries.
struct VerifiedBackup {
    private let label: BackupLabel
    private let rows: FileCheck.Rows
    private let collections: FileCollections

    /// Reads the whole file. Throws for any fault. `name` stands for the file in the error.
    init(_ path: String, name: String) throws {
        let check = try FileCheck(path)
        guard check.faults.isEmpty, let rows = check.rows else {
            throw CommandFailure("\(name) is damaged: \(check.faults.joined(separator: "; "))")
        }
        guard let label = check.label else {
            throw CommandFailure("\(name) is a database, but no backup: see 'auto-cluster-sync check' and 'adopt'")
        }
        (self.label, self.rows) = (label, rows)
        collections = try FileCollections(path)
    }

    /// Where the declarations are; `nil`: the backup needs none.
    func advice(file: String) -> String? {
        guard !collections.isEmpty else { return nil }
        let command: String = "'auto-cluster-sync declare \(file)'"
        return label.declarations == nil
            ? "The node needs its former declarations, which this backup lacks: \(command) tells what is missing."
            : "The node needs its declarations: \(command) prints them for collections_file."
    }

    func warnOfUndeclared() {
        if let text = collections.warning { TerminalProgress.warn(text) }
    }

    var warning: CopyWarning? { CopyWarning("backup", doubt: label.doubt) }

    var text: String {
        "\(rows.contents) as of \(Timestamp.format(label.madeAtMilliseconds)), fingerprint \(label.fingerprint)"
    }

    func json(file: String) -> JSONValue {
        .object(ifAny: [
            "file": .string(file), "todo_count": .integer(rows.todoCount), "record_count": .integer(rows.recordCount),
            "fingerprint": .string(label.fingerprint),
            "made_at": .string(Timestamp.format(label.madeAtMilliseconds)), "warning": warning?.json,
        ])
    }
}
