internal import ACSAPIValues
internal import ACSCommands
internal import ACSOperations
internal import ACSStore

/// A backup whose pages are sound, and whose rows have the fingerprint that it carries.
struct VerifiedBackup {
    private let label: BackupLabel
    private let rows: FileCheck.Rows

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
