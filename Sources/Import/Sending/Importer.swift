package import ACSAPIValues
internal import ACSCommands
internal import ACSStore
internal import AutoClusterSyncNode
internal import NIOCore

/// One import into a collection, or into the todos. It has three steps, and only the last one writes: `check` reads the whole
/// input, `judge` asks the node about the losses, and `write` sends the rows that were checked.
///
/// A check throws the first fault of the input. In a dry run it reads on, and throws all faults at the end. It names its
/// guesses on the standard error.
package final class Importer {
    private let target: ImportTarget
    private let trial: ImportPass
    private let writes: ImportPass
    /// `nil` in a dry run.
    private let spool: BatchSpool?
    /// The values of the input that the rows lack, as clauses.
    private var omissions: [String] = []
    private var idlessCount: Int = 0
    /// Todos with the `extern_id` of an earlier one. The node does not get them.
    private var repeatCount: Int = 0
    /// The number of todos that have passed the check.
    package private(set) var todoCount: Int = 0

    package init(into target: ImportTarget, isDryRun: Bool) {
        self.target = target
        trial = ImportPass(to: target, isDryRun: true)
        writes = ImportPass(to: target, isDryRun: false)
        spool = isDryRun ? nil : BatchSpool()
    }

    /// What the import has written so far, or what it would write in a dry run.
    package var tally: ImportTally {
        var tally: ImportTally = spool == nil ? trial.tally : writes.tally
        tally.skipped += repeatCount
        tally.notAsked.add(trial.tally.notAsked.names)
        return tally
    }

    /// Checks all todos of a file.
    package func check(todosOf input: InputFile, reading: FileReading) async throws {
        var todos = try TodoFile(dateOrder: reading.dateOrder, dialect: reading.dialect) {
            try input.nextPiece().map { Array($0.readableBytesView) }
        }
        defer { todos.notes.forEach(TerminalProgress.warn) }
        var repeats = try RepeatedTodos()
        try await check(.rows) {
            while let next = try todos.next() {
                todoCount += 1
                if try repeats.insert(next.json, from: next.source) { return next }
                repeatCount += 1
            }
            return nil
        }
        omissions = todos.omissions + repeats.omissions
        if todoCount == 0 { TerminalProgress.warn("The input has no todos.") }
    }

    /// Checks all records of a source. For `--replace` it also finds the stored records that the source lacks.
    package func check(_ records: inout CollectionFile, of source: RecordSource) async throws {
        var missing = MissingTimes()
        var openEnd = ImportBatch(.rows)
        defer {
            let notes: [String] = (source.table?.notes ?? []) + records.notes + missing.notes
            notes.map(source.locate).forEach(TerminalProgress.warn)
        }
        try await check(.rows, sortedBy: records.sortKey) {
            guard let next = try records.next() else { return nil }
            missing.note(next.json, from: next.source)
            if records.endsOpen, case .object = next.json { openEnd.append(next.json, from: next.source) }
            return next
        }
        omissions = (source.table?.omissions ?? []) + records.omissions
        idlessCount = records.idlessCount
        guard target.mode == .replace else {
            // That is the export of an empty collection, but also what a failed download leaves.
            if records.count == 0, source.table == nil { TerminalProgress.warn("The input has no records.") }
            return
        }
        // A failed command leaves an empty file, but no empty table.
        guard records.ids.count > 0 || source.table != nil else {
            throw RecordFault("the input has no records, and --replace would delete all")
        }
        // A request without rows lets the node fetch the records that only its peers have.
        try await trial.begin(first: 0, of: ImportBatch())
        try await trial.finish()
        try await target.client.eachPageOfIDs(of: source.collection) { stored in
            var lacking: ArraySlice<String> = try stored.filter { try !records.ids.contains($0) }[...]
            try await check(.deletes) { lacking.popFirst().map { (.string($0), Record(fields: [], line: 0)) } }
        }
        if trial.tally.deleted > 0, try await updatesRecord(openEnd) {
            omissions.append(
                "the file seems cut off: it lacks records, and its last row has no line end and would change its record "
                    + "(if the row is whole, add a line end)")
        }
        if trial.tally.created > 0, trial.tally.deleted > 0 {
            records.keyNotes.map(source.locate).forEach(TerminalProgress.warn)
        }
    }

    /// Returns the node's answer, which lists the `losses`. Unless the import is forced or a dry run, the node refuses them.
    /// `further`: omissions that belong to no single source.
    package func judge(isForced: Bool, omitting further: [String] = []) async throws -> JSONObject {
        let found: ImportTally = trial.tally
        let omitted: [JSONValue] = (further + omissions).map {
            ["cause": .string(Loss.Cause.omittedValues.rawValue), "message": .string($0)]
        }
        let totals: JSONValue = [
            "updated": .integer(found.updated), "deleted": .integer(found.deleted),
            "replaced_bytes": .integer(found.replacedBytes), "without_id": .integer(idlessCount),
            "losses": .array((found.loss.map { [.object($0)] } ?? []) + omitted),
        ]
        var text = ByteBuffer()
        text.writeJSON(totals)
        let rest: String = #","dry_run":\#(spool == nil),"force":\#(isForced),"totals":"# + String(buffer: text)
        return try await target.call(target.body(0..<0, of: ImportBatch(), rest: rest))
    }

    /// Does nothing in a dry run. After a failure, `tally` tells what is written.
    package func write() async throws {
        var batch = ImportBatch()
        var size: ImportRequestSize = writes.size
        func send(first count: Int) async throws {
            if count > 0 { try await writes.begin(first: count, of: batch) }
            size = writes.size
        }
        do {
            try await spool?.forEach { checked in
                if checked.kind != batch.kind || checked.kind == .parts {
                    // Nothing is deleted before all rows are in.
                    try await send(first: batch.indices.count)
                    try await writes.finish()
                    batch = ImportBatch(checked.kind)
                }
                for index in checked.indices {
                    batch.append(index, of: checked)
                    guard !batch.isWithin(size) else { continue }
                    try await send(first: batch.indices.count - 1)
                    batch = ImportBatch(checked.kind)
                    batch.append(index, of: checked)
                }
            }
            try await send(first: batch.indices.count)
            try await writes.finish()
        } catch {
            try? await writes.finish()
            if error is RecordFault { await writes.endRun() }
            throw error
        }
        await writes.endRun()
    }

    private func updatesRecord(_ batch: ImportBatch) async throws -> Bool {
        guard !batch.indices.isEmpty else { return false }
        let pass = ImportPass(to: target, isDryRun: true)
        try await pass.begin(first: batch.indices.count, of: batch)
        try await pass.finish()
        return pass.tally.updated > 0
    }

    /// `next` returns an array for the parts of a very large record. `sortKey`: see `BatchSpool`.
    private func check(
        _ kind: ImportBatch.Kind, sortedBy sortKey: ((JSONValue) -> String)? = nil,
        _ next: () throws -> (json: JSONValue, source: Record)?
    ) async throws {
        var batch = ImportBatch(kind)
        var size: ImportRequestSize = trial.size
        var end: (any Error)?
        do {
            var isOver: Bool = false
            while !isOver {
                let read: (json: JSONValue, source: Record)?
                do { read = try next() } catch let fault as RecordFault where fault.place != nil {
                    trial.add(fault)
                    isOver = spool != nil
                    continue
                } catch {
                    end = error
                    break
                }
                guard let (row, source) = read else { break }
                if case .array(let parts) = row {
                    var large = ImportBatch(.parts)
                    for part in parts { large.append(part, from: source) }
                    try await check(first: parts.count, of: large)
                    continue
                }
                let key: String? = spool == nil ? nil : sortKey?(row)
                batch.append(row, from: source, sortKey: key)
                guard !batch.isWithin(size) else { continue }
                try await check(first: batch.indices.count - 1, of: batch)
                batch = ImportBatch(kind)
                batch.append(row, from: source, sortKey: key)
                size = trial.size
                isOver = spool != nil && trial.faulty.count > 0
            }
            // The node may find a fault in an earlier row than the command has.
            try await check(first: batch.indices.count, of: batch)
            try await trial.finish()
        } catch {
            try? await trial.finish()
            end = error
        }
        if spool != nil, let first = trial.faulty.first { throw first }
        if let error = trial.faulty.error(endingIn: end) { throw error }
    }

    private func check(first count: Int, of batch: ImportBatch) async throws {
        guard count > 0 else { return }
        try spool?.append(first: count, of: batch)
        // No stored todo can keep another one out, so only a dry run needs the node, for its counts.
        if target.collection != nil || spool == nil { try await trial.begin(first: count, of: batch) }
    }
}
