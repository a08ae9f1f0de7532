/// A todo as replicas exchange it: a product of three registers, and so a lattice under `merged(with:)`.
///
/// Rules for every row (`isValid`), besides its limits:
/// - No stamp is later than the year 9999.
/// - A created row has text and completed, stamped no earlier than presence, since a create stamps all three.
/// - A deleted row has no register that was stamped before the delete. It keeps a later one, though it is not shown: a
///   create with an older text may still arrive.
///
/// So it makes no difference whether superseded registers are dropped before or after a merge: a create that beats the
/// delete brings registers that beat the dropped ones.
package struct Row: Hashable, Sendable {
    /// Longest key that is stored or accepted, in bytes.
    package static let maxKeyBytes = 4 * 1024
    /// Longest text that is stored or accepted, in bytes.
    package static let maxTextBytes = 256 * 1024
    /// 0001-01-01 to 9999-12-31: the dates that `created_at` can show.
    package static let createdRange: ClosedRange<Int64> = -62_135_596_800_000...Stamp.maxMilliseconds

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
        var row = Row(
            key: key, presence: presence.merged(with: other.presence),
            text: Self.merged(text, other.text), completed: Self.merged(completed, other.completed))
        row.dropSuperseded()
        return row
    }

    /// This row, deleted at `stamp`, which must be later than all of its stamps.
    package func deleted(at stamp: Stamp) -> Row {
        var row = self
        row.presence = Register(.deleted, stamp)
        row.dropSuperseded()
        return row
    }

    private mutating func dropSuperseded() {
        guard isDeleted else { return }
        if let text, text.stamp < presence.stamp { self.text = nil }
        if let completed, completed.stamp < presence.stamp { self.completed = nil }
    }

    private static func merged<Value>(_ left: Register<Value>?, _ right: Register<Value>?) -> Register<Value>? {
        guard let left else { return right }
        guard let right else { return left }
        return left.merged(with: right)
    }
}
