internal import ACSReplicatedData
internal import Transport

extension ReconciliationMessage {
    /// Decodes one message of an exchange.
    package static func decode(_ bytes: [UInt8]) throws(Failure) -> Self {
        do {
            return try read(ByteReader(bytes))
        } catch RowCodec.Failure.unknownKind {
            throw .unknownRecord
        } catch let failure as Failure {
            throw failure
        } catch {
            throw .malformed
        }
    }

    private static func read(_ initial: ByteReader) throws -> Self {
        var reader = initial
        let version = try reader.integer(UInt8.self)
        let kind = try reader.integer(UInt8.self)
        // The layout of `open` (1) and `refusal` (8) is the same in every version.
        let isKnown = ReplicationMessage.layouts.contains(version)
        guard isKnown || kind == 1 || kind == 8 else { throw Failure.unknownVersion(version) }
        if kind == 1 { return try readOpen(version: version, &reader) }
        if kind == 9 {
            let flags = try reader.integer(UInt8.self)
            let sender = NodeID(try reader.integer())
            return .push(Push(reachedEveryone: flags & 1 != 0, sender: sender, changes: Array(reader.rest)))
        }
        let message: Self
        switch kind {
        case 2: message = .sums(try readTops(&reader))
        case 3:
            var buckets: [BucketDigests] = []
            while !reader.isAtEnd {
                let (bucket, count, span) = try readDigestsHeader(&reader)
                var entries: [BucketDigests.Entry] = []
                entries.reserveCapacity(count)
                for _ in 0..<count {
                    entries.append(.init(keyHash: try reader.integer(), rowHash: try reader.integer()))
                }
                buckets.append(BucketDigests(bucket: bucket, entries: entries, span: span))
            }
            message = .digests(buckets)
        case 4: message = .rows(try RowCodec.decodeAll(from: &reader))
        case 5:
            var wants: [BucketWant] = []
            while !reader.isAtEnd {
                let (bucket, count) = (try reader.integer(UInt16.self), Int(try reader.integer(UInt32.self)))
                guard count <= reader.remaining / 8 else { throw Failure.malformed }
                var hashes: [UInt64] = []
                hashes.reserveCapacity(count)
                for _ in 0..<count { hashes.append(try reader.integer()) }
                wants.append(BucketWant(bucket: bucket, keyHashes: hashes))
            }
            message = .wants(wants)
        case 6: message = .finish
        case 7:
            let flags = try reader.integer(UInt8.self)
            message = .done(
                Done(
                    isSynced: flags & 1 != 0, hasAll: flags & 2 == 0, isBehind: flags & 4 != 0,
                    hasRoster: flags & 8 != 0, hasSkipped: flags & 32 != 0, rosterNamesAll: flags & 64 != 0,
                    editLagMilliseconds: flags & 16 != 0 ? try reader.integer(UInt32.self) : 0))
        case 10:
            let wallMilliseconds = try reader.integer(UInt64.self)
            var heads: [ReplicationMessage.StreamHead] = []
            while !reader.isAtEnd {
                guard heads.count < maxHeads else { throw Failure.malformed }
                heads.append(try ReplicationMessage.StreamHead(from: &reader))
            }
            message = .accepted(wallMilliseconds: wallMilliseconds, heads: heads)
        case 8:
            guard let refusal = Refusal(rawValue: try reader.integer()) else { throw Failure.malformed }
            message = .refusal(refusal)
        case 11: message = .cluster(try ClusterIdentity(from: &reader))
        case 12:
            var state = GCState()
            for part in GCState.Part.allCases { try state.decode(part, from: &reader) }
            if !reader.isAtEnd { state.offlineStarts = try OfflineStarts(from: &reader) }
            message = .gc(state)
        case 13:
            message = .proposal(
                Proposal(watermark: try Watermark(from: &reader), tombstones: try RowCodec.decodeAll(from: &reader)))
        case 14: message = .refused(try RowCodec.decodeAll(from: &reader))
        case compressedRowsKind where version >= compressionVersion:
            var rows = ByteReader(try decompress(&reader))
            message = .rows(try RowCodec.decodeAll(from: &rows))
        case compressedSumsKind where version >= compressionVersion:
            var tops = ByteReader(try decompress(&reader))
            message = .sums(try readTops(&tops))
        default: throw Failure.malformed
        }
        guard reader.isAtEnd else { throw Failure.malformed }
        return message
    }

    private static func readOpen(version: UInt8, _ reader: inout ByteReader) throws -> Self {
        let lowest = try reader.integer(UInt8.self)
        let highest = try reader.integer(UInt8.self)
        guard lowest <= highest, version == lowest else { throw Failure.malformed }
        // Other versions may lay out the rest in another way.
        guard lowest > 1, (lowest...highest).contains(WireVersion.current) else {
            return .foreignOpen(lowest...highest)
        }
        let node = NodeID(try reader.integer())
        let site = SiteID(rawValue: try reader.integer())
        let cluster = try ClusterIdentity(from: &reader)
        let root = try reader.integer(UInt128.self)
        let count = try reader.integer(UInt64.self)
        let sums = count > 0 ? try readSums(&reader) : []
        var open = Open(
            highestVersion: highest, node: node, cluster: cluster, summary: TreeSummary(root: root, count: count),
            topSums: sums,
            terms: try ReconciliationTerms(from: &reader), site: site)
        if lowest >= resumeVersion {
            guard let kind = RowKey.Kind(rawValue: try reader.integer()),
                let text = ByteString(utf8: try reader.slice(reader.remaining))
            else { throw Failure.malformed }
            open.resumeKey = RowKey(kind, text)
        }
        guard reader.isAtEnd else { throw Failure.malformed }
        return .open(open)
    }

    private static func readTops(_ reader: inout ByteReader) throws -> [TopSums] {
        var tops: [TopSums] = []
        while !reader.isAtEnd {
            let top: UInt8 = try reader.integer()
            tops.append(TopSums(top: top, sums: try readSums(&reader)))
        }
        return tops
    }

    private static func readSums(_ reader: inout ByteReader) throws -> [UInt64] {
        guard reader.remaining >= HashTree.fanOut * 8 else { throw Failure.malformed }
        var sums: [UInt64] = []
        sums.reserveCapacity(HashTree.fanOut)
        for _ in 0..<HashTree.fanOut { sums.append(try reader.integer()) }
        return sums
    }

    /// The header of the digests of one bucket. `span`: the part of the bucket that they cover; `nil`: all of it.
    private static func readDigestsHeader(
        _ reader: inout ByteReader
    ) throws -> (bucket: UInt16, count: Int, span: ClosedRange<UInt64>?) {
        let bucket = try reader.integer(UInt16.self)
        let number = try reader.integer(UInt32.self)
        var span: ClosedRange<UInt64>?
        if number & partFlag != 0 {
            let (first, last) = (try reader.integer(UInt64.self), try reader.integer(UInt64.self))
            let whole = BucketDigests.whole(bucket)
            guard whole.contains(first), whole.contains(last), first <= last, first...last != whole else {
                throw Failure.malformed
            }
            span = first...last
        }
        let count = Int(number & ~partFlag)
        guard count <= reader.remaining / 16 else { throw Failure.malformed }
        return (bucket, count, span)
    }
}
