internal import Transport

/// The name of a note: an entry that stands for dropped entries of one field and node. See DESIGN.md, "Compaction".
///
///     "~", the field's name, the kind, the node's 8 bytes if there is a node
///
/// So notes follow all other entries. Each is complete in itself, since a record may travel in parts.
struct EntryNote: Hashable {
    /// These are the bytes of `EntryKind`, so the name splits like that of any entry.
    enum Kind: UInt8 {
        /// The total of the node's temporary shares of this life, up to the stamp. A merge drops those.
        case sum = 0x2b
        /// A merge drops the node's elements up to the stamp and the life, but for the `survivors` in the value.
        case cut = 0x2d
        /// The record has seen the node's writes to the field up to the stamp. Its value is null.
        case seen = 0x2e
    }

    static let prefix: UInt8 = 0x7e

    let kind: Kind
    let field: ArraySlice<UInt8>
    /// `nil`: all nodes. Writes of version 4 do not tell whose elements they have replaced.
    let node: NodeID?

    init(_ kind: Kind, _ field: ArraySlice<UInt8>, _ node: NodeID?) {
        self.kind = kind
        self.field = field
        self.node = node
    }

    /// `nil` for any other register.
    init?(_ entry: UserRecord.Field) {
        guard entry.isNote, let kind = entry.entryKind.flatMap({ Kind(rawValue: $0.rawValue) }),
            entry.suffix.isEmpty || entry.suffix.count == 8
        else { return nil }
        self.init(kind, entry.fieldName.dropFirst(), entry.suffix.isEmpty ? nil : NodeID(entry.writer))
    }

    func entry(_ value: FieldValue = .null, stamp: Stamp, life: Stamp) -> UserRecord.Field {
        var name: [UInt8] = [Self.prefix]
        name += field
        name.append(kind.rawValue)
        if let node { name.append(bigEndian: node.rawValue) }
        return UserRecord.Field(name: name[...], value: value, stamp: stamp, life: life)
    }

    func admits(_ value: FieldValue) -> Bool {
        guard RowKey.isFieldName(field) else { return false }
        let size: Int = value.bytes.count
        return switch kind {
        case .sum: node != nil && value.type == .integer && size <= 8
        case .cut: value.tag == 0 && size.isMultiple(of: 16) && size <= 16 * RecordLimits.maxListCount
        case .seen: value == .null
        }
    }
}

/// Names one write of an element, in 16 bytes.
struct ElementID: Hashable {
    var time: HybridTime
    let nameHash: UInt64
}

extension FieldValue {
    /// The value of a cut.
    init(survivors: Set<ElementID>) {
        var bytes: [UInt8] = []
        for id in survivors.sorted(by: { ($0.time, $0.nameHash) < ($1.time, $1.nameHash) }) {
            bytes.append(bigEndian: id.time.rawValue)
            bytes.append(bigEndian: id.nameHash)
        }
        self.init(tag: 0, bytes: bytes[...])
    }

    var survivors: Set<ElementID> {
        func word(_ index: Int) -> UInt64 { bytes.dropFirst(8 * index).prefix(8).reduce(0) { $0 << 8 | UInt64($1) } }
        return Set(
            (0..<bytes.count / 16).map {
                ElementID(time: HybridTime(rawValue: word(2 * $0)), nameHash: word(2 * $0 + 1))
            })
    }
}

extension UserRecord.Field {
    /// Whether this entry stands for dropped ones. No client has written it.
    package var isNote: Bool { name.first == EntryNote.prefix }

    /// Whether this is a note that drops elements. It also reflects removals that are later than its stamp.
    package var isCut: Bool { EntryNote(self)?.kind == .cut }

    /// Whether this is a note that drops elements or shares.
    package var dropsEntries: Bool { isNote && EntryNote(self)?.kind != .seen }

    var isElement: Bool { !isNote && entryKind == .element }

    /// Whether this is the share of one process. Releases up to 0.6.0 also wrote one share for the node itself.
    var isTemporaryShare: Bool { !isNote && entryKind == .share && writer != stamp.origin.rawValue && stamp != .least }

    var elementID: ElementID {
        let hash: UInt128 = name.withUnsafeBytes { SipHash(key0: 0, key1: 0).hash($0) }
        return ElementID(time: stamp.time, nameHash: UInt64(truncatingIfNeeded: hash))
    }

    var writer: UInt64 { suffix.reduce(0) { $0 << 8 | UInt64($1) } }
}
