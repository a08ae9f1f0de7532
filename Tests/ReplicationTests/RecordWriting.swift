import ACSReplicatedData
import Transport

// Short forms for writes of one record with the fields `name`, `stock` (a counter) and `tags` (a set).

enum Product {
    static let key = RowKey(.record, "products/tea")
    static let (name, stock, tags) = (ArraySlice("name".utf8), ArraySlice("stock".utf8), ArraySlice("tags".utf8))
}

extension FieldChanges {
    static func name(_ text: String) -> Self { Self([(Product.name, FieldValue(.string(text)))]) }

    static func stock(_ count: Int64) -> Self { Self([(Product.stock, FieldValue(.integer(count)))]) }

    static func tags(_ elements: [String]) -> Self {
        var changes = Self([(Product.tags, StringSet(elements).value)])
        changes.sets = [Product.tags]
        return changes
    }

    static func add(_ amount: Int64, within range: ClosedRange<Int64> = .min ... .max) -> Self {
        var changes = Self()
        changes.operations = [(Product.stock, .add(amount, within: range))]
        return changes
    }

    static func edit(adding: [String] = [], removing: [String] = []) -> Self {
        var changes = Self()
        changes.operations = [(Product.tags, .edit(adding: StringSet(adding), removing: StringSet(removing)))]
        return changes
    }
}

/// A node at a moment, in a collection with history. No two nodes have the same time.
struct Writer {
    let stamp: Stamp
    var terms: WriteTerms

    init(_ node: Int, at milliseconds: Int64) {
        stamp = Stamp(time: HybridTime(milliseconds: milliseconds, counter: UInt16(node)), origin: NodeID(UInt64(node)))
        terms = WriteTerms(writer: UInt64(node), keepsHistory: true)
    }

    /// The default of `name` is "default".
    func create(_ changes: FieldChanges = FieldChanges(), over old: UserRecord? = nil) throws -> UserRecord {
        let empty = UserRecord(
            creating: Product.key, atMilliseconds: stamp.time.milliseconds,
            defaults: FieldChanges.name("default").values, over: old, at: stamp, terms)
        return try write(changes, to: empty)
    }

    func write(_ changes: FieldChanges, to record: UserRecord) throws -> UserRecord {
        try record.applying(changes, at: stamp, terms) ?? record
    }

    func delete(_ record: UserRecord) -> UserRecord { record.deleted(at: stamp) }
}

extension UserRecord {
    var name: String { String(decoding: self[Product.name].bytes, as: UTF8.self) }
    var stock: Int64 { self[Product.stock].count }
    var tags: StringSet { StringSet(self[Product.tags]) ?? StringSet() }

    /// As releases up to 0.8.0 write it in a collection without history.
    var withoutMarks: UserRecord {
        UserRecord(key: key, presence: presence, since: since, fields: fields, entries: entries)
    }

    func conflicts(with other: UserRecord) -> [Conflict] {
        conflicts(with: other, in: merged(with: other), Watermark())
    }
}
