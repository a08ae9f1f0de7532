internal import ACSReplicatedData
internal import ACSRuntime

/// Large writes of other programs to collections, which the store takes over in parts.
extension Store {
    /// About the number of such writes that the store has noticed, and no record has yet. Read from memory.
    package var waitingEditCount: Int { rows.shared.tableWork.value.editCount }

    /// Returns when the records have the writes that other programs have committed before this call.
    package func takeWaitingEdits() async throws(StoreError) {
        let (mark, work): (Int, TableWork) = try await chore { (core) throws(StoreError) in
            (try core.markEdits(), core.state.tableWork)
        }
        if work.hasEdits(before: mark) {
            try await inParts { (core) throws(StoreError) in try core.takeEdits(before: mark) }
        }
    }

    /// The same for one collection, however many edits of others wait. Returns `false` if the disk takes no writes.
    @discardableResult
    package func takeWaitingEdits(of collection: String) async throws(StoreError) -> Bool {
        let length: Int = try await readers.read(.list) { (reader) throws(StoreError) in
            try EditLog.length(of: collection, reader.connection)
        }
        guard length > 0 else { return true }
        // Later edits do not count, so a program that keeps writing delays nobody for ever.
        let rest: LockedBox<Int> = LockedBox(length)
        do throws(StoreError) {
            try await inParts { (core) throws(StoreError) in
                let count: Int = try core.takeEdits(of: collection, wantedCount: rest.value)
                rest.value -= count
                return count > 0 && rest.value > 0
            }
        } catch  where DiskFault(error) != nil {
            return false
        }
        return true
    }

    /// Makes one record agree with its row, so that a read by id shows what lists show. Returns `false` if the edit has to
    /// wait: a read gets no more of the disk than a client's write.
    func takeWaitingEdit(of key: RowKey) async throws(StoreError) -> Bool {
        guard waitingEditCount > 0,
            try await readers.read(.short, { (reader) throws(StoreError) in try reader.hasWaitingEdit(of: key) })
        else { return true }
        guard diskFault == nil else { return false }
        let done: Void? = try? await write(needsRoom: true) { (transaction) throws(StoreError) in
            try transaction.takeEdit(of: key)
        }
        return done != nil
    }
}
