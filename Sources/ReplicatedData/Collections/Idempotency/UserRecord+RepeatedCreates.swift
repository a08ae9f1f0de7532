internal import Transport

/// Keeps the second create by one request from undoing what has followed the first. See DESIGN.md, "Repeated requests".
extension UserRecord {
    private static let creationPrefix: [UInt8] = Array("acs_key_".utf8)

    /// A register of this name marks the life that a keyed request has begun. It is null, so no read shows it.
    static func creationName(of fingerprint: UInt64) -> ArraySlice<UInt8> {
        (creationPrefix + fingerprint.hexText.utf8)[...]
    }

    /// The latest life that this request has begun.
    func creation(by fingerprint: UInt64) -> Stamp? { fields.shown(Self.creationName(of: fingerprint))?.life }

    /// This version, with the edits that its merge with `other` would lose to a repeated create; `nil`: there are none.
    ///
    /// The side of the first create has those edits. They move just above the repeat: see `Stamp.moved`.
    func keepingEdits(beside other: UserRecord) -> UserRecord? {
        guard presence.stamp != other.presence.stamp, !isDeleted, !other.isDeleted else { return nil }
        for own in fields where own.stamp == .least && own.name.starts(with: Self.creationPrefix) {
            guard let theirs = other.fields.shown(own.name), theirs.life != own.life,
                min(own.life, theirs.life) >= max(since, other.since)
            else { continue }
            let (first, repeated): (UserRecord, UserRecord) = own.life < theirs.life ? (self, other) : (other, self)
            let create: Stamp = max(own.life, theirs.life)
            let lost: [Field] = first.edits(after: min(own.life, theirs.life), losingTo: create, in: repeated)
            guard !lost.isEmpty else { continue }
            let moved: [Field] = lost.map {
                let stamp: Stamp = $0.stamp.moved(from: min(own.life, theirs.life), above: create)
                return Field(name: $0.name, value: $0.value, stamp: stamp, life: $0.life)
            }
            return writing(
                moved.filter { $0.entryKind == nil }, entries: moved.filter { $0.entryKind != nil },
                marks: marks.isEmpty && other.marks.isEmpty ? [] : lost.map(\.stamp) + [create])
        }
        return nil
    }

    /// The values and elements that `create`, or an earlier edit above it, would beat. An assigned counter comes with
    /// its offsets.
    private func edits(after first: Stamp, losingTo create: Stamp, in repeated: UserRecord) -> [Field] {
        func loses(_ edit: Field, to all: [Field]) -> Bool {
            guard first < edit.stamp, edit.stamp < create, let rival = all.shown(edit.name)?.stamp else { return false }
            return create <= rival && rival < edit.stamp.moved(from: first, above: create)
        }
        let values: [Field] = fields.shown.filter { loses($0, to: repeated.fields) }
        let offsets: [Field] = values.flatMap { base in
            entries.shown(.offset, of: base.name).filter { $0.stamp == base.stamp }
        }
        return values + offsets + entries.shown.filter { $0.isElement && loses($0, to: repeated.entries) }
    }

    /// Whether a delete has ended the first create of a request, and only a repeat has brought the record back.
    func isRevived(by effects: [Receipt.Effect]) -> Bool {
        let lives: [Stamp] = effects.filter(\.isCreate).map(\.life)
        return endsByDelete && lives.contains(presence.stamp) && lives.contains { $0 < since }
    }
}

extension Stamp {
    /// The stamp of this edit of the life `first`, once it has to beat a repeated `create`. It has the time of that create,
    /// so it beats no later write. Its origin is one of the greatest, and tells how much earlier the edit was. So the edits
    /// keep their order, whichever of them meets the repeat first.
    fileprivate func moved(from first: Stamp, above create: Stamp) -> Stamp {
        // An edit with the time of its create has moved before.
        let start: UInt64 = time == first.time ? origin.rawValue : .max
        return Stamp(time: create.time, origin: NodeID(start &- (create.time.rawValue - time.rawValue)))
    }
}
