/// Identifies one version of one row in the hash tree.
package struct RowDigest: Hashable, Sendable {
    /// Keyed hash of the key. Its first two bytes choose the bucket.
    package let keyHash: UInt64
    /// Keyed hash of the whole encoded row: key, stamps, values, tombstone.
    package let rowHash: UInt128

    /// Creates a digest from its two hashes.
    package init(keyHash: UInt64, rowHash: UInt128) {
        self.keyHash = keyHash
        self.rowHash = rowHash
    }

    /// The bucket that the row falls into.
    package var bucket: UInt16 { UInt16(truncatingIfNeeded: keyHash >> 48) }
    /// Sent in place of `rowHash`: eight bytes suffice to show a difference.
    package var shortRowHash: UInt64 { UInt64(truncatingIfNeeded: rowHash) }
}
