/// The keys of a node. The first entry seals, and all entries open.
///
/// Two nodes work together if each has the first entry of the other.
public struct Keyring: Equatable, Sendable {
    /// One way to protect messages.
    public enum Entry: Equatable, Sendable {
        /// No protection.
        case clear
        case sealed(ClusterKey)

        /// `nil` for `clear`.
        public var key: ClusterKey? {
            if case .sealed(let key) = self { key } else { nil }
        }

        /// The short name, which is no secret.
        public var name: KeyName { key.map(KeyName.init(of:)) ?? .clear }
    }

    /// The most entries. A forged packet costs one attempt for each key.
    public static let maxCount = 8

    /// 1 to `maxCount` entries with different names.
    public let entries: [Entry]

    /// A ring of one key; `nil` means in clear.
    public init(key: ClusterKey?) { entries = [key.map(Entry.sealed) ?? .clear] }

    /// `nil` unless there are 1 to `maxCount` entries with different names.
    public init?(_ entries: [Entry]) {
        guard (1...Self.maxCount).contains(entries.count), Set(entries.map(\.name)).count == entries.count else {
            return nil
        }
        self.entries = entries
    }

    /// The entry that seals.
    public var first: Entry { entries[0] }

    /// The keys in their order, without `clear`.
    public var keys: [ClusterKey] { entries.compactMap(\.key) }

    /// The names of the entries in their order.
    public var names: [KeyName] { entries.map(\.name) }

    /// Whether the node accepts messages in clear. The keys then keep no stranger out.
    public var acceptsClear: Bool { entries.contains(.clear) }
}
