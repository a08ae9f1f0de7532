internal import ACSReplication
internal import ACSRuntime

/// Large writes of other programs to collections, which the store takes over in parts.
extension Store {
    /// About the number of such writes that the store has noticed, and no record has yet. Read from memory.
    package var waitingEditCount: Int { rows.shared.tableWork.value.editCount }

    /// Returns when the records have the writes that other programs have committed before this call.
    /// `false`: they have to wait until all replicas can carry records.
    @discardableResult
    package func takeWaitingEdits() async throws(StoreError) -> Bool {
        let (mark, work): (Int, TableWork) = try await chore { (core) throws(StoreError) in
            (try core.markEdits(), core.state.tableWork)
        }
        if work.hasEdits(before: mark) {
            try await inParts { (core) throws(StoreError) in try core.takeEdits(before: mark) }
        }
        return !work.hasUnadmittedEdits
    }

    /// Makes one record agree with its row, so that a read by id shows what lists show. If the store cannot write, the read
    /// gets the record as it is.
    func takeWaitingEdit(of key: RowKey) async throws(StoreError) {
        guard waitingEditCount > 0,
            try await readers.read(.short, { (reader) throws(StoreError) in try reader.hasWaitingEdit(of: key) })
        else { return }
        try? await write { (transaction) throws(StoreError) in try transaction.takeEdit(of: key) }
    }
}
