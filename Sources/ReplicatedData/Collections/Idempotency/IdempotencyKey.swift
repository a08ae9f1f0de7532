internal import Transport

/// What identifies a request that may be repeated. It has only hashes of the caller, the key and the request.
package struct IdempotencyKey: Hashable, Sendable {
    /// How long a receipt lasts. A repeat whose record exists needs none.
    package static let lifeMilliseconds: Int64 = 7 * 86_400_000

    /// The key of the `Receipt` if the request writes only shared records. It depends on the caller and the client's key.
    private let sharedReceipt: RowKey
    /// See `writing`.
    private var siteName: String?
    /// Depends on these, and on the request.
    package let fingerprint: UInt64
    /// How long its receipt lasts. Only a simulation with shorter days changes this.
    package var receiptMilliseconds: Int64 = Self.lifeMilliseconds
    /// The milliseconds and the counter of a client's key that is a UUID of version 7.
    private let tick: UInt64?

    /// - Parameter tick: ids and receipts begin with it, so that those of one client are neighbours in the file.
    package init(hashOfKey hash: UInt128, fingerprint: UInt64, tick: UInt64? = nil) {
        let number: UInt128 = tick.map { UInt128($0 >> 12) << 80 | hash >> 48 } ?? hash
        sharedReceipt = RowKey(.record, ByteString(Receipt.prefix + number.uuidText))
        self.fingerprint = fingerprint
        self.tick = tick
    }

    /// The key of the `Receipt`.
    package var receipt: RowKey { sharedReceipt.appending(site: siteName) }

    /// The key of a request that writes these records; `nil`: they are of two sites.
    ///
    /// A receipt names its records, so it belongs to their site. The executing node has no say in that, since the
    /// receipts of two executions have to merge.
    package func writing(_ records: some Sequence<RowKey>) -> IdempotencyKey? {
        var key: IdempotencyKey = self
        for record in records {
            guard let name = record.siteName else { continue }
            guard key.siteName == nil || key.siteName == name else { return nil }
            key.siteName = name
        }
        return key
    }

    /// The id of a new record, for a write that names none. Each execution of the request gets the same one, so their
    /// records merge. Stored receipts do not depend on this, but nodes of two releases have to agree. The id of a
    /// site's record has the site before this.
    ///
    /// - Parameters:
    ///   - index: the place of the write in its batch.
    ///   - scope: see `RecordWrite.idScope`.
    package func recordID(at index: Int, scope: ArraySlice<UInt8> = []) -> String {
        let seed = SipHash(key0: fingerprint, key1: UInt64(index))
        let hash: UInt128 = seed.hash(Array(sharedReceipt.text.utf8) + scope)
        let start: UInt64 = tick.map { $0 &+ UInt64(index) } ?? UInt64(truncatingIfNeeded: hash >> 64)
        let version: UInt64 = tick == nil ? 8 : 7
        return UInt128(uuidVersion: version, start: start, end: UInt64(truncatingIfNeeded: hash)).uuidText
    }
}

extension UInt128 {
    /// A UUID (RFC 9562) with the lower 60 bits of `start`, and the upper 62 of `end`.
    package init(uuidVersion version: UInt64, start: UInt64, end: UInt64) {
        let high: UInt64 = (start >> 12) << 16 | version << 12 | start & 0xfff
        let variant: UInt64 = 2 << 62
        self = UInt128(high) << 64 | UInt128(variant | end >> 2)
    }

    /// The usual form of a UUID, in lower case.
    package var uuidText: String {
        let digits: StaticString = "0123456789abcdef"
        return String(unsafeUninitializedCapacity: 36) { text in
            var rest: UInt128 = self
            for place in (0..<36).reversed() {
                switch place {
                case 8, 13, 18, 23: text[place] = UInt8(ascii: "-")
                default:
                    text[place] = digits.utf8Start[Int(truncatingIfNeeded: rest) & 15]
                    rest >>= 4
                }
            }
            return 36
        }
    }
}
