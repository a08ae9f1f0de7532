@testable import ACSReplicatedData
import ACSTestSupport
import Transport

@testable import ACSReplication

extension FuzzTarget {
    static let replication = [
        FuzzTarget(
            name: "rows", samples: { random in (0..<300).map { _ in RowCodec.encode(random.row()) } },
            check: { input in
                var reader = ByteReader(input)
                guard let encoded = try? RowCodec.decode(from: &reader), encoded.record == nil else { return }
                let (row, bytes) = (encoded.row, encoded.bytes)
                try require(row.isValid, "a row is read that is not valid")
                try require(bytes == input[..<reader.position], "a row comes with other bytes")
                try require(RowCodec.encode(row)[...] == bytes, "a row has two forms")
                try require(1 + row.maxBodyBytes >= reader.position, "a row takes more than its bound")
                try require(row.merged(with: row) == row, "a row and itself make another")
            }),
        FuzzTarget(
            name: "records", samples: { random in (0..<300).map { _ in RowCodec.encode(random.record()) } },
            check: { input in
                var reader = ByteReader(input)
                guard let record = (try? RowCodec.decode(from: &reader))?.record else { return }
                try require(record.isValid, "a record is read that is not valid")
                try require(RowCodec.encode(record.rebuilt)[...] == input[..<reader.position], "a record has two forms")
                try require(1 + record.maxBodyBytes >= reader.position, "a record takes more than its bound")
                let parts = record.parts(maxBytes: 40)
                try require(parts.reduce(parts[0]) { $0.merged(with: $1) } == record, "the parts make another record")
                for value in record.fields.map(\.value) + record.values.map(\.value) {
                    if let set = StringSet(value) {
                        try require(StringSet(set.value) == set, "a set is read as another")
                    }
                    guard let content = value.content else { continue }
                    try require(FieldValue(content).content == content, "a value is read as another")
                }
            }),
        FuzzTarget(
            name: "replication-messages",
            samples: { random in
                let heads = ReplicationMessage.Heads(
                    sender: StreamID(origin: NodeID(2), start: 1),
                    heads: [.init(stream: StreamID(origin: NodeID(1), start: 1), head: 1)])
                let messages: [[UInt8]] = (0..<260).compactMap {
                    $0 < 200 ? random.replicationMessage() : random.deltaMessage()
                }
                return messages
                    + [.question, .answer].map { ReplicationMessage.encode(heads, as: $0) }
                    + (0..<20).flatMap { _ in Fragment.split(random.replicationMessage(), maxBytes: 80) ?? [] }.map {
                        $0.encoded()
                    }
            },
            check: { input in
                guard let message = try? ReplicationMessage.decode(input[...]) else { return }
                switch message {
                case .changes(let changes):
                    var encoded = ReplicationMessage.changesHeader(
                        stream: changes.stream, sequence: changes.sequence, cluster: changes.cluster)
                    for row in changes.rows { encoded += row.record.map(RowCodec.encode) ?? RowCodec.encode(row.row) }
                    try require(encoded[1...] == input[1...], "changes have two forms")
                case .heartbeat(let heartbeat):
                    let again = try ReplicationMessage.decode(
                        ReplicationMessage.encode(heartbeat)[...])
                    try require(again == message, "a heartbeat is read as another")
                case .question(let heads):
                    try require(ReplicationMessage.encode(heads, as: .question)[1...] == input[1...], "two forms")
                case .answer(let heads):
                    try require(ReplicationMessage.encode(heads, as: .answer)[1...] == input[1...], "two forms")
                case .fragment(let fragment): try require(fragment.encoded() == input, "a fragment has two forms")
                case .skip(let skip): try require(ReplicationMessage.encode(skip) == input, "a skip has two forms")
                case .deltas(let short):
                    try require(
                        short.deltas.allSatisfy { input.firstRange(of: $0.encoded()) != nil }, "a delta has two forms")
                    let request = Rebuilding(deltas: short.deltas, unmerged: short.changes.rows)
                    let rows: [EncodedRow?] = request.rows(stored: { _ in nil }, replaced: { _ in nil })
                    guard let whole = short.completed(with: rows[...]) else { return }
                    let again: ReplicationMessage = try .decode(whole.encoded()[...])
                    try require(again == .changes(whole), "a rebuilt message is read as another")
                case .pull(let pull):
                    try require(ReplicationMessage.encode(pull)[1...] == input[1...], "a pull has two forms")
                    let count = pull.ranges.reduce(0) { $0 + $1.count }
                    try require((1...ReplicationMessage.Pull.maxNumbers).contains(count), "a pull for \(count)")
                }
            }),
        FuzzTarget(
            name: "replication-engine",
            samples: { random in
                (0..<100).map { _ in
                    (0..<(1 + random.int(6))).reduce(into: []) { script, _ in
                        let message = random.replicationMessage()
                        script.append(bigEndian: UInt16(message.count))
                        script += message
                    }
                }
            }, check: checkEngine),
    ]

    /// The input is a script: length (u16) and message, repeated. The store accepts every merge.
    private static func checkEngine(_ input: [UInt8]) throws {
        var engine = ReplicationEngine(configuration: ReplicationConfiguration(), nodeID: NodeID(1), start: 1, seed: 1)
        func address(_ number: UInt32) -> PeerAddress { PeerAddress(host: .v4(0x0a00_0000 + number), port: 7946) }
        _ = engine.open(at: .zero)
        _ = engine.setPeers(
            (2...4).map { ReplicationPeer(nodeID: NodeID(UInt64($0)), address: address($0)) }, at: .zero)
        var reader = ByteReader(input)
        var now = EngineInstant.zero
        while let length = try? reader.integer(UInt16.self) {
            let message = Array((try? reader.slice(Int(length))) ?? reader.rest)
            now = now + .milliseconds(Int64(length % 700))
            var effects = engine.advance(to: now)
            effects += engine.receive(
                [
                    Arrival(
                        message: message, sender: address(2 + UInt32(length % 3)),
                        delivery: .broadcast(reachedEveryone: length % 2 == 0))
                ], at: now)
            for case .merge(let token, let rows) in effects {
                try require(rows.count * 19 <= message.count, "\(rows.count) rows in \(message.count) bytes")
                let outcome = MergeOutcome(isNews: rows.map { _ in true })
                var (relayed, reassembly) = ([[UInt8]](), Reassembly())
                for case .broadcast(let piece, _) in engine.merged(token, outcome, at: now) {
                    if case .fragment(let fragment) = try ReplicationMessage.decode(piece[...]) {
                        if let whole = reassembly.add(fragment) { relayed.append(whole) }
                    } else {
                        relayed.append(piece)
                    }
                }
                try require(
                    relayed.allSatisfy { $0 == message } && reassembly.count == 0, "something else is passed on")
            }
            if reader.isAtEnd { break }
        }
        _ = engine.advance(to: now + .seconds(60))
    }
}

extension RandomValues {
    /// A large record, and a delta that repeats its large value or keeps it.
    fileprivate mutating func deltaMessage() -> [UInt8]? {
        func written(over record: UserRecord, name: String, bytes: Int) -> UserRecord {
            let stamp = Stamp(time: HybridTime(rawValue: record.latestStamp.time.rawValue + 1), origin: NodeID(2))
            let value = FieldValue(.string(String(repeating: "x", count: bytes)))
            return record.writing([.init(name: ArraySlice(name.utf8), value: value, stamp: stamp)])
        }
        let old: UserRecord = written(over: record(), name: "large", bytes: 1_024)
        let new: UserRecord =
            bool() ? written(over: old, name: "large", bytes: 1_024) : written(over: old, name: "small", bytes: 3)
        return DeltaMessage.encode(
            [EncodedRow(old), EncodedRow(new).withDelta(from: EncodedRow(old))],
            of: ReplicationMessage.changesHeader(stream: StreamID(origin: NodeID(2), start: 1), sequence: 1))
    }

    fileprivate mutating func replicationMessage() -> [UInt8] {
        let origin = NodeID(bool() ? UInt64(1 + int(5)) : number())
        let stream = StreamID(origin: origin, start: number())
        if int(6) == 0 {
            let first = max(1, number() as UInt64 >> 8)
            let ranges = [first...(first + UInt64(int(30))), (first + 40)...(first + 40 + UInt64(int(20)))]
            return ReplicationMessage.encode(.init(stream: stream, ranges: Array(ranges.prefix(1 + int(2)))))
        }
        guard int(4) > 0 else {
            let summary = TreeSummary(root: number(), count: number())
            let others = (0..<int(4)).map { _ in
                ReplicationMessage.StreamHead(
                    stream: StreamID(origin: NodeID(UInt64(1 + int(5))), start: number()), head: number())
            }
            return ReplicationMessage.encode(
                .init(
                    stream: stream, head: number(), summary: summary, isReady: bool(), isSynced: bool(),
                    replicaSum: bool() ? number() : nil,
                    witness: bool() ? number() : nil, others: others)
            )
        }
        if int(3) == 0 {
            let rows = records(upTo: 4)
            let version = rows.map(\.wireVersion).max() ?? WireVersion.records
            return ReplicationMessage.changesHeader(stream: stream, sequence: max(1, number()), version: version)
                + rows.flatMap(\.bytes)
        }
        var bytes = ReplicationMessage.changesHeader(stream: stream, sequence: max(1, number()))
        for row in rows(upTo: 5) { bytes += RowCodec.encode(row) }
        return bytes
    }
}
