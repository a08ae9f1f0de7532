internal import ACSReplicatedData
internal import Transport

/// A request with an `Idempotency-Key`. Its client sends it unchanged, however often.
struct KeyedRequest: Sendable {
    /// An amount for a counter, which the request creates if it is missing.
    struct Increment: Sendable {
        let key: ByteString
        let amount: Int64
    }

    /// All writes to a counter have this text, so they make no conflict.
    static let counterText: String = "till"

    /// No two requests have the same one.
    let number: UInt64
    /// Whether the request begins with the create of an order, and leaves its id to the node.
    var hasOrder: Bool = false
    var increments: [Increment] = []
    /// The site of its order, and of those counters that are not shared.
    var site: String?
    /// A further write, which no checker follows. Only scripts and studies have one.
    var other: RecordWrite?
    /// Without `Mechanism.siteReceipts`: the hub executes it, and so gives its receipt another key than a till does.
    var hasReceiptOfHub: Bool = false
    var receiptMilliseconds: Int64 = IdempotencyKey.lifeMilliseconds

    var key: IdempotencyKey {
        var key = IdempotencyKey(hashOfKey: UInt128(number) | (hasReceiptOfHub ? 1 << 64 : 0), fingerprint: number)
        key.receiptMilliseconds = receiptMilliseconds
        return key
    }
    /// The key of its receipt.
    var receipt: RowKey { RowKey(.record, ByteString(key.receipt.text.string + (site.map { "@\($0)" } ?? ""))) }
    var orderText: String { "order \(number)" }
    /// The record that a node makes for the order.
    var orderKey: ByteString? { hasOrder ? ByteString(SiteKeys.key(key.recordID(at: 0), at: site)) : nil }

    var writes: [RecordWrite] {
        var all: [RecordWrite] = []
        if let orderKey {
            all.append(RecordWrite(.create, Things.key(orderKey), [(Things.text, FieldValue(.string(orderText)))]))
            all[0].hasGeneratedID = true
        }
        for increment in increments {
            var write: RecordWrite = Self.write(.upsert, toCounter: increment.key)
            write.changes.operations = [(Things.count, .add(increment.amount, within: .min ... .max))]
            all.append(write)
        }
        return all + [other].compactMap(\.self)
    }

    /// A write of the text alone.
    static func write(_ action: RecordWrite.Action, toCounter key: ByteString) -> RecordWrite {
        var write = RecordWrite(action, Things.key(key), [(Things.text, FieldValue(.string(counterText)))])
        if Things.isLarge(key) { write.defaults = [Things.notes] }
        return write
    }
}
