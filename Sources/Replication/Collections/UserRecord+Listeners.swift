internal import Transport

extension UserRecord {
    /// A record of version 4 that shows the same values. No node may merge it.
    ///
    /// The sums of a counter become one share. A listener that merges versions still has the shares in them, so each further
    /// sum begins a new life.
    var forListeners: UserRecord {
        let plain: [Field] = Array(entries[..<entryCount])
        let sums: [Field] = notes.filter { $0.entryKind == .share }
        guard !sums.isEmpty, !isDeleted else {
            return UserRecord(
                key: key, presence: presence, since: since, validFields: fields, entries: plain, marks: marks)
        }
        let progress: UInt64 = sums.reduce(0) { $0 &+ UInt64(truncatingIfNeeded: $1.stamp.time.milliseconds) }
        let next = Stamp(time: HybridTime(rawValue: life.time.rawValue + 1), origin: NodeID(progress))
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
