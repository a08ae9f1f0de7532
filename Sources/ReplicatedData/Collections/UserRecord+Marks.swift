internal import Transport

/// The marks tell an overwrite from a conflict. See DESIGN.md, "Conflicts".
extension UserRecord {
    /// The origin of the mark that tells `unmarkedUpTo`. No node has it.
    private static let unmarkedOrigin: NodeID = NodeID(.max - 1)

    /// Writes up to this time may have replaced values without a mark; 0: none has. Releases up to 0.8.0 wrote marks
    /// only in collections with history.
    var unmarkedUpTo: HybridTime {
        guard marks.isEmpty else { return marks.last { $0.origin == Self.unmarkedOrigin }?.time ?? .zero }
        let needsNone: Bool =
            (since.time == .zero || isEndPresumed) && fields.allSatisfy(\.isOfCreator)
            && entries.allSatisfy(\.isOfCreator)
        return needsNone ? .zero : latestStamp.time
    }

    /// What a record has to keep of `unmarkedUpTo` when it gets marks.
    var firstMarks: [Stamp] {
        let time: HybridTime = unmarkedUpTo
        return time > .zero ? [Stamp(time: time, origin: Self.unmarkedOrigin)] : []
    }

    /// Whether a write in this version has replaced that write, or a later one of its node.
    func hasMark(for write: Stamp) -> Bool { marks.contains { $0.origin == write.origin && $0 >= write } }

    /// Whether this version may have replaced a register of `other` without a mark. A record keeps its marks for good. So
    /// an update that came with marks is unknown to every write without them.
    func mayHaveReplacedUnmarked(_ field: Field, of other: UserRecord) -> Bool {
        guard field.stamp.time <= other.unmarkedUpTo else {
            return field.stamp.time <= unmarkedUpTo && (field.stamp <= field.life || other.marks.isEmpty)
        }
        return field.stamp.time <= (marks.isEmpty ? latestStamp.time : unmarkedUpTo)
    }

    /// The marks after a write that ends all registers.
    func marksAfterEnd(by write: Stamp) -> [Stamp] {
        marksAfter(write) { all in
            for field in fields { all.raise(to: field.stamp) }
            for entry in entries { all.raise(to: entry.stamp) }
        }
    }

    /// The marks after a write of these registers.
    func marksAfterWriting(_ plain: [Field], entries written: [Field], by write: Stamp, _ terms: WriteTerms) -> [Stamp]
    {
        // A first create replaces nothing, and a later write of its node tells by its own stamp what it has replaced. Without
        // marks, such a record is as small and as fast as it can be.
        if marks.isEmpty, write == presence.stamp || !terms.keepsHistory && isWrittenOnly(by: write.origin) {
            return []
        }
        return marksAfter(write) { all in
            for field in plain { all.raise(to: fields.shown(field.name)?.stamp ?? .least) }
            for entry in written { all.raise(to: entries.shown(entry.name)?.stamp ?? .least) }
        }
    }

    private func isWrittenOnly(by node: NodeID) -> Bool {
        func isOwn(_ field: Field) -> Bool { field.life.origin == node && field.isOfCreator }
        return presence.stamp.origin == node && (since.time == .zero || isEndPresumed) && fields.allSatisfy(isOwn)
            && entries.allSatisfy(isOwn)
    }

    /// A write that replaces nothing gets a mark of the time 0, which tells peers that the marks are complete.
    private func marksAfter(_ write: Stamp, raise: (inout [Stamp]) -> Void) -> [Stamp] {
        var all: [Stamp] = marks
        if all.isEmpty {
            guard key.hasConflicts else { return [] }
            all = firstMarks
        }
        raise(&all)
        return all.isEmpty ? [Stamp(time: .zero, origin: write.origin)] : all
    }

    /// The latest mark of each node; of too many nodes, the latest marks. Those of aliases go first.
    static func reduced(_ marks: [Stamp]) -> [Stamp] {
        var latest: [Stamp] = marks
        if marks.indices.dropFirst().contains(where: { marks[$0 - 1].origin >= marks[$0].origin }) {
            latest = []
            for mark in marks.sorted(by: { ($0.origin, $1.time) < ($1.origin, $0.time) })
            where latest.last?.origin != mark.origin {
                latest.append(mark)
            }
        }
        guard latest.count > maxMarkCount else { return latest }
        func rank(_ mark: Stamp) -> (Int, Stamp) {
            (mark.origin.isOfAliases && mark.origin < unmarkedOrigin ? 0 : 1, mark)
        }
        return latest.sorted { rank($0) < rank($1) }.suffix(maxMarkCount).sorted { $0.origin < $1.origin }
    }

    /// The marks of this record together with others. It copies nothing if those include them.
    func marks(joining others: [Stamp]) -> [Stamp] {
        guard !others.isEmpty else { return marks }
        var all: [Stamp] = Self.reduced(others)
        for mark in marks { all.join(mark) }
        return all
    }
}

extension UserRecord.Field {
    /// Whether it comes from the node that has begun its life, or from no client.
    fileprivate var isOfCreator: Bool { stamp <= life || stamp.origin == life.origin || isCorrection }
}

/// Marks, ascending by node.
extension [Stamp] {
    /// A default has the least stamp, and gets no mark.
    fileprivate mutating func raise(to replaced: Stamp) {
        if replaced != .least { join(replaced) }
    }

    fileprivate mutating func join(_ mark: Stamp) {
        let index: Int = firstIndex { $0.origin >= mark.origin } ?? count
        if index == count || self[index].origin != mark.origin {
            insert(mark, at: index)
        } else if self[index].time < mark.time {
            self[index] = mark
        }
    }
}

extension RowKey {
    /// `false` for the records of the nodes' own collections, such as conflicts, receipts and declarations.
    package var hasConflicts: Bool { !text.utf8.starts(with: "acs_".utf8) }
}
