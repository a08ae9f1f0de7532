internal import ACSAPIValues
internal import ACSCommands
internal import ACSStore
internal import NIOCore

/// Both functions stop at the first fault, and name their guesses on the standard error.
extension Importer {
    /// Sends all todos of a file.
    package func sendTodos(of input: InputFile, reading: FileReading) async throws {
        var todos = try TodoFile(
            encoding: reading.encoding, dateOrder: reading.dateOrder, dialect: reading.dialect
        ) {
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

    /// Sends all records of a source. `deletesOthers`: then it deletes the records that the source lacks.
    package func send(_ records: inout CollectionFile, of source: RecordSource, deletesOthers: Bool) async throws {
        var missing = MissingTimes()
        defer {
            let notes: [String] = (source.table?.notes ?? []) + records.notes + missing.notes
            notes.map(source.locate).forEach(TerminalProgress.warn)
        }
        if !isDryRun, let displaced = records.holders?.displaced, displaced.count > 0 {
            try await delete(from: source.collection) { try displaced.contains($0) }
        }
        try await run {
            while let next = try records.next() {
                missing.note(next.json, from: next.source)
                // In a dry run, the node still has the displaced record, and would refuse this one.
                guard isDryRun, let id = records.displacingID else { return next }
                countCreated(id)
            }
            return nil
        }
        guard deletesOthers else { return }
        // A failed command leaves an empty file, but no empty table.
        guard records.ids.count > 0 || source.table != nil else {
            throw RecordFault("the input has no records, and --replace would delete all")
        }
        try await delete(from: source.collection) { try !records.ids.contains($0) }
        if tally.created > 0, tally.deleted > 0 {
            records.keyNotes.map(source.locate).forEach(TerminalProgress.warn)
        }
    }

    private func delete(from collection: String, where isChosen: (_ id: String) throws -> Bool) async throws {
        try await destination.eachPageOfIDs(of: collection) { stored in
            var chosen: ArraySlice<String> = try stored.filter(isChosen)[...]
            try await run(deletes: true) {
                chosen.popFirst().map { (.string($0), Record(fields: [], line: 0)) }
            }
        }
    }
}
