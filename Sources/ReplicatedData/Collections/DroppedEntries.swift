internal import Transport

/// The entries that a record's notes keep out. This set only grows in a merge.
struct DroppedEntries {
    typealias Field = UserRecord.Field

    private var notes: [EntryNote: [(entry: Field, survivors: Set<ElementID>)]] = [:]
    /// No later entry is dropped.
    private var latest: HybridTime = .zero

    init(_ all: some Sequence<Field>) {
        for entry in all {
            guard let note = EntryNote(entry), note.kind != .seen else { continue }
            notes[note, default: []].append((entry, entry.value.survivors))
            latest = max(latest, entry.stamp.time)
        }
    }

    func contains(_ entry: Field) -> Bool {
        guard entry.stamp.time <= latest else { return false }
        // A stale removal does no harm, and an unseen one has to count.
        if entry.isElement {
            return cuts(entry, of: entry.stamp.origin) || entry.value != .null && cuts(entry, of: nil)
        }
        let replacement: EntryNote
        if let note = EntryNote(entry), note.kind == .seen {
            replacement = EntryNote(.cut, note.field, note.node)
        } else {
            guard entry.isTemporaryShare else { return false }
            replacement = EntryNote(.sum, entry.fieldName, entry.stamp.origin)
        }
        // A node that knew fewer executions has given a correction an earlier life than it has in the sum.
        return notes[replacement]?.contains {
            entry.stamp <= $0.entry.stamp
                && (entry.life == $0.entry.life || entry.life < $0.entry.life && entry.isCorrection)
        } == true
    }

    /// Whether the cut of this node drops the element.
    func cuts(_ element: Field, of node: NodeID?) -> Bool {
        notes[EntryNote(.cut, element.fieldName, node)]?.contains {
            $0.entry.reaches(element) && !$0.survivors.contains(element.elementID)
        } == true
    }

    /// The entries that a record with these plain `fields` keeps, in their order.
    ///
    /// Notes apply first, so a dropped entry replaces no other one.
    static func reduce(_ entries: consuming [Field], fields: [Field], since: Stamp) -> [Field] {
        let all: [Field] = entries
        guard all.contains(where: { $0.isNote }) else { return Field.reduced(all, since: since) }
        let notes: [Field] = joined(all.filter { $0.isNote && $0.life >= since })
        let dropped = DroppedEntries(notes)
        var summedLives: [ArraySlice<UInt8>: Set<Stamp>] = [:]
        for entry in notes {
            if let note = EntryNote(entry), note.kind == .sum {
                summedLives[note.field, default: []].insert(entry.life)
            }
        }
        // No assignment overwrites the offset of a dropped share.
        func isOutdatedOffset(_ entry: Field) -> Bool {
            !summedLives.isEmpty && entry.entryKind == .offset
                && summedLives[entry.fieldName]?.contains(entry.life) == true
                && fields.all(named: entry.fieldName).contains { $0.outdates(entry) }
        }
        let kept: [Field] = all.filter { !$0.isNote && !dropped.contains($0) && !isOutdatedOffset($0) }
        return Field.reduced(kept, since: since) + notes.filter { !dropped.contains($0) }
    }

    /// One note for each name and life: the latest. Of two cuts, it drops what either of them drops.
    private static func joined(_ notes: [Field]) -> [Field] {
        var kept: [Field] = []
        for note in notes.sorted(by: { $0.precedes($1) }) {
            guard let earlier = kept.last, earlier.name == note.name, earlier.life == note.life else {
                kept.append(note)
                continue
            }
            var value: FieldValue = note.value
            if note.isCut, note != earlier {
                let spared: Set<ElementID> = earlier.value.survivors
                value = FieldValue(
                    survivors: value.survivors.filter { $0.time > earlier.stamp.time || spared.contains($0) })
            }
            kept[kept.count - 1] = Field(name: note.name, value: value, stamp: note.stamp, life: note.life)
        }
        return kept
    }
}

extension UserRecord.Field {
    /// For a cut: whether it decides on this element of its field and node.
    func reaches(_ element: Self) -> Bool { element.stamp.time <= stamp.time && element.life <= life }

    /// For a base: whether this element or offset will never count again.
    func outdates(_ entry: Self) -> Bool { entry.stamp < stamp && entry.life <= life }
}
