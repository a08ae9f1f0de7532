@testable import ACSReplicatedData
@testable import ACSReplication
import Testing
import Transport

@Suite("Deltas")
struct DeltaTests {
    private static let text = String(repeating: "x", count: 16_000)

    /// Node 1, with a store that answers at once.
    private struct Receiver {
        var engine: TestedEngine = readyEngine(peers: [2, 3])
        var stored: EncodedRow?
        var replaced = ReplacedRegisters()
        var merged: [EncodedRow] = []
        var pulled: [UInt64] = []
        var relayed: [[UInt8]] = []

        var held: UInt64 {
            engine.engine.storedHeads(at: .zero).head(of: StreamID(origin: NodeID(2), start: 1), engine.waits.held)
        }

        mutating func store(_ row: EncodedRow) {
            let new: EncodedRow = stored?.merged(with: row) ?? row
            for version in [stored ?? row, row] { replaced.note(version, replacedBy: new) }
            stored = new
        }

        mutating func take(_ messages: [[UInt8]?], _ delivery: Arrival.Delivery = .unicast) throws {
            let arrivals: [Arrival] = messages.map {
                Arrival(message: $0 ?? [], sender: address(2), delivery: delivery)
            }
            try carryOut(engine.receive(arrivals, at: .zero))
            #expect(engine.stats.malformedMessages == 0)
        }

        mutating func carryOut(_ effects: [ReplicationEngine.Effect]) throws {
            for effect in effects {
                switch effect {
                case .rebuild(let request):
                    let rows: [EncodedRow?] = request.rows(stored: { _ in stored }, replaced: { replaced[$0] })
                    try carryOut(engine.engine.rebuilt(rows, at: .zero))
                case .merge(let token, let rows):
                    merged += rows
                    for row in rows where row.key == Product.key { store(row) }
                    try carryOut(engine.merged(token, MergeOutcome(isNews: rows.map { _ in true }), at: .zero))
                    try carryOut(engine.engine.continueArrivals(at: .zero))
                case .send(let message, _):
                    if case .pull(let pull) = try ReplicationMessage.decode(message[...]) {
                        pulled += pull.ranges.joined()
                    }
                case .broadcast(let message, _): relayed.append(message)
                default: break
                }
            }
        }
    }

    private let base: UserRecord
    private var receiver = Receiver()

    init() throws {
        base = try Writer(3, at: 2).write(.edit(adding: ["a", "b"]), to: Writer(3, at: 1).create(.name(Self.text)))
        receiver.store(EncodedRow(base))
    }

    private func rows(_ changes: [FieldChanges], by node: Int = 2, over first: UserRecord? = nil) throws -> [EncodedRow]
    {
        var last: UserRecord = first ?? base
        return try changes.map { change in
            let old = EncodedRow(last)
            last = try Writer(node, at: last.latestStamp.time.milliseconds + 1).write(change, to: last)
            return EncodedRow(last).withDelta(from: old)
        }
    }

    private func messages(_ rows: [EncodedRow], by node: UInt64 = 2, maxBytes: Int = 1_200) -> [ChangesForms] {
        var configuration = ReplicationConfiguration()
        configuration.maxMessageBytes = maxBytes
        var own = OwnStream(StreamID(origin: NodeID(node), start: 1), configuration)
        return own.number(rows, maxBatchBytes: 0)
    }

    @Test("the writer's exact rows are merged, although the receiver has replaced their registers")
    mutating func concurrent() throws {
        for row in try rows([.edit(removing: ["a"]), .add(5), .name(Self.text + "y")], by: 1) { receiver.store(row) }
        let written: [EncodedRow] = try rows([.add(1), .name(Self.text), .edit(removing: ["b"]), .stock(7), .add(1)])
        for message in messages(written) { try receiver.take([message.deltas, message.deltas]) }
        #expect(receiver.merged == written && receiver.pulled == [] && receiver.held == 5)
        #expect(written.allSatisfy { $0.delta?.count ?? .max < 300 })
    }

    @Test("within one batch, a delta may overtake the create and the writes that it has seen")
    mutating func overtaking() throws {
        receiver.stored = nil
        let earlier: [EncodedRow] = try rows([.add(1)], by: 3)
        let seen: [ChangesForms] = messages([EncodedRow(base)] + earlier, by: 3)
        try receiver.take([messages(rows([.add(2)], over: earlier[0].record))[0].deltas, seen[1].deltas, seen[0].whole])
        #expect(receiver.stored?.record?.stock == 3 && receiver.merged.count == 3 && receiver.pulled == [])
    }

    @Test("a lost delta costs two whole messages, however many follow it")
    mutating func loss() throws {
        let written: [EncodedRow] = try rows((0..<80).map { .edit(adding: ["new-\($0)"]) })
        let all: [ChangesForms] = messages(written)
        for message in all[1..<79] { try receiver.take([message.deltas]) }
        #expect(receiver.pulled == [2] && receiver.merged == [] && receiver.held == 0)
        try receiver.carryOut(receiver.engine.advance(to: milliseconds(100)))
        try receiver.take([all[1].whole, all[79].deltas])
        #expect(receiver.stored == written.last && receiver.held == 0)
        try receiver.take([all[0].whole])
        #expect(receiver.pulled == [2, 1] && receiver.held == 80)
    }

    @Test("no row of a message is merged or held before all are rebuilt")
    mutating func together() throws {
        receiver.store(EncodedRow(Writer(1, at: 9).delete(base)))
        let other = UserRecord(key: RowKey(.record, "products/other"), presence: base.presence, since: base.since)
        let written: [EncodedRow] = try [EncodedRow(other)] + rows([.add(1)])
        let message: ChangesForms = messages(written, maxBytes: 60_000)[0]
        try receiver.take([message.deltas])
        #expect(receiver.merged == [] && receiver.held == 0 && receiver.pulled == [1])
        try receiver.take([message.whole])
        #expect(receiver.merged == written && receiver.held == 1 && receiver.engine.streams.deltas.isEmpty)
    }

    @Test("a batch beyond the limit of one request arrives in order, and opens no gap")
    mutating func largeBatch() throws {
        let written: [EncodedRow] = try rows(Array(repeating: .add(1), count: Rebuilding.maxRowBytes / 16_000 + 5))
        try receiver.take(
            messages(written).map(\.deltas) + [heartbeat(from: 2, head: UInt64(written.count), root: 1).message])
        #expect(receiver.merged == written && receiver.engine.stats.gaps == 0)
    }

    @Test("deltas that fit nothing fill a bounded buffer")
    mutating func bound() throws {
        receiver.stored = nil
        try receiver.take(messages(Array(repeating: rows([.add(1)])[0], count: 520)).map(\.deltas))
        #expect(receiver.engine.streams.deltas.parkedBytes == DeltaInbox.maxParkedBytes && receiver.pulled == [1])
    }

    @Test("a delta is relayed as a delta")
    mutating func relay() throws {
        let message: ChangesForms = messages(try rows([.add(1)]))[0]
        try receiver.take([message.deltas], .broadcast(reachedEveryone: false))
        #expect(receiver.relayed == [try #require(message.deltas)])
    }

    @Test("a small record, a new large value and a delete travel whole")
    func whole() throws {
        let written: [EncodedRow] = try rows([.name(Self.text + "y"), .name("short"), .add(1)])
        let tombstone: EncodedRow = EncodedRow(Writer(2, at: 9).delete(base)).withDelta(from: EncodedRow(base))
        #expect((written + [tombstone]).allSatisfy { $0.delta == nil })
    }
}
