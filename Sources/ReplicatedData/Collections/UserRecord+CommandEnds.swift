internal import Transport

/// How a record says that `drop` or `compact` has ended its lives. See DESIGN.md, "Ends by a command".
extension UserRecord {
    /// The mark of the latest such command.
    private var commandMark: Stamp? { marks.last.flatMap { $0.origin == .ofCommands ? $0 : nil } }

    /// This tombstone or compacted version, as a command writes it.
    package var markedByCommand: UserRecord {
        // The history takes a mark at the time of a delete for that of a create.
        let before = HybridTime(rawValue: max(presence.stamp.time.rawValue, 1) - 1)
        return writing([], marks: [Stamp(time: before, origin: .ofCommands)])
    }

    /// Whether a command in `winner` ends a write that its node had not seen. This version is stored on `node`.
    func losesWrite(toCommandIn winner: UserRecord, on node: NodeID) -> Bool {
        guard let command = winner.commandMark, command > commandMark ?? .least, !isDeleted else { return false }
        // A full list has lost its oldest marks.
        let oldest: Stamp = winner.marks.count < Self.maxMarkCount ? .least : winner.marks.min() ?? .least
        return (fields.shown + entries.shown).contains { field in
            guard field.life < winner.since, field.life.time <= command.time.successor, field.isClientValue,
                let stamp = writeStamp(of: field, among: []), !winner.hasMark(for: stamp)
            else { return false }
            // Where a mark may be missing, only the writer rescues. Otherwise every replica would keep the record.
            return stamp.origin == node || stamp > oldest && !winner.mayHaveReplacedUnmarked(field, of: self)
        }
    }
}

extension UserRecord.Field {
    /// Whether a client has written this register for its value. The others are defaults, or follow from such writes.
    fileprivate var isClientValue: Bool {
        stamp != .least && name != UserRecord.expiryName && !ExpiryNote.allCases.contains { $0.register.name == name }
            && entryKind != .offset
            && !isNote && !isCorrection
    }
}

extension NodeID {
    /// The greatest id, so its mark is the last one.
    fileprivate static let ofCommands = NodeID(.max)
}
