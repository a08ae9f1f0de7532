internal import Transport

extension RowHasher {
    /// The digest of a row without kept bytes. `scratch` holds them meanwhile, so that many rows cost no allocation.
    package func digest(_ row: Row, scratch: inout [UInt8]) -> RowDigest {
        RowDigest(keyHash: keyHash(RowKey(.todo, row.key)), rowHash: rowHash(row, scratch: &scratch))
    }

    /// The part of the digest that differs between versions of one row.
    package func rowHash(_ row: Row, scratch: inout [UInt8]) -> UInt128 {
        scratch.removeAll(keepingCapacity: true)
        RowCodec.append(row, to: &scratch)
        return sipHash.hash(scratch)
    }
}
