/// The rows of one request stay together on their way. See the design of replication, "How changes travel".
extension [EncodedRow] {
    /// Makes one batch of the rows from this index on.
    package mutating func joinRows(from start: Int) {
        for index in stride(from: start, to: count - 1, by: 1) { self[index].isJoinedToNext = true }
    }

    /// Lets the rows of each batch with more bytes travel by themselves.
    package mutating func splitBatches(over maxBytes: Int) {
        var start: Int = 0
        while start < count {
            let (end, bytes): (Int, Int) = self[...].batch(from: start)
            if end - start > 1, bytes > maxBytes { for index in start..<end { self[index].isJoinedToNext = false } }
            start = end
        }
    }
}

extension ArraySlice<EncodedRow> {
    /// The rows of one message: the first batch, and the following ones that fit beside it and need the same version.
    package func firstBatches(maxBytes: Int) -> (count: Int, bytes: Int, version: UInt8) {
        var (end, bytes): (Int, Int) = batch(from: startIndex)
        let version: UInt8 = self[..<end].wireVersion
        while end < endIndex, case let next = batch(from: end), bytes + next.bytes <= maxBytes,
            self[end..<next.end].wireVersion == version
        {
            (end, bytes) = (next.end, bytes + next.bytes)
        }
        return (end - startIndex, bytes, version)
    }

    /// A row that is joined to no other is a batch by itself.
    fileprivate func batch(from start: Int) -> (end: Int, bytes: Int) {
        var bytes: Int = 0
        for index in start..<endIndex {
            bytes += self[index].bytes.count
            if !self[index].isJoinedToNext { return (index + 1, bytes) }
        }
        return (endIndex, bytes)
    }

    private var wireVersion: UInt8 { reduce(1) { Swift.max($0, $1.wireVersion) } }
}
