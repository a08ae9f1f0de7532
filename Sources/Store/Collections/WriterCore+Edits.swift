/// Takes over the edits up to a moment, however many follow it.
extension WriterCore {
    /// Notices all that other programs have committed. Returns the value of `TableWork.takenLength` at which the records
    /// will have it.
    func markEdits() throws(StoreError) -> Int {
        try takeOutsideChanges()
        return try state.tableWork.takenLength
            + (state.tableWork.editCount > 0 ? state.tables.log.rowids()?.count ?? 0 : 0)
    }

    /// Takes over a part of the edits before a result of `markEdits`. Returns whether more of them wait.
    func takeEdits(before mark: Int) throws(StoreError) -> Bool {
        if state.tableWork.hasEdits(before: mark) {
            try takeNextEdits(wantedCount: mark - state.tableWork.takenLength)
        }
        return state.tableWork.hasEdits(before: mark)
    }

    /// Takes over a part of one collection's edits, and returns the number of their entries.
    func takeEdits(of collection: String, wantedCount: Int) throws(StoreError) -> Int {
        try takeOutsideChanges()
        return state.tableWork.editCount > 0 ? try takeNextEdits(of: collection, wantedCount: wantedCount) : 0
    }

    /// See `Transaction.takeNextEdits`.
    @discardableResult
    private func takeNextEdits(of collection: String? = nil, wantedCount: Int = .max) throws(StoreError) -> Int {
        let count: Int = try transact(Transaction.Options(isPatient: true)) { (transaction) throws(StoreError) in
            try transaction.takeNextEdits(of: collection, wantedCount: wantedCount)
        }
        saveTreeIfDue()
        database.checkpointAfterAnswers()
        return count
    }
}
