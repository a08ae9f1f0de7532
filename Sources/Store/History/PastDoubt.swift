internal import ACSReplicatedData
internal import Transport

/// Whether the state of one record at an earlier time may lack a write, in all its fields or in some of them.
///
/// A mark names the node of a replaced write, and not its field. But the write that has replaced it is in the same field.
/// So a hidden write to a field has left one of two traces: a later register of that field, which came with the same
/// merge, or a conflict of that field. See DESIGN.md, "History".
struct PastDoubt {
    /// Their stored names; `nil`: all.
    private let fields: Set<ArraySlice<UInt8>>?
    private let time: Int64
    /// For the whole record, and for `fields`.
    private var writer: NodeID?
    private var writerOfFields: NodeID?
    /// For each field in which a hidden write could have lost, what the node had seen before the earliest such merge.
    private var seenBeforeLoss: [ArraySlice<UInt8>: SeenWrites] = [:]
    /// The marks of such merges that no later write to another field accounts for. The write that has replaced one has lost
    /// without a listed conflict, in an unknown field.
    private var strayMarks: [Stamp] = []

    init(of fields: Set<ArraySlice<UInt8>>?, at time: Int64) {
        self.fields = fields
        self.time = time
    }

    /// Takes each change that has a `RecordChange.hiddenWriter`, the latest first.
    mutating func note(_ change: RecordChange, hiding hidden: NodeID) {
        writer = hidden
        // A later create or delete ends the registers of all fields.
        guard let fields, let new = change.after?.record, new.life.isUpTo(time) else {
            writerOfFields = hidden
            return
        }
        let old: UserRecord? = change.before?.record
        let known = Set<UserRecord.Field>(old.map { $0.fields + $0.entries } ?? [])
        let seen = SeenWrites(old)
        let all: [UserRecord.Field] = new.fields + new.entries
        let late: [UserRecord.Field] = all.filter {
            ($0.dropsEntries || !$0.stamp.isUpTo(time)) && fields.contains($0.concernedField)
        }
        guard !late.isEmpty else { return }
        for register in late {
            seenBeforeLoss[register.concernedField] = seen
            // The node of the later write has what that has replaced.
            if !known.contains(register) {
                writerOfFields = register.stamp.origin.isOfAliases ? hidden : register.stamp.origin
            }
        }
        let newest: Stamp = all.filter { !known.contains($0) }.map(\.stamp).max() ?? .least
        strayMarks += seen.unseen(new.marks).filter { $0 >= newest && !seen.reaches(beyond: time, $0.origin) }
    }

    /// Takes the own record of each conflict, after all changes. A write that was found to be lost after that time may have
    /// left no other trace here. `state` is what the changes give for that time, and `shown` what the node showed then.
    mutating func note(conflict own: UserRecord, state: UserRecord?, shown: UserRecord?) {
        guard !own.presence.stamp.isUpTo(time), let conflict = Conflict(own), !conflict.isAssignment else { return }
        let isChosen: Bool = fields?.contains(conflict.field) != false
        if !isChosen { strayMarks.removeAll { $0 < conflict.stamp } }
        if !conflict.stamp.isUpTo(time) {
            // The lost write may have replaced an earlier one.
            guard seenBeforeLoss[conflict.field]?.unseen([conflict.stamp]).isEmpty == false else { return }
        } else if let state, !conflict.isMissing(from: state, shown: shown) {
            return
        }
        writer = writer ?? conflict.stamp.origin
        if isChosen { writerOfFields = writerOfFields ?? conflict.stamp.origin }
    }

    /// A node that may know a write which `state` lacks.
    func hiddenWriter(of state: UserRecord?) -> NodeID? {
        // A write to any field may have created or renewed a record that seems to be missing.
        state?.isAlive(at: time) == true ? writerOfFields ?? strayMarks.first?.origin : writer
    }
}

extension Conflict {
    /// Whether the lost write may belong into this earlier state, which has neither seen nor beaten it. Only the
    /// version `shown` at that time tells what was seen: a later merge may have brought just a part of the write.
    fileprivate func isMissing(from state: UserRecord, shown: UserRecord?) -> Bool {
        !state.isDeleted && !SeenWrites(shown).unseen([stamp]).isEmpty
            && max(state.since, state.fields.shown(field)?.stamp ?? .least) < stamp
    }
}
