internal import ACSReplicatedData
internal import Transport

/// The layout of a heartbeat after its version and its kind. A number without a type is a varint.
///
///     origin u64, start, head, root u128, count, wall clock in ms since 1970
///                     The wall clock is sent as its exclusive or with `start`, which is a time too.
///     flags u8        bit 0: ready, bit 1: synced, bit 2: blank, bit 6: misses nodes
///                     Bit 7 is set, and means nothing.
///     witness u32     with bit 3
///     cluster         with bit 4: see `ClusterIdentity`
///     gcDigest u32        with bit 5; otherwise the digest is 0
///     replicas        in version 5: the wire version u8, `replicaSum` u64
///     to the end      heads of others: origin u64, start, head. The core puts a `ClockClaim` first, and a `HubReport` is last.
extension ReplicationMessage.Heartbeat {
    func append(to bytes: inout [UInt8]) {
        func append(_ numbers: UInt64...) { for number in numbers { bytes.append(varint: number) } }
        bytes.append(bigEndian: stream.origin.rawValue)
        append(stream.start, head)
        bytes.append(bigEndian: summary.root)
        append(summary.count, wallMilliseconds ^ stream.start)
        bytes.append(
            UInt8(bits: isReady, isSynced, isBlank, witness != nil, cluster != nil, gcDigest != 0, missesNodes, true))
        if let witness { bytes.append(bigEndian: witness) }
        cluster?.append(to: &bytes)
        if gcDigest != 0 { bytes.append(bigEndian: gcDigest) }
        if let replicaSum {
            bytes.append(WireVersion.current)
            bytes.append(bigEndian: replicaSum)
        }
        for other in report.map({ others + $0.heads }) ?? others {
            bytes.append(bigEndian: other.stream.origin.rawValue)
            append(other.stream.start, other.head)
        }
    }

    init(from reader: inout ByteReader, version: UInt8) throws {
        func streamHead() throws -> ReplicationMessage.StreamHead {
            let stream = StreamID(origin: NodeID(try reader.integer()), start: try reader.varint())
            return .init(stream: stream, head: try reader.varint())
        }
        let own = try streamHead()
        let summary = TreeSummary(root: try reader.integer(), count: try reader.varint())
        let (wallMilliseconds, flags) = (try reader.varint() ^ own.stream.start, try reader.integer(UInt8.self))
        self.init(
            stream: own.stream, head: own.head, summary: summary, wallMilliseconds: wallMilliseconds,
            isReady: flags & 1 != 0, isSynced: flags & 2 != 0, isBlank: flags & 4 != 0, missesNodes: flags & 64 != 0)
        if flags & 8 != 0 { witness = try reader.integer(UInt32.self) }
        if flags & 16 != 0 { cluster = try ClusterIdentity(from: &reader) }
        if flags & 32 != 0 { gcDigest = try reader.integer() }
        if version >= WireVersion.deltas {
            _ = try reader.integer(UInt8.self)
            replicaSum = try reader.integer(UInt64.self)
        }
        while !reader.isAtEnd { others.append(try streamHead()) }
        report = HubReport(takingFrom: &others)
    }
}

extension [UInt8] {
    /// Unsigned LEB128: seven bits in each byte, the lowest first. The eighth bit says that another byte follows.
    fileprivate mutating func append(varint number: UInt64) {
        var rest = number
        while rest >= 0x80 {
            append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        append(UInt8(rest))
    }
}

extension ByteReader {
    /// Refuses more than 64 bits.
    fileprivate mutating func varint() throws -> UInt64 {
        var number: UInt64 = 0
        for shift in stride(from: 0, to: 64, by: 7) {
            let byte = try integer(UInt8.self)
            guard shift < 63 || byte <= 1 else { break }
            number |= UInt64(byte & 0x7f) << shift
            if byte < 0x80 { return number }
        }
        throw ReplicationMessage.Failure.malformed
    }
}
