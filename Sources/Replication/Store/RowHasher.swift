internal import Transport

/// Hashes rows for the tree. All nodes of a cluster must use one key.
package struct RowHasher: Sendable {
    private let sipHash: SipHash

    /// `key0` and `key1`: the halves of the secret key that the nodes of a cluster share; see `ClusterIdentity`.
    package init(key0: UInt64, key1: UInt64) { sipHash = SipHash(key0: key0, key1: key1) }

    /// The digest of a row, from the bytes that are kept with it.
    package func digest(_ row: EncodedRow) -> RowDigest {
        RowDigest(keyHash: keyHash(row.key), rowHash: row.bytes.withUnsafeBytes { sipHash.hash($0) })
    }

    /// The digest of a row without kept bytes. `scratch` holds them meanwhile, so that many rows cost no allocation.
    package func digest(_ row: Row, scratch: inout [UInt8]) -> RowDigest {
        RowDigest(keyHash: keyHash(row.key), rowHash: rowHash(row, scratch: &scratch))
    }

    /// The part of the digest that differs between versions of one row.
    package func rowHash(_ row: Row, scratch: inout [UInt8]) -> UInt128 {
        scratch.removeAll(keepingCapacity: true)
        RowCodec.append(row, to: &scratch)
        return sipHash.hash(scratch)
    }

    /// The part of the digest that depends on the key alone.
    package func keyHash(_ key: ByteString) -> UInt64 {
        var string = key.string
        return UInt64(truncatingIfNeeded: string.withUTF8 { sipHash.hash(UnsafeRawBufferPointer($0)) })
    }
}
