@testable import ACSReplicatedData
import Transport

extension WireSample {
    static let cluster = ClusterIdentity(
        madeAt: milliseconds, key0: 0x1122_3344_5566_7788, key1: 0x99aa_bbcc_ddee_ff00, stage: .founded
    ).named("shops")

    static let todo = Row(
        key: "größe", presence: created, text: Register("Buy 🍵", stamp(1)), completed: Register(true, stamp(2, nodeB)))
    static let deletedTodo = Row(key: "gone", presence: Register(.deleted, stamp(3)), text: nil, completed: nil)
    static let deletedRecord = UserRecord(key: RowKey(.record, "shops/gone"), presence: Register(.deleted, stamp(4)))

    /// The form of version 3.
    static let plainRecord = UserRecord(
        key: RowKey(.record, "things/日本"), presence: created,
        fields: [field("text", .string("Tea"), stamp(0)), field("whole", .integer(350), stamp(1, nodeB))])

    /// The form of version 4. It has a default, an expiry, a counter with an offset, a set, and a second life.
    static let recordWithEntries = UserRecord(
        key: RowKey(.record, "products/chai"), presence: created, since: stamp(-9),
        fields: [
            field("paid", .boolean(false), .least, life: stamp(0)),
            field("stock", .integer(100), stamp(2), life: stamp(0)),
            field("text", .string("Of an earlier create"), stamp(-4, nodeB), life: stamp(-5, nodeB)),
            .init(name: UserRecord.expiryName, value: FieldValue(.timestamp(milliseconds: 1 << 42)), stamp: stamp(1)),
        ],
        entries: [
            entry(.share, "stock", bytes(of: nodeB.rawValue), .integer(-30), stamp(3, nodeB)),
            entry(.offset, "stock", bytes(of: nodeB.rawValue), .integer(-10), stamp(2)),
            entry(.element, "tags", Array("black".utf8), .boolean(true), stamp(4)),
            entry(.element, "tags", Array("sale".utf8), .null, stamp(5)),
        ], marks: [stamp(1), stamp(1, nodeB)])

    /// The form of version 5.
    static let compactedRecord = UserRecord(
        key: RowKey(.record, "shops/north"), presence: created,
        entries: [
            entry(.element, "guests", Array("ann".utf8), .boolean(true), stamp(7)),
            EntryNote(.cut, ArraySlice("guests".utf8), nodeA).entry(
                FieldValue(survivors: [ElementID(time: stamp(2).time, nameHash: 77)]), stamp: stamp(6), life: stamp(0)),
            EntryNote(.seen, ArraySlice("guests".utf8), nodeB).entry(stamp: stamp(5, nodeB), life: stamp(0)),
            EntryNote(.sum, ArraySlice("visits".utf8), nodeB).entry(
                FieldValue(.integer(606)), stamp: stamp(4, nodeB), life: stamp(0)),
        ])

    private static let created = Register(Presence.created(atMilliseconds: Int64(milliseconds)), stamp(0))

    static func stamp(_ seconds: Int64, _ origin: NodeID = nodeA) -> Stamp {
        Stamp(time: HybridTime(milliseconds: Int64(milliseconds) + seconds * 1_000, counter: 3), origin: origin)
    }

    static func field(_ name: String, _ value: FieldValue.Content, _ stamp: Stamp, life: Stamp? = nil)
        -> UserRecord.Field
    {
        UserRecord.Field(name: ArraySlice(name.utf8), value: FieldValue(value), stamp: stamp, life: life)
    }

    private static func entry(
        _ kind: UserRecord.EntryKind, _ field: String, _ suffix: [UInt8], _ value: FieldValue.Content, _ at: Stamp
    ) -> UserRecord.Field {
        let name = kind.name(ArraySlice(field.utf8), suffix[...])
        return UserRecord.Field(name: name, value: FieldValue(value), stamp: at, life: stamp(0))
    }

    static var rows: [WireSample] {
        let values: [(String, FieldValue.Content)] = [
            ("null", .null), ("boolean", .boolean(true)), ("integer", .integer(-129)), ("number", .number(2.5)),
            ("string", .string(String(repeating: "ä", count: 130))), ("timestamp", .timestamp(milliseconds: -1)),
            ("json", .json(#"{"a":[1]}"#)),
        ]
        var tree = HashTree()
        let hashed = [EncodedRow(todo), EncodedRow(recordWithEntries)].map { cluster.hasher.digest($0) }
        for digest in hashed { tree.insert(digest) }
        return values.map { value("value/\($0)", $1) } + [
            row("row/todo", todo), row("row/deleted-todo", deletedTodo), row("row/record", plainRecord),
            row("row/deleted-record", deletedRecord), row("row/entries", recordWithEntries),
            row("row/notes", compactedRecord),
            WireSample("hash/rows", computed: hashed.flatMap { bytes(of: $0.keyHash) + bytes(of: $0.rowHash) }),
            WireSample("hash/buckets", computed: hashed.flatMap { bytes(of: $0.bucket) }),
            WireSample("hash/root", computed: bytes(of: tree.summary.root)),
            WireSample("hash/cluster", computed: bytes(of: cluster.id)),
        ]
    }

    private static func decodeRow(_ bytes: [UInt8]) throws -> EncodedRow? {
        var reader = ByteReader(bytes)
        let row = try RowCodec.decode(from: &reader)
        return reader.isAtEnd ? row : nil
    }

    private static func row(_ name: String, _ todo: Row) -> WireSample {
        WireSample(name, todo, encode: { RowCodec.encode($0) }, decode: { try decodeRow($0)?.row })
    }

    private static func row(_ name: String, _ record: UserRecord) -> WireSample {
        WireSample(name, record, encode: { RowCodec.encode($0) }, decode: { try decodeRow($0)?.record })
    }

    private static func value(_ name: String, _ content: FieldValue.Content) -> WireSample {
        WireSample(name, content) { content in
            let fields = [field("value", content, stamp(1))]
            return RowCodec.encode(UserRecord(key: RowKey(.record, "things/a"), presence: created, fields: fields))
        } decode: { bytes in
            try decodeRow(bytes)?.record?.fields.first?.value.content
        }
    }
}
