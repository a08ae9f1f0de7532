/// The lives in a row. See DESIGN.md, "Old lives".
extension EncodedRow {
    /// Whether this row gives `other` values of a life that `other` lacks, and that the watermark covers. A replica with that
    /// watermark has all such lives, unless they were deleted or never reached the cluster.
    func addsLife(under watermark: Watermark, to other: EncodedRow?, in merged: EncodedRow) -> Bool {
        guard !watermark.isEmpty else { return false }
        if let record {
            let watermark: Watermark = watermark[record.key.site]
            return record.addsLife(to: other?.record, in: merged.record ?? record) { watermark.covers($0) }
        }
        guard let other = other?.row, case let life = row.presence.stamp, life != other.presence.stamp,
            other.presence.stamp != .least, !row.isDeleted, !other.isDeleted, watermark.covers(life)
        else { return false }
        // The merge drops the edits of the earlier todo. Those up to the watermark's time count all the same, so that their
        // node rescues its row.
        let edits: [(Stamp?, Stamp?)] = [
            (row.text?.stamp, other.text?.stamp), (row.completed?.stamp, other.completed?.stamp),
        ]
        for case (let own?, let theirs?) in edits where own > theirs && own.time <= watermark.time { return true }
        return life > other.presence.stamp
    }
}

extension UserRecord {
    /// The creates before the latest one that still have registers. Only a merge of two creates leaves any.
    var earlierLives: Set<Stamp> {
        var lives: Set<Stamp> = []
        for index in fields.indices where fields[index].life < presence.stamp && !fields[index].isOfNoLife {
            lives.insert(fields[index].life)
        }
        for index in entries.indices where entries[index].life < presence.stamp { lives.insert(entries[index].life) }
        return lives
    }

    func has(life: Stamp) -> Bool {
        life == presence.stamp || fields.contains { $0.life == life } || entries.contains { $0.life == life }
    }

    /// Whether `merged` has an old life from this record that `other` lacks. A damaged record has lost its lives.
    func addsLife(to other: UserRecord?, in merged: UserRecord, isOld: (Stamp) -> Bool) -> Bool {
        guard !isDeleted, other?.presence.stamp != .least else { return false }
        func isAdded(_ life: Stamp) -> Bool {
            life != .least && other?.has(life: life) != true && isOld(life) && merged.has(life: life)
        }
        if isAdded(presence.stamp) { return true }
        for life in earlierLives where isAdded(life) { return true }
        return false
    }
}
