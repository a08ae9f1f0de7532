internal import Transport

extension RowKey {
    /// The record with the declarations of the whole cluster. No collection can have its name, so no client reaches it.
    package static let sharedDeclarations: RowKey = RowKey(.record, ByteString("acs_declarations/cluster"))
}

/// The record of the shared declarations, which both sides of a reconciliation send before any other row.
///
/// An office withdraws a right, and then stores sales. In the order of hashes or keys, a returning shop would get some of
/// the sales first, and show them by the old right. The record travels again in its own place, which changes nothing. So
/// every release takes it.
package struct LeadingRow: Hashable, Sendable {
    /// The bucket of the hash tree that has the row.
    package let bucket: UInt16
    package let encoded: EncodedRow

    /// `row` is the answer to `want`.
    package init(_ row: EncodedRow, for want: BucketWant) {
        encoded = row
        bucket = want.bucket
    }

    /// Asks a store for the row.
    package static func want(by hasher: RowHasher) -> BucketWant {
        let hash: UInt64 = hasher.keyHash(.sharedDeclarations)
        return BucketWant(bucket: UInt16(hash >> 48), keyHashes: [hash])
    }
}
