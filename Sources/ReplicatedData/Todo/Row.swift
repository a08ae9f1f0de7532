/// A todo as replicas exchange it. It is a lattice under `merged(with:)`: the row with the later presence wins whole, and
/// rows with the same presence merge by field. So an edit of a deleted todo never shows in a later one with its key.
///
/// Rules for every row (`isValid`), besides its limits:
/// - No stamp is later than the year 9999.
/// - A created row has text and completed, stamped no earlier than presence, since a create stamps all three.
/// - A deleted row has no register that was stamped before the delete. Releases up to 0.8.0 kept later ones, which are
///   not shown, and go with the tombstone.
package struct Row: Hashable, Sendable {
    /// Longest key that is stored or accepted, in bytes.
    package static let maxKeyBytes = 4 * 1024
    /// Longest text that is stored or accepted, in bytes.
    package static let maxTextBytes = 256 * 1024
    /// 0001-01-01 to 9999-12-31: the dates that `created_at` can show.
    package static let createdRange: ClosedRange<Int64> = -62_135_596_800_000...Stamp.maxMilliseconds
    /// The end of the first day of 2026, before the first start of any node. Todos from a database of the Go service are
    /// stamped earlier than this.
    package static let takeOverEnd: HybridTime = HybridTime(milliseconds: 1_767_312_000_000)

    /// Identifies the todo on every node: its `extern_id`.
    package let key: ByteString
    /// Whether the todo exists.
    package var presence: Register<Presence>
    /// The text; `nil`: a delete has superseded it.
    package var text: Register<ByteString>?
    /// Whether it is completed; `nil`: a delete has superseded it.
    package var completed: Register<Bool>?

    /// Takes the registers as they are. See `isValid` for the rules.
    package init(
        key: ByteString, presence: Register<Presence>, text: Register<ByteString>?, completed: Register<Bool>?
    ) {
        self.key = key
        self.presence = presence
        self.text = text
        self.completed = completed
    }

    /// A new todo: one stamp for all three registers.
    package static func created(
        key: ByteString, text: ByteString, completed: Bool = false, atMilliseconds: Int64, stamp: Stamp
    ) -> Row {
        Row(
            key: key, presence: Register(.created(atMilliseconds: atMilliseconds), stamp),
            text: Register(text, stamp), completed: Register(completed, stamp))
    }

    /// An existing todo from plain values. Reading rows is what a node does most, and the compiler does not specialise
    /// the generic registers for other modules.
    package init(
        key: ByteString, createdAtMilliseconds: Int64, _ presence: Stamp, text: ByteString, _ textStamp: Stamp,
        completed: Bool, _ completedStamp: Stamp
    ) {
        self.key = key
        self.presence = Register(.created(atMilliseconds: createdAtMilliseconds), presence)
        self.text = Register(text, textStamp)
        self.completed = Register(completed, completedStamp)
    }

    /// Whether the row is a tombstone.
    package var isDeleted: Bool { presence.value == .deleted }

    /// The greatest stamp of the three.
    package var latestStamp: Stamp {
        max(presence.stamp, max(text?.stamp ?? presence.stamp, completed?.stamp ?? presence.stamp))
    }

    /// The row as replication knows it.
    package var header: RowHeader {
        RowHeader(
            key: RowKey(.todo, key), presenceStamp: presence.stamp, isDeleted: isDeleted, latestStamp: latestStamp)
    }

    /// Whether the row keeps its rules and limits.
    package var isValid: Bool {
        guard key.utf8.count <= Self.maxKeyBytes, text.map({ $0.value.utf8.count <= Self.maxTextBytes }) ?? true
        else { return false }
        guard latestStamp.time.milliseconds <= Stamp.maxMilliseconds else { return false }
        switch presence.value {
        case .created(let milliseconds):
            guard let text, let completed else { return false }
            return Self.createdRange.contains(milliseconds)
                && text.stamp >= presence.stamp && completed.stamp >= presence.stamp
        case .deleted:
            return (text?.stamp ?? presence.stamp) >= presence.stamp
                && (completed?.stamp ?? presence.stamp) >= presence.stamp
        }
    }

    /// The least upper bound of both rows. Both must be valid and have the same key. The result is valid.
    package func merged(with other: Row) -> Row {
        precondition(key == other.key, "merging rows of two keys")
        guard presence.stamp != other.presence.stamp else {
            var row: Row = takingFields(of: other, from: .zero)
            row.presence = presence.merged(with: other.presence)
            return row
        }
        let (earlier, later): (Row, Row) = presence.stamp < other.presence.stamp ? (self, other) : (other, self)
        guard later.presence.stamp.time < Self.takeOverEnd else { return later }
        // Each node of the Go service had a copy of the todo, and each copy gets a presence of its own. No delete lies
        // between those, so the edits since the take-over hold for all of them.
        return later.takingFields(of: earlier, from: Self.takeOverEnd)
    }

    /// The sound one of two living rows, with the edits that clients have made to the damaged one; `nil`: both are sound,
    /// or both damaged. A damaged row has lost the stamp of its presence, so a merge would drop those edits.
    func repairing(_ other: Row) -> Row? {
        guard (presence.stamp == .least) != (other.presence.stamp == .least), !isDeleted, !other.isDeleted else {
            return nil
        }
        let (damaged, sound): (Row, Row) = presence.stamp == .least ? (self, other) : (other, self)
        return sound.takingFields(of: damaged, from: .zero)
    }

    /// This row, deleted at `stamp`, which must be later than all of its stamps.
    package func deleted(at stamp: Stamp) -> Row {
        Row(key: key, presence: Register(.deleted, stamp), text: nil, completed: nil)
    }

    /// This row with the later fields of `other`, among those that are stamped from this time on.
    package func takingFields(of other: Row, from time: HybridTime) -> Row {
        func later<Value>(_ own: Register<Value>?, _ theirs: Register<Value>?) -> Register<Value>? {
            guard let theirs, theirs.stamp.time >= time else { return own }
            return own?.merged(with: theirs) ?? theirs
        }
        return Row(
            key: key, presence: presence, text: later(text, other.text), completed: later(completed, other.completed))
    }
}
