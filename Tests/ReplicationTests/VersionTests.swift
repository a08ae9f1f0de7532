@testable import ACSReplicatedData
@testable import ACSReplication
import ACSTestSupport
import Testing
import Transport

@Suite("Versions of the replication channel")
struct VersionTests {
    private func peer(_ node: UInt64, _ compatibility: ReplicationPeer.Compatibility = .compatible) -> ReplicationPeer {
        ReplicationPeer(nodeID: NodeID(node), address: address(node), compatibility: compatibility)
    }

    @Test("every message begins with the version")
    func firstByte() {
        var engine = TestedEngine(nodeID: NodeID(1))
        var effects = engine.setPeers([peer(2)], at: .zero)
        effects += engine.open(isSynced: true, at: .zero)
        effects += engine.committed([row("k")], at: .zero)
        let sent = effects.compactMap { effect -> [UInt8]? in
            switch effect {
            case .broadcast(let message, _): message
            case .heartbeat(let heartbeat): ReplicationMessage.encode(heartbeat)
            default: nil
            }
        }
        #expect(sent.map { $0.prefix(2) } == [[2, 2], [2, 2], [1, 1]])
        let stream = StreamID(origin: NodeID(1), start: 1)
        #expect(ReplicationMessage.encode(.init(stream: stream, ranges: [1...1])).prefix(2) == [1, 3])
        let walk: [ReconciliationMessage] = [
            .open(
                .init(
                    node: NodeID(1), cluster: .tested, summary: .empty,
                    topSums: [])),
            .sums([]), .digests([]), .rows([]), .wants([]), .finish, .done(isSynced: true), .refusal(.busy),
            .push(.init(reachedEveryone: true, sender: NodeID(1), changes: [])),
        ]
        #expect(walk.map { Array($0.encoded().prefix(2)) } == (1...9).map { [$0 == 1 ? 2 : 1, $0] })
        #expect(ReconciliationMessage.rowMessages([EncodedRow(row("k"))]).map { Array($0.prefix(2)) } == [[1, 4]])
    }

    @Test(
        "of an exchange in an unknown version only the opening and a refusal are read, and no more of them than needed")
    func otherVersions() throws {
        for kind: UInt8 in 2...9 where kind != 8 {
            #expect(throws: ReconciliationMessage.Failure.unknownVersion(7)) {
                try ReconciliationMessage.decode([7, kind, 1, 2, 3])
            }
        }
        #expect(try ReconciliationMessage.decode([7, 8, 2]) == .refusal(.otherVersion))
        #expect(try ReconciliationMessage.decode([7, 1, 7, 9, 1, 2, 3]) == .foreignOpen(7...9))
        for bytes: [UInt8] in [[7, 1], [7, 1, 9, 7], [7, 1, 8, 9], [1], []] {
            #expect(throws: ReconciliationMessage.Failure.malformed) { try ReconciliationMessage.decode(bytes) }
        }
    }

    @Test("a message of an unknown version is counted, reported once per version, and changes nothing else")
    func unknownVersion() {
        var engine = TestedEngine(nodeID: NodeID(1))
        _ = engine.setPeers([peer(2)], at: .zero)
        var events: [ReplicationEngine.Effect] = []
        for version: UInt8 in [6, 6, 0, 6, 0] {
            var message = changes(from: 2, sequence: 1, rows: [row("k")])
            message[0] = version
            events += engine.receive([Arrival(message: message, sender: address(2), delivery: .unicast)], at: .zero)
            let push = ReconciliationMessage.Push(reachedEveryone: true, sender: NodeID(2), changes: message)
            events += engine.receive(push, at: .zero)
        }
        #expect(
            events == [
                .emit(.unknownVersion(6, from: address(2))), .emit(.unknownVersion(0, from: address(2))),
            ])
        #expect(engine.stats.unknownVersions == 10 && engine.stats.malformedMessages == 10)
        #expect(engine.stats.receivedMessages == 0 && engine.streams.followed.count == 0)
    }

    @Test("changes with a row of an unknown kind are refused as a whole, counted, and leave a hole")
    func unknownRecord() {
        var engine = TestedEngine(nodeID: NodeID(1))
        _ = engine.setPeers([peer(2)], at: .zero)
        _ = engine.open(isSynced: true, at: .zero)
        let message = changes(from: 2, sequence: 1, rows: [row("a")]) + [9, 1, 2, 3]
        #expect(engine.receive([Arrival(message: message, sender: address(2), delivery: .unicast)], at: .zero) == [])
        #expect(engine.stats.unknownRecords == 1 && engine.stats.receivedRows == 0)
        let next = changes(from: 2, sequence: 2, rows: [row("b")])
        _ = engine.receive([Arrival(message: next, sender: address(2), delivery: .unicast)], at: .zero)
        #expect(engine.openGapCount == 1)
    }

    @Test("a release before 0.8.0 opens no reconciliation, even with this wire version")
    func outdatedOpen() throws {
        var open = ReconciliationMessage.Open(node: NodeID(2), cluster: .tested, summary: .empty, topSums: [])
        open.terms.isOutdated = true
        var donor = ReconciliationDonor(node: NodeID(1), isSynced: true)
        let turn = try donor.received(.decode(ReconciliationMessage.open(open).encoded()))
        #expect(turn.messages == [ReconciliationMessage.refusal(.otherVersion).encoded()])
    }

    @Test("a member before 0.8.0 is named, and keeps this node from being synced", arguments: [false, true])
    func outdated(isProved: Bool) {
        var engine = TestedEngine(nodeID: NodeID(1))
        engine.knows([2])
        _ = engine.setPeers([peer(2, .outdated)], at: .zero) + engine.open(isSynced: isProved, at: .zero)
        #expect(engine.peers == [] && !engine.isSynced && engine.awaited == [.replica("node-2")])
        #expect(engine.engine.absence(of: "node-2").remedy(for: "it").hasPrefix("upgrade it to 0.8.0, and then"))
    }

    @Test("a peer of another version is left out, and reported once while it is there")
    func leftOut() {
        var engine = TestedEngine(nodeID: NodeID(1))
        let stranger = peer(3, .later)
        func told(_ effects: [ReplicationEngine.Effect]) -> Int {
            effects.count { $0 == .emit(.versionLeftOut(stranger)) }
        }
        #expect(told(engine.setPeers([peer(2), stranger], at: .zero)) == 1)
        #expect(engine.peers == [peer(2)])
        #expect(told(engine.setPeers([peer(2), stranger, peer(4)], at: .zero)) == 0)
        #expect(engine.peers.map(\.nodeID) == [NodeID(2), NodeID(4)])
        _ = engine.setPeers([peer(2)], at: .zero)
        #expect(told(engine.setPeers([peer(2), stranger], at: .zero)) == 1)
        let upgraded = peer(3)
        #expect(told(engine.setPeers([peer(2), upgraded], at: .zero)) == 0)
        #expect(engine.peers == [peer(2), upgraded])
    }
}
