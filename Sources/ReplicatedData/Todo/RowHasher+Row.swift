internal import Transport

extension RowHasher {
    /// The digest of a row without kept bytes. `scratch` holds them meanwhile, so that many rows cost no allocation.
    package func digest(_ row: Row, scratch: inout [UInt8]) -> RowDigest {
        scratch.removeAll(keepingCapacity: true)
        RowCodec.append(row, to: &scratch)
        return RowDigest(keyHash: keyHash(RowKey(.todo, row.key)), rowHash: sipHash.hash(scratch))
    }
}
