internal import ACSAPIValues
internal import ACSCommands
internal import ACSStore
internal import NIOCore

/// The functions stop at the first fault, except in a dry run. Those that send a file name their guesses on the standard error.
extension Importer {
    /// Sends all todos of a file.
    package func sendTodos(of input: InputFile, reading: FileReading) async throws {
        var todos = try TodoFile(dateOrder: reading.dateOrder, dialect: reading.dialect) {
            try input.nextPiece().map { Array($0.readableBytesView) }
        }
        defer { todos.notes.forEach(TerminalProgress.warn) }
        // In a dry run, the node does not know the todos of earlier requests.
        let seen: ScratchSet? = isDryRun ? try ScratchSet() : nil
        try await run {
            while let next = try todos.next() {
                guard let seen, case .object(let todo) = next.json, try !seen.insert(todo.string("extern_id") ?? "")
                else { return next }
                countSkipped()
            }
            return nil
        }
    }

    /// For a dry run: reads all records of a source, and lets the node judge the partial ones.
    package func check(_ records: inout CollectionFile) async throws {
        try await run {
            while let next = try records.next() {
                if next.source.isPartial { return next }
            }
            return nil
        }
    }

    /// Sends all records of a source. `deletesOthers`: then it deletes the records that the source lacks.
    package func send(_ records: inout CollectionFile, of source: RecordSource, deletesOthers: Bool) async throws {
        var missing = MissingTimes()
        defer {
            let notes: [String] = (source.table?.notes ?? []) + records.notes + missing.notes
            notes.map(source.locate).forEach(TerminalProgress.warn)
        }
        try await run {
            guard let next = try records.next() else { return nil }
            missing.note(next.json, from: next.source)
            return next
        }
        guard deletesOthers else {
            // That is the export of an empty collection, but also what a failed download leaves.
            if records.count == 0, source.table == nil { TerminalProgress.warn("The input has no records.") }
            return
        }
        // A failed command leaves an empty file, but no empty table.
        guard records.ids.count > 0 || source.table != nil else {
            throw RecordFault("the input has no records, and --replace would delete all")
        }
        try await destination.eachPageOfIDs(of: source.collection) { stored in
            var lacking: ArraySlice<String> = try stored.filter { try !records.ids.contains($0) }[...]
            try await run(deletes: true) {
                lacking.popFirst().map { (.string($0), Record(fields: [], line: 0)) }
            }
        }
        if tally.created > 0, tally.deleted > 0 {
            records.keyNotes.map(source.locate).forEach(TerminalProgress.warn)
        }
    }
}
