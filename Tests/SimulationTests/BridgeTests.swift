import ACSCluster
import ACSReplicatedData
import ACSReplication
@testable import ACSSimulation
import Testing
import Transport

/// Two nodes cannot reach each other, but both reach others.
@Suite("Bridges in virtual time")
struct BridgeTests {
    /// The paths that are cut.
    enum Cut: CaseIterable, Sendable {
        case both, oneWay, otherWay
        case several

        var pairs: [(Int, Int)] {
            switch self {
            case .both: [(0, 1), (1, 0)]
            case .oneWay: [(0, 1)]
            case .otherWay: [(1, 0)]
            case .several: [(0, 1), (1, 0), (0, 2), (2, 0), (1, 3), (3, 1), (2, 4), (4, 2)]
            }
        }
    }

    @Test(
        "A write is everywhere within 12 s, even if its writer cannot reach all nodes",
        arguments: TransportKind.allCases, Cut.allCases)
    func soon(transport: TransportKind, cut: Cut) {
        for seed: UInt64 in 1...5 {
            let world = started(cut == .several ? 5 : 3, transport, seed: seed)
            for (from, to) in cut.pairs { world.network.cut(from, to) }
            // Ends before 25 s, after which a node may be declared failed.
            for step in 0..<90 {
                world.write(.create(text: "x"), key: "\(seed) \(step)", on: step % world.nodes.count)
                world.run(until: world.now + .milliseconds(210))
            }
            world.run(until: world.now + .seconds(12))
            #expect(world.areEqual)
            #expect(world.violations == [], "seed \(seed)")
        }
    }

    @Test("A write now and then spreads as fast as many writes", arguments: TransportKind.allCases)
    func seldom(transport: TransportKind) {
        for seed: UInt64 in 1...5 {
            let world = started(3, transport, seed: seed)
            for (from, to) in Cut.both.pairs { world.network.cut(from, to) }
            for step in 0..<8 {
                world.write(.create(text: "x"), key: "\(seed) \(step)", on: step % 2)
                world.run(until: world.now + .milliseconds(2_700))
            }
            world.run(until: world.now + .seconds(12))
            #expect(world.violations == [], "seed \(seed)")
        }
    }

    /// How often clients write while the bridge lasts.
    enum Load: CaseIterable, Sendable { case none, seldom, often }

    @Test(
        "In a lasting bridge both ends get the data, and say that they are not synced",
        arguments: TransportKind.allCases, Load.allCases)
    func truthful(transport: TransportKind, load: Load) {
        let world = started(5, transport)
        for (from, to) in Cut.both.pairs { world.network.cut(from, to) }
        for step in 0..<600 {
            let isDue = load == .often || (load == .seldom && step % 30 == 0)
            if isDue { world.write(.create(text: "x"), key: "key \(step)", on: step % 5) }
            world.run(until: world.now + .milliseconds(100))
        }
        #expect(world.nodes.map { $0.process?.core.replication.isSynced } == [false, false, true, true, true])
        #expect(world.nodes[0].process?.core.replication.obstacles == [.noAnswer: 1])
        world.run(until: world.now + .seconds(12))
        #expect(world.areEqual && world.violations == [])
    }

    @Test(
        "Nodes that a member's changes do not reach say that they lack something, or declare it failed",
        arguments: TransportKind.allCases)
    func notInABridge(transport: TransportKind) {
        let world = started(4, transport)
        for other in 1...3 { world.network.cut(0, other) }
        let isShown = world.reach(within: .seconds(40), every: .milliseconds(500)) { world in
            (1...3).allSatisfy { index in
                guard let core = world.nodes[index].process?.core.replication else { return false }
                // The member has failed, or the node says that it is not synced.
                return core.peers.count == 2 || !core.isSynced
            }
        }
        #expect(isShown)
    }

    @Test("Under 20 writes a second the walks of a bridge move only a small part of the data", arguments: [3, 5])
    func cost(nodeCount: Int) {
        let world = started(nodeCount, .udp)
        for step in 0..<3_000 {
            world.write(
                .create(text: "a text of some length, as people write"), key: "row \(step)", on: step % nodeCount)
            if step % 10 == 0 { world.run(until: world.now + .milliseconds(20)) }
        }
        #expect(world.reach(within: .seconds(10)) { $0.areEqual })
        for (from, to) in Cut.both.pairs { world.network.cut(from, to) }
        let before = world.walks
        for step in 0..<1_200 {
            world.write(.create(text: "x"), key: "key \(step)", on: step % nodeCount)
            world.run(until: world.now + .milliseconds(50))
        }
        let after = world.walks
        let (count, bytes) = (after.count - before.count, after.bytes - before.bytes)
        // Each end asks each node that reaches the other every few seconds, and now and then tries the other itself.
        // There are 3,000 to 4,200 rows of 100 bytes, and each walk moves only those that differ.
        #expect(count <= 300, "\(count) walks")
        #expect(bytes <= 3_000_000, "\(bytes) bytes")
    }
}

extension World {
    /// Walks that the nodes have led, and the bytes that they have sent in exchanges.
    fileprivate var walks: (count: Int, bytes: Int) {
        nodes.reduce(into: (0, 0)) { sum, node in
            sum.0 += node.process?.core.replication.stats.startedReconciliations ?? 0
            sum.1 += node.process?.core.traffic.sentBytes ?? 0
        }
    }
}
