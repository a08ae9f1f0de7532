internal import ACSReplicatedData

/// Which commits go to the peers while their own sync runs. See DESIGN.md, "Sending during the sync".
///
/// A power cut or a failed sync may then take a commit that peers have. This node has forgotten the writes, and goes on
/// under the same id. So a commit leaves early only if no promise rests on this node remembering it.
package struct EarlySending: Sendable {
    /// A rule that the simulator can switch off. Its `Mechanism` of the same name describes it.
    package enum Switch: String, Sendable {
        case earlySending, lateRefusals, lateEntries, lateStamps, unknownOutcome
    }

    /// Empty outside of the simulator.
    package var disabled: Set<Switch> = []

    func uses(_ rule: Switch) -> Bool { disabled.isEmpty || !disabled.contains(rule) }

    /// Whether a client that repeats these writes on a peer makes writes of its own, even if the peer has the first try.
    ///
    /// A replay, a 404, a 409, a 412 or a `PUT` without a change would only confirm the forgotten write. This node could then
    /// replace that without a conflict, since a node's later write counts as having seen its earlier ones.
    func areWrittenAgain(_ writes: [RecordWrite], mode: RecordWrite.Mode, key: IdempotencyKey?) -> Bool {
        guard uses(.lateRefusals) else { return true }
        return mode == .atomic && key == nil
            && writes.allSatisfy { write in
                guard write.uniqueKey == nil else { return false }
                switch write.action {
                case .create: return write.hasGeneratedID
                case .patch, .upsert: return write.resolver?.writesEachRepeat != false
                case .put, .sync, .restore, .compact, .delete: return false
                }
            }
    }

    /// Whether each peer gets all of these writes or none. A hub sends each site only its part of a batch.
    func travelTogether(_ writes: [RecordWrite]) -> Bool {
        writes.dropFirst().allSatisfy { $0.key.site == writes[0].key.site }
    }

    /// Todos have no conflicts. A forgotten delete would beat the updates that this node acknowledges later.
    func isHarmless(_ write: TodoWrite) -> Bool { write.action != .delete }

    /// A sum or a cut takes this node's file for all its entries. And the next start may stamp anything above `bound`, so
    /// a forgotten write with such a stamp could beat a later one.
    func mayForget(_ row: EncodedRow, under bound: HybridTime) -> Bool {
        (row.record?.entries.isEmpty != false || !uses(.lateEntries))
            && (row.header.latestStamp.time <= bound || !uses(.lateStamps))
    }

    /// What the requests get if a commit fails after it was sent. Any other error would tell them that nobody has the write.
    func error(afterSending error: StoreError, path: String) -> StoreError {
        if case .ioError = error { return error }
        return uses(.unknownOutcome) ? .ioError(path: path, reason: "\(error); other nodes may have the writes") : error
    }
}

extension Transaction {
    private var earlySending: EarlySending { context.configuration.earlySending }

    /// Notes that a client's request has written the local rows from `start` on.
    mutating func noteRows(from start: Int, of writes: [RecordWrite], mode: RecordWrite.Mode, key: IdempotencyKey?) {
        guard earlySending.areWrittenAgain(writes, mode: mode, key: key), earlySending.travelTogether(writes) else {
            return
        }
        changes.earlyCount += changes.local.count - start
    }

    /// The same for a todo.
    mutating func noteRows(from start: Int, of write: TodoWrite) {
        if earlySending.isHarmless(write) { changes.earlyCount += changes.local.count - start }
    }

    /// Whether the local rows may go to the peers before the commit. Call this when only the commit remains.
    func maySendEarly(over committed: WriterState) -> Bool {
        guard changes.earlyCount > 0, changes.earlyCount == changes.local.count, earlySending.uses(.earlySending),
            context.configuration.place != nil, context.configuration.synchronous == .full
        else { return false }
        // On a nearly full disk commits often fail, and their clients need to know that nobody has the write.
        guard room == nil, database.vitals.fault == nil else { return false }
        // An edit by SQL stays in the file, and would be taken over once more.
        guard !followsOutsideWrite, committed.tableWork.editCount == 0 else { return false }
        guard !makesPromise(over: committed) || !earlySending.uses(.lateStamps) else { return false }
        return changes.local.allSatisfy { earlySending.mayForget($0, under: database.clockBound.durable) }
    }
}
