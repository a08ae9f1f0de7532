internal import Transport

/// Hashes rows for the tree. All nodes of a cluster must use one key.
package struct RowHasher: Sendable {
    let sipHash: SipHash

    /// `key0` and `key1`: the halves of the secret key that the nodes of a cluster share; see `ClusterIdentity`.
    package init(key0: UInt64, key1: UInt64) { sipHash = SipHash(key0: key0, key1: key1) }

    /// The digest of a row, from the bytes that are kept with it.
    package func digest(_ row: EncodedRow) -> RowDigest { row.bytes.withUnsafeBytes { digest(of: $0, key: row.key) } }

    /// The digest of the row with this encoding.
    package func digest(of encoding: UnsafeRawBufferPointer, key: RowKey) -> RowDigest {
        let site: SiteID? = key.site
        return RowDigest(keyHash: keyHash(key, of: site), rowHash: sipHash.hash(encoding), site: site)
    }

    /// The part of the digest that depends on the key alone. The text of a record's key is hashed after the byte 0xFF,
    /// which UTF-8 does not have. The site of a row chooses the top four bits.
    package func keyHash(_ key: RowKey) -> UInt64 { keyHash(key, of: key.site) }

    private func keyHash(_ key: RowKey, of site: SiteID?) -> UInt64 {
        var string = key.text.string
        let hash: UInt128 = string.withUTF8 { text in
            guard key.kind == .record else { return sipHash.hash(UnsafeRawBufferPointer(text)) }
            return withUnsafeTemporaryAllocation(byteCount: 1 + text.count, alignment: 1) { bytes in
                bytes[0] = 0xff
                UnsafeMutableRawBufferPointer(rebasing: bytes[1..<1 + text.count]).copyMemory(
                    from: UnsafeRawBufferPointer(text))
                return sipHash.hash(UnsafeRawBufferPointer(rebasing: bytes[..<(1 + text.count)]))
            }
        }
        let short = UInt64(truncatingIfNeeded: hash)
        return site?.confining(short) ?? short
    }
}
