/// An increment that any assignment has seen never counts on top of another one. See DESIGN.md, "Corrections".
extension UserRecord {
    /// What an assignment has seen of one share.
    private struct Sight {
        /// The offset, and the time of the share if the assignment has written that.
        let entries: [Field]
        /// The time of the last increment in the offset lies in here.
        let times: ClosedRange<HybridTime>
    }

    /// The offsets and times that count with this base.
    func offsets(of base: Field) -> [Field] { entries.shown(.offset, of: base.name).filter { $0.stamp == base.stamp } }

    /// This merge of two versions, in which each counter has the offsets of whichever assignment has seen more of a share.
    /// The result is no merge of the two. A part of a large record proves nothing by the offsets that it lacks.
    func joiningOffsets(of one: UserRecord, _ other: UserRecord) -> UserRecord {
        var all: [Field] = entries
        for name in entryFieldNames {
            guard let base = fields.shown(name) else { continue }
            let (winner, loser): (UserRecord, UserRecord) =
                one.fields.shown(name)?.stamp == base.stamp ? (one, other) : (other, one)
            guard winner.fields.shown(name)?.stamp == base.stamp, let lost = loser.fields.shown(name),
                lost.life >= since, !loser.offsets(of: lost).isEmpty, maxBodyBytes <= EncodedRow.maxPartBytes
            else { continue }
            var joined: [ArraySlice<UInt8>: Field] = [:]
            for offset in winner.offsets(of: base) { joined[offset.name] = offset }
            for share in entries.shown(.share, of: name) {
                guard let theirs = loser.sight(of: share),
                    winner.sight(of: share).map({ $0.times.upperBound < theirs.times.lowerBound }) != false
                else { continue }
                for entry in theirs.entries { joined[entry.name] = entry.moved(to: base.stamp, life: entry.life) }
            }
            all = all.filter { joined[$0.name] == nil } + joined.values
        }
        guard all != entries else { return self }
        return UserRecord(key: key, presence: presence, since: since, fields: fields, entries: all, marks: marks)
    }

    private func sight(of share: Field) -> Sight? {
        guard let base = fields.shown(share.fieldName), let offset = offset(of: share, base: base) else { return nil }
        if let entry = shareTime(of: share.writer, assigning: base) {
            return Sight(entries: [offset, entry], times: entry.shareTime...entry.shareTime)
        }
        let own: Field = entries.shown(share.name) ?? share
        return Sight(entries: [offset], times: (own.value == offset.value ? own.stamp.time : .zero)...own.stamp.time)
    }
}

extension UserRecord.Field {
    func moved(to stamp: Stamp, life: Stamp) -> Self { Self(name: name, value: value, stamp: stamp, life: life) }
}
