/// The rows of one bucket in short form: hash of the key, shortened hash of the row; ordered by the hash of the key.
package struct BucketDigests: Hashable, Sendable {
    /// One row in short form.
    package struct Entry: Hashable, Sendable {
        /// The hash of the key.
        package var keyHash: UInt64
        /// The hash of the row, shortened to eight bytes.
        package var rowHash: UInt64

        package init(keyHash: UInt64, rowHash: UInt64) {
            self.keyHash = keyHash
            self.rowHash = rowHash
        }
    }

    /// The number of the bucket.
    package var bucket: UInt16
    /// Sorted by the hash of the key.
    package var entries: [Entry]
    /// The key hashes for which `entries` is complete. A large bucket goes in several parts.
    package var span: ClosedRange<UInt64>
    /// As in `RowBatch`. It is not sent.
    package var hasSkipped: Bool = false

    /// `span`: `nil` for the whole bucket.
    package init(bucket: UInt16, entries: [Entry], span: ClosedRange<UInt64>? = nil) {
        self.bucket = bucket
        self.entries = entries
        self.span = span ?? Self.whole(bucket)
    }

    /// All key hashes that fall into a bucket.
    package static func whole(_ bucket: UInt16) -> ClosedRange<UInt64> {
        let first = UInt64(bucket) << 48
        return first...(first | 0xffff_ffff_ffff)
    }

    /// Splits the digests into parts of about `maxEntries` entries. Keys with the same hash stay together.
    package func parts(of maxEntries: Int) -> [BucketDigests] {
        var parts: [BucketDigests] = []
        var rest = entries[...]
        var first = span.lowerBound
        while rest.count > maxEntries {
            let last = rest[rest.startIndex + maxEntries - 1].keyHash
            guard last < span.upperBound, last >= first else { break }
            let end = rest.firstIndex { $0.keyHash > last } ?? rest.endIndex
            parts.append(BucketDigests(bucket: bucket, entries: Array(rest[..<end]), span: first...last))
            rest = rest[end...]
            first = last + 1
        }
        parts.append(BucketDigests(bucket: bucket, entries: Array(rest), span: first...span.upperBound))
        return parts
    }
}

/// Rows of one bucket that a peer asks for, by the hashes of their keys.
package struct BucketWant: Hashable, Sendable {
    /// The number of the bucket.
    package var bucket: UInt16
    /// The hashes of the wanted keys.
    package var keyHashes: [UInt64]

    /// Creates a request for rows of one bucket.
    package init(bucket: UInt16, keyHashes: [UInt64]) {
        self.bucket = bucket
        self.keyHashes = keyHashes
    }
}

/// How this node's rows of some buckets differ from a peer's digests.
package struct Comparison: Hashable, Sendable {
    /// Rows of this node that the peer lacks or has in another version.
    package var ours: RowBatch
    /// Rows of the peer that this node lacks or has in another version.
    package var wanted: [BucketWant]

    package init(ours: RowBatch, wanted: [BucketWant]) {
        self.ours = ours
        self.wanted = wanted
    }
}
