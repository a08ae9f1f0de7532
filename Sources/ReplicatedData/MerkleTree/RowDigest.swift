/// Identifies one version of one row in the hash tree.
package struct RowDigest: Hashable, Sendable {
    /// Keyed hash of the key. Its first two bytes choose the bucket.
    package let keyHash: UInt64
    /// 0 for a shared row. It fills the padding before `rowHash`, which an optional would not fit into.
    private let rawSite: UInt64
    /// Keyed hash of the whole encoded row: key, stamps, values, tombstone.
    package let rowHash: UInt128

    /// Creates a digest from its two hashes, and the site of its key.
    package init(keyHash: UInt64, rowHash: UInt128, site: SiteID? = nil) {
        self.keyHash = keyHash
        rawSite = site?.rawValue ?? 0
        self.rowHash = rowHash
    }

    /// See `RowKey.site`.
    package var site: SiteID? { SiteID(rawValue: rawSite) }
    /// The bucket that the row falls into.
    package var bucket: UInt16 { UInt16(truncatingIfNeeded: keyHash >> 48) }
    /// Sent in place of `rowHash`: eight bytes suffice to show a difference.
    package var shortRowHash: UInt64 { UInt64(truncatingIfNeeded: rowHash) }

    /// See `RowKey.isVisible`.
    package func isVisible(at view: SiteID?) -> Bool { SiteID.isVisible(site, at: view) }
}
