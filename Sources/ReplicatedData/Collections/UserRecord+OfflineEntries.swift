internal import Transport

/// Keeps the increments and elements that an old image of a disk has written offline. See DESIGN.md, "Offline writes".
extension UserRecord {
    /// The offline entries of this stored version that a sum or a cut would drop without having seen them.
    ///
    /// Only `node` writes its entries. So if the merge brings some that it lacks, its file has gone back, and this is its first
    /// merge of the record since. A peer may have got a share just before, and have added it up while the link was down. That
    /// share then counts twice, as the manual says.
    func endangeredEntries(in merged: UserRecord, on node: NodeID, isOffline: (Field) -> Bool) -> [Field] {
        let offline: [Field] = entries.filter { $0.life >= merged.since && isOffline($0) }
        guard !offline.isEmpty, !merged.isDeleted, lacksWrites(of: node, in: merged) else { return [] }
        let dropped = DroppedEntries(merged.notes)
        return offline.filter { (entry: Field) -> Bool in
            // The file may be an image from within an outage, whose original has gone on with this share.
            if merged.entries.shown(entry.name).map({ $0.stamp > entry.stamp }) == true { return false }
            // The sum may still be on its way, and a later stamp changes nothing else about a share.
            guard entry.isElement else { return entry.isTemporaryShare }
            return dropped.contains(entry) && !merged.fields.all(named: entry.fieldName).contains { $0.outdates(entry) }
        }
    }

    /// Whether `merged` has entries of `node` that this version, which that node stores, lacks.
    func lacksWrites(of node: NodeID, in merged: UserRecord) -> Bool {
        func isLacking(_ entry: Field) -> Bool {
            guard entry.stamp.origin == node, entry.isElement || entry.isTemporaryShare else { return false }
            return !entries.all(named: entry.name).contains { $0.stamp >= entry.stamp }
        }
        return merged.entries.contains(where: isLacking) || !setsCutByCopy(of: node, in: merged).isEmpty
    }

    /// This record with those entries at a stamp that is later than all in it. `writer`: see `WriteTerms`.
    ///
    /// The share of the running process moves too. Otherwise the others would be later, and a sweep would take it for final.
    package func rewriting(_ endangered: [Field], at stamp: Stamp, writer: UInt64) -> UserRecord {
        let running: [Field] = entries.filter { entry in
            entry.isTemporaryShare && entry.writer == writer && endangered.contains { $0.fieldName == entry.fieldName }
        }
        let moved: [Field] = (running + endangered).map {
            Field(name: $0.name, value: $0.value, stamp: stamp, life: $0.life)
        }
        let seen: [Field] = hasNotes ? seenNotes(for: moved.filter(\.isElement), at: stamp, life: life, .standard) : []
        return writing([], entries: moved + seen)
    }
}
