import ACSCluster
import ACSMembership
import ACSReplicatedData
import ACSReplication
import Testing
import Transport

@testable import ACSSimulation

@Suite("Many nodes that start at once")
struct CrowdTests {
    private static let count = 50

    /// Starts the nodes, and waits until all are synced. A connection costs what it costs on one real machine.
    private func synced(_ transport: TransportKind, hasOverlay: Bool = true, within limit: Duration) -> World {
        var options = WorldOptions()
        (options.nodeCount, options.transport, options.hasOverlay) = (Self.count, transport, hasOverlay)
        options.setUpCost = .microseconds(500)
        let world = World(options, seed: 1)
        for index in 0..<Self.count { world.perform(in: .milliseconds(index)) { $0.start(index) } }
        let areSynced = world.reach(within: limit, every: .milliseconds(100)) { world in
            world.nodes.allSatisfy { $0.process?.core.replication.isSynced == true } && world.isWhole
        }
        #expect(areSynced && world.violations.isEmpty && world.stats.failures == 0)
        return world
    }

    @Test("All are synced soon, although each hears only some others, and the cluster is founded after the joins")
    func founding() {
        let world = synced(.udp, within: .seconds(5))
        #expect(!world.nodes.contains { $0.replica.cluster.isFounded })
        #expect(world.reach(within: .seconds(6)) { $0.nodes.allSatisfy(\.replica.cluster.isFounded) })
    }

    @Test("A node that crashes while the others still join is failed on the older nodes within 12 s", arguments: 1...3)
    func crashInRush(seed: Int) {
        var options = WorldOptions()
        options.nodeCount = Self.count
        let world = World(options, seed: UInt64(seed))
        // One node starts in every 200 ms, so the rush lasts until the tenth second.
        for index in 0..<Self.count { world.perform(in: .milliseconds(200 * index)) { $0.start(index) } }
        world.run(until: world.now + .seconds(7))
        #expect(world.nodes[0].process?.core.membership.isInRush == true)
        world.kill(20)
        let isNoticed = world.reach(within: .seconds(12), every: .milliseconds(100)) { world in
            world.nodes.prefix(20).allSatisfy { $0.process?.core.membership.confirmedCount(of: .failed) == 1 }
        }
        #expect(isNoticed)
    }

    @Test("With the overlay, ZeroMQ sets up fewer connections than a full mesh, and a write reaches all")
    func overlay() {
        let (shared, full) = (synced(.zmq, within: .seconds(8)), synced(.zmq, hasOverlay: false, within: .seconds(30)))
        #expect(shared.stats.connections * 3 < full.stats.connections * 2)
        shared.write(.create(text: "x"), key: "key", on: 33)
        #expect(shared.reach(within: .milliseconds(200)) { $0.areEqual && $0.nodes[0].replica.rows.count == 1 })
    }
}
