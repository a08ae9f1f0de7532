internal import ACSAPIValues
internal import ACSCommands
internal import ACSOperations
internal import ACSReplicatedData
internal import ACSRuntime
internal import ACSStore
internal import ArgumentParser

/// Shows the state of a database file on one page.
struct CheckCommand: ParsableCommand {
    static let configuration = CommandConfiguration.ofOperator(
        "check", "Checks a database file or a backup for damage.",
        """
        Only reads the file. A node may run on it meanwhile. The fingerprint is the one that /health/info shows for \
        these rows.
        """, failure: "the file is damaged or cannot be read")

    @Argument(help: "Database file of a node, or a backup.", completion: .file()) var file: String
    @OptionGroup var result: ResultOptions

    func run() throws {
        let check: FileCheck
        do throws(StoreError) { check = try FileCheck(file) } catch {
            guard error.isDamage else { throw error }
            throw CommandFailure(
                "\(error). If it is a node's database, 'auto-cluster-sync restore FILE NEW' saves its intact rows")
        }
        let derived = try DerivedCheck(after: check)
        try result.show(Self.lines(check, derived).joined(separator: "\n"), Self.json(check, derived))
        guard check.faults.isEmpty, derived.faults.isEmpty else { throw ExitCode.failure }
    }

    private static func lines(_ check: FileCheck, _ derived: DerivedCheck) -> [String] {
        var lines = ["file       \(check.path)"]
        if let (nodeID, cluster) = check.owner {
            lines.append("node       \(nodeID), " + (cluster.isEmpty ? "in no cluster" : "in the cluster \(cluster)"))
        }
        if let label = check.label { lines.append("backup     as of \(Timestamp.format(label.madeAtMilliseconds))") }
        if check.isBulkLoading {
            lines.append("sync       the first one is not finished: rows and indexes are missing")
        }
        if check.isTakingEdits { lines.append("edits      the node has yet to take over some writes by SQL") }
        if let invalid = check.rows?.invalidTodos { lines.append("held back  \(invalid)") }
        lines.append("integrity  " + (check.integrityFaults.isEmpty && derived.faults.isEmpty ? "ok" : "damaged"))
        lines.append(
            "schema     version \(check.schema.version)" + (check.schema.missing.isEmpty ? "" : ", incomplete"))
        if let rows = check.rows {
            let isAhead = WallReading(milliseconds: WallClock.milliseconds()).isAhead(rows.latest)
            let latest = rows.latest == .zero ? "none" : "up to \(Timestamp.format(rows.latest.milliseconds))"
            lines += [
                "rows       \(rows.contents), \(rows.tombstoneCount.counted("tombstone")), "
                    + "\(rows.damagedCount) damaged, \(rows.foreignCount) written by another program",
                "stamps     \(latest)" + (isAhead ? ", in the future: see 'auto-cluster-sync clock'" : ""),
                "tree       " + (rows.fingerprint.map { "fingerprint \($0)" } ?? "none before the next start"),
            ]
        }
        if check.confirmedMilliseconds > WallClock.milliseconds() + WallReading.allowedSkewMilliseconds {
            let saved: String = Timestamp.format(check.confirmedMilliseconds)
            lines.append("time       saved as \(saved), in the future: see 'auto-cluster-sync clock'")
        }
        if !derived.sizes.isEmpty {
            lines.append(
                "derived    " + derived.sizes.map { "\($0.kind) \($0.bytes >> 10) KiB" }.joined(separator: ", "))
        }
        let faults: [String] = check.faults + derived.faults
        return lines + ["", faults.isEmpty ? "The file is sound." : "The file is damaged:"] + faults
    }

    private static func json(_ check: FileCheck, _ derived: DerivedCheck) -> JSONValue {
        func count(_ number: Int?) -> JSONValue { number.map { .integer($0) } ?? .null }
        func text(_ text: String?) -> JSONValue { text.map { .string($0) } ?? .null }
        let rows = check.rows
        return [
            "file": .string(check.path), "faults": .array((check.faults + derived.faults).map(text)),
            "node_id": text(check.owner.map { "\($0.nodeID)" }), "cluster": text(check.owner?.clusterName),
            "schema_version": count(check.schema.version), "todo_count": count(rows?.todoCount),
            "record_count": count(rows?.recordCount),
            "tombstone_count": count(rows?.tombstoneCount), "damaged_count": count(rows?.damagedCount),
            "foreign_count": count(rows?.foreignCount), "fingerprint": text(rows?.fingerprint),
            "invalid_count": count(rows?.invalidCount),
            "first_sync_unfinished": .boolean(check.isBulkLoading),
            "latest_stamp": text(rows.map { Timestamp.format($0.latest.milliseconds) }),
            "saved_time": text(check.confirmedMilliseconds > 0 ? Timestamp.format(check.confirmedMilliseconds) : nil),
        ]
    }
}

extension FileCheck.Rows {
    /// `3 todos`, or `3 todos, 5 records`.
    var contents: String { todoCount.counted("todo") + (recordCount > 0 ? ", " + recordCount.counted("record") : "") }

    /// `nil`: there is none.
    var invalidTodos: String? {
        firstInvalid.map { "\(invalidCount.counted("invalid todo")); the first has the \($0)" }
    }
}
