@testable import ACSReplicatedData
@testable import ACSReplication
import Testing
import Transport

@Suite("The hub's stream among separate sites")
struct SiteStreamTests {
    private static let stream = StreamID(origin: NodeID(1), start: 1)
    private static let names: [UInt64: String] = [1: "office", 2: "north", 3: "south"]

    private static func place(_ node: UInt64) -> StarPlace {
        StarPlace(of: names[node] ?? "", hub: "office", site: nil, isSeparate: true)
    }

    private static func engine(_ node: UInt64) -> TestedEngine {
        var configuration = ReplicationConfiguration()
        configuration.place = place(node)
        var engine = TestedEngine(configuration: configuration, nodeID: NodeID(node))
        let others = names.keys.filter { $0 != node }.map { other in
            var member = peer(other)
            member.place = place(other)
            return member
        }
        _ = engine.setPeers(others, at: .zero)
        _ = engine.open(isSynced: true, at: .zero)
        return engine
    }

    private static func rows(_ keys: String...) -> [EncodedRow] {
        let stamp = Stamp(time: HybridTime(milliseconds: 1), origin: NodeID(1))
        return keys.map {
            EncodedRow(UserRecord(key: RowKey(.record, ByteString($0)), presence: Register(.deleted, stamp)))
        }
    }

    private static func sent(_ effects: [ReplicationEffect], to node: UInt64) -> [[UInt8]] {
        effects.compactMap { if case .send(let message, address(node)) = $0 { message } else { nil } }
    }

    private static func described(_ effects: [ReplicationEffect], to node: UInt64) throws -> [String] {
        try sent(effects, to: node).map { message in
            switch try ReplicationMessage.decode(message[...]) {
            case .changes(let changes): "\(changes.sequence): \(changes.rows.map(\.key))"
            case .skip(let skip): "skip \(skip.numbers)"
            default: "other"
            }
        }
    }

    private static func arrivals(_ messages: [[UInt8]], from node: UInt64) -> [Arrival] {
        messages.map { Arrival(message: $0, sender: address(node), delivery: .unicast) }
    }

    private static func writeThree(on hub: inout TestedEngine) -> [ReplicationEffect] {
        [rows("sales@/north:1"), rows("sales@/north:2"), rows("sales@/north:3", "stock/tea", "sales@/south:1")]
            .flatMap { hub.engine.committed($0, at: .zero) }
    }

    @Test("A site gets its own rows and the shared ones, and finds no gap")
    func ownRows() throws {
        var (hub, south) = (Self.engine(1), Self.engine(3))
        let effects = Self.writeThree(on: &hub)
        #expect(try Self.described(effects, to: 3) == ["skip 1...2", "3: [stock/tea, sales@/south:1]"])
        #expect(try Self.described(effects, to: 2).last == "3: [sales@/north:3, stock/tea]")
        _ = south.receive(Self.arrivals(Self.sent(effects, to: 3), from: 1), at: .zero)
        #expect(south.peers.map(\.nodeID) == [NodeID(1)])
        #expect(south.streams[NodeID(1)]?.window.head == 3 && south.stats.gaps == 0)
    }

    @Test("A pull brings no row of another site")
    func pull() throws {
        var hub = Self.engine(1)
        _ = Self.writeThree(on: &hub)
        let pull = ReplicationMessage.encode(.init(stream: Self.stream, ranges: [2...3]))
        let effects = hub.receive(Self.arrivals([pull], from: 3), at: .zero)
        #expect(try Self.described(effects, to: 3) == ["skip 2...2", "3: [stock/tea, sales@/south:1]"])
    }

    @Test("A site stores no message that was meant for another one")
    func wrongAddress() {
        var (hub, south) = (Self.engine(1), Self.engine(3))
        let messages = Self.sent(Self.writeThree(on: &hub), to: 2)
        #expect(south.receive(Self.arrivals(messages, from: 1), at: .zero).isEmpty)
        #expect(south.stats.foreignMessages == 3)
    }

    @Test("A site takes no skip that was meant for another one")
    func foreignSkip() {
        var (hub, north) = (Self.engine(1), Self.engine(2))
        let skip = Self.sent(Self.writeThree(on: &hub), to: 3)[0]
        _ = north.receive(Self.arrivals([skip], from: 1), at: .zero)
        #expect(north.streams[NodeID(1)] == nil)
    }

    @Test("A broken backfill tells its last key to no other site")
    func backfill() {
        var backfill = Backfill(ReplicationConfiguration())
        let store = StoreState(edits: EditBarrier(isNeeded: false))
        backfill.begin(with: NodeID(2), in: SiteID("north"), PeerReport())
        backfill.note(Self.rows("sales@/north:17"), isLast: false, store, at: .zero)
        let request = ReconciliationRequest(.comparison, with: [peer(2)], ReplicationConfiguration())
        let led = ActiveReconciliation(request: request, began: .zero, baseline: .init(edits: store.edits))
        backfill.handle(ReconciliationEnd(peer: NodeID(2), began: .zero, result: .failure(.malformed), led: led))
        #expect(backfill.hasBegun)
        backfill.begin(with: NodeID(3), in: SiteID("south"), PeerReport())
        #expect(backfill.key(for: NodeID(3)) == RowKey(.todo, ""))
    }

    @Test("Skipped numbers close no gap before them")
    func skipAfterGap() {
        var window = StreamWindow(head: 0)
        window.skip(2...5)
        #expect(window.missing(limit: 64) == [1...1])
        window.skip(6...UInt64.max)
        let isNew = window.insert(1)
        #expect(isNew && window.head == 5 && window.hasGap)
    }
}
