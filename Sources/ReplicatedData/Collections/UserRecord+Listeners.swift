internal import Transport

extension EncodedRow {
    /// Whether this merge joins a counter's compaction with a concurrent write. The store then broadcasts it, since the new
    /// life of `UserRecord.forListeners` has ended that write for listeners.
    package func joinsSums(of old: EncodedRow?, and theirs: EncodedRow) -> Bool {
        // The parts of a larger record differ in their sums, and reach no listener.
        guard hasNotes, bytes.count <= Self.maxPartBytes, let old else { return false }
        return old.record?.allSums != theirs.record?.allSums && self != old && self != theirs
    }
}

extension UserRecord {
    fileprivate var allSums: [Field] { notes.filter { $0.entryKind == .share } }

    /// A record of version 4 that shows the same values. No node may merge it.
    ///
    /// The sums of a counter become one share. A listener that merges versions still has the shares in them, so each further
    /// sum begins a new life.
    package var forListeners: UserRecord {
        let plain: [Field] = Array(entries[..<entryCount])
        let sums: [Field] = allSums
        guard !sums.isEmpty, !isDeleted else {
            return UserRecord(
                key: key, presence: presence, since: since, validFields: fields, entries: plain, marks: marks)
        }
        let progress: UInt64 = sums.reduce(0) { $0 &+ UInt64(truncatingIfNeeded: $1.stamp.time.milliseconds) }
        // The time stays, so that whatever ends the real life ends this one too.
        let next = Stamp(
            time: life.time, origin: NodeID(life.origin.rawValue + min(progress, ~life.origin.rawValue / 2)))
        let counting: [Field] = plain.shown.filter { entry in
            entry.entryKind != .offset
                || plain.shown(EntryKind.share.name(entry.fieldName, entry.suffix))?.life == entry.life
        }
        let shares: [Field] = sums.map { sum in
            let name: ArraySlice<UInt8> = sum.fieldName.dropFirst()
            let base: Field? = fields.shown(name)
            return Field(
                name: EntryKind.share.name(name, ArraySlice(repeating: 0, count: 8)),
                value: FieldValue(.integer(summedContribution(to: name, base: base))), stamp: base?.stamp ?? .least)
        }
        func renewed(_ field: Field) -> Field {
            Field(name: field.name, value: field.value, stamp: field.stamp, life: next)
        }
        return UserRecord(
            key: key, presence: Register(presence.value, next), fields: fields.shown.map(renewed),
            entries: (counting + shares).map(renewed), marks: marks)
    }
}
