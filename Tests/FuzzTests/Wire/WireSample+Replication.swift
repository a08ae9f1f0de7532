@testable import ACSReplicatedData
import Transport

@testable import ACSCluster
@testable import ACSReplication

extension WireSample {
    static let stream = StreamID(origin: nodeA, start: milliseconds - 5_000)
    static let heads: [ReplicationMessage.StreamHead] = [
        .init(stream: stream, head: 41), .init(stream: StreamID(origin: nodeB, start: milliseconds - 7), head: 300),
    ]

    static func changes(_ rows: [EncodedRow]) -> ReplicationMessage.Changes {
        ReplicationMessage.Changes(stream: stream, sequence: 42, cluster: cluster.shortHash, rows: rows)
    }

    static func replication() throws -> [WireSample] {
        let asked = ReplicationMessage.Heads(sender: stream, heads: heads)
        let rows: [(String, [EncodedRow])] = [
            ("todos", [EncodedRow(todo), EncodedRow(deletedTodo)]),
            ("records", [EncodedRow(plainRecord), EncodedRow(deletedRecord)]),
            ("entries", [EncodedRow(recordWithEntries)]), ("notes", [EncodedRow(compactedRecord)]),
        ]
        let others = [
            message("pull", .pull(.init(stream: stream, ranges: [3...5, 9...9]))),
            message("question", .question(asked)), message("answer", .answer(asked)),
            message("skip", .skip(.init(stream: stream, numbers: 3...5, site: SiteID("north")))),
        ]
        return try rows.map { message("changes-\($0)", .changes(changes($1))) } + others + heartbeats + fragments()
            + [deltas()] + tokens
    }

    private static func message(_ name: String, _ message: ReplicationMessage) -> WireSample {
        WireSample("replication/\(name)", message) { message in
            switch message {
            case .changes(let changes): changes.encoded()
            case .heartbeat(let heartbeat): ReplicationMessage.encode(heartbeat)
            case .pull(let pull): ReplicationMessage.encode(pull)
            case .question(let heads): ReplicationMessage.encode(heads, as: .question)
            case .answer(let heads): ReplicationMessage.encode(heads, as: .answer)
            case .fragment(let fragment): fragment.encoded()
            case .skip(let skip): ReplicationMessage.encode(skip)
            case .deltas: throw Misread(description: "deltas are made from rows")
            }
        } decode: { bytes in
            try ReplicationMessage.decode(bytes[...])
        }
    }

    /// Each flag has a sample of its own, so that no two can change places.
    private static var heartbeats: [WireSample] {
        let plain = ReplicationMessage.Heartbeat(
            stream: stream, head: 300, summary: TreeSummary(root: UInt128(7) << 100 | 9, count: 1_000_000),
            wallMilliseconds: milliseconds, isReady: false, isSynced: false)
        let variants: [(String, (inout ReplicationMessage.Heartbeat) -> Void)] = [
            ("plain", { _ in }), ("ready", { $0.isReady = true }), ("synced", { $0.isSynced = true }),
            ("blank", { $0.isBlank = true }), ("misses-nodes", { $0.missesNodes = true }),
            ("witness", { $0.witness = 0xdead_beef }), ("cluster", { $0.cluster = cluster.at(.agreed) }),
            ("mark", { $0.gcDigest = 0x0bad_cafe }),
        ]
        var whole = plain
        for (_, change) in variants { change(&whole) }
        whole.replicaSum = nodeA.rawValue ^ nodeB.rawValue
        whole.others = heads
        let beats = variants.map { name, change in
            var heartbeat = plain
            change(&heartbeat)
            return message("heartbeat-\(name)", .heartbeat(heartbeat))
        }
        let flags: [(String, WritableKeyPath<ClockClaim, Bool>)] = [
            ("confirmed", \.isConfirmed), ("shared", \.isShared), ("resumed", \.isResumed), ("trusted", \.isTrusted),
        ]
        let clocks = flags.map { name, flag in
            var claim = ClockClaim()
            claim.offsetMilliseconds = -1_500
            claim.timeline = Int64(milliseconds)
            claim[keyPath: flag] = true
            return WireSample("replication/clock-\(name)", claim) { claim in
                var heartbeat = plain
                heartbeat.others = [claim.head]
                return ReplicationMessage.encode(heartbeat)
            } decode: { bytes in
                guard case .heartbeat(let heartbeat) = try ReplicationMessage.decode(bytes[...]) else { return nil }
                return heartbeat.others.first.flatMap(ClockClaim.init)
            }
        }
        var ofHub = whole
        ofHub.report = HubReport(membersSum: 0xfeed_f00d, doubted: [nodeB])
        return beats + [message("heartbeat-whole", .heartbeat(whole)), message("heartbeat-hub", .heartbeat(ofHub))]
            + clocks
    }

    /// One fragment, and all fragments of a message in a row. All but the last have `maxBytes`.
    private static func fragments() throws -> [WireSample] {
        let whole = changes([EncodedRow(recordWithEntries)])
        let maxBytes = 160
        let pieces = try unwrap(Fragment.split(whole.encoded(), maxBytes: maxBytes))
        let joined = WireSample("replication/fragments", ReplicationMessage.changes(whole)) { _ in
            pieces.flatMap { $0.encoded() }
        } decode: { bytes in
            var reassembly = Reassembly()
            for start in stride(from: 0, to: bytes.count, by: maxBytes) {
                guard case .fragment(let fragment) = try ReplicationMessage.decode(bytes[start...].prefix(maxBytes))
                else { return nil }
                if let message = reassembly.add(fragment) { return try ReplicationMessage.decode(message[...]) }
            }
            return nil
        }
        return [message("fragment", .fragment(pieces[1])), joined]
    }

    /// A whole row, and a delta that repeats a long value. The receiver rebuilds the row from its earlier version.
    private static func deltas() throws -> WireSample {
        let long = FieldValue.Content.string(String(repeating: "x", count: 1_100))
        let old = recordWithEntries.writing([field("long", long, stamp(8), life: stamp(0))])
        let new = old.writing([
            field("long", long, stamp(9, nodeB), life: stamp(0)),
            field("name", .string("Chai"), stamp(9, nodeB), life: stamp(0)),
        ])
        let whole = changes([EncodedRow(todo), EncodedRow(new)])
        let rows = [EncodedRow(todo), EncodedRow(new).withDelta(from: EncodedRow(old))]
        return WireSample("replication/deltas", ReplicationMessage.changes(whole)) { _ in
            try unwrap(DeltaMessage.encode(rows[...], of: whole.encoded()))
        } decode: { bytes in
            guard case .deltas(let short) = try ReplicationMessage.decode(bytes[...]) else { return nil }
            let request = Rebuilding(deltas: short.deltas, unmerged: [EncodedRow(old)])
            let rebuilt = request.rows(stored: { _ in nil }, replaced: { _ in nil })
            return short.completed(with: rebuilt[...]).map(ReplicationMessage.changes)
        }
    }

    /// A client brings the token of one node to another one. With too many heads, a token stands for a whole store.
    private static var tokens: [WireSample] {
        let many = (0...UInt64(15)).map {
            ReplicationMessage.StreamHead(stream: StreamID(origin: NodeID($0 + 1), start: milliseconds), head: 7)
        }
        return [("heads", heads), ("whole-store", many)].map { name, writes in
            var token = SyncToken()
            for write in writes { token.add(write, at: .zero + .seconds(9)) }
            return WireSample(
                "token/\(name)", token, encode: { $0.encoded(for: cluster) }, decode: { try SyncToken($0, of: cluster) }
            )
        }
    }
}
