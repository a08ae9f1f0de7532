import ACSCluster
import ACSMembership
import ACSReplicatedData
@testable import ACSSimulation
import Testing
import Transport

/// Clusters that can reach each other.
@Suite("Clusters stay apart, or become one", .timeLimit(.minutes(5)))
struct ApartTests {
    private func world(
        _ count: Int, _ transport: TransportKind, seed: UInt64, names: [String] = ["north", "south"],
        tellsClusters: Bool = true, store: StoreKind = .memory
    ) -> World {
        var options = WorldOptions()
        (options.nodeCount, options.transport, options.store) = (count, transport, store)
        (options.clusterNames, options.tellsClusters) = (names, tellsClusters)
        return World(options, seed: seed)
    }

    /// Starts clusters that share their seeds, and writes to all nodes.
    private func meet(_ world: World) {
        for index in world.nodes.indices { world.perform(in: .milliseconds(30 * index)) { $0.start(index) } }
        for second in 1...40 {
            world.run(until: .zero + .seconds(second))
            let index = second % world.nodes.count
            world.write(.create(text: "x"), key: "\(second)", on: index)
            world.checkApart()
        }
    }

    @Test(
        "Clusters with different names never mix, even if their nodes have the same seeds",
        arguments: TransportKind.allCases)
    func names(transport: TransportKind) {
        for seed: UInt64 in 1...6 {
            let world = world(6, transport, seed: seed)
            meet(world)
            #expect(world.violations.isEmpty, "seed \(seed)")
            for node in world.nodes {
                #expect(node.process?.core.membership.count(of: .alive) == 3, "seed \(seed), \(node.name)")
                #expect(node.process?.core.isReady == true, "seed \(seed), \(node.name)")
            }
        }
    }

    @Test("The checker notices clusters that merge")
    func unnamed() {
        let world = world(6, .udp, seed: 1, tellsClusters: false)
        meet(world)
        #expect(world.violations.contains { $0.checker == .merged })
    }

    @Test(
        "A cluster is founded once it is whole, and all its databases then hash with one key",
        arguments: StoreKind.allCases)
    func founding(store: StoreKind) {
        for seed: UInt64 in 1...5 {
            let world = world(4, .udp, seed: seed, names: ["one"], store: store)
            for index in 0..<4 { world.start(index) }
            #expect(
                world.reach(within: .seconds(15)) { world in
                    world.nodes.allSatisfy { $0.replica.cluster.isFounded }
                }, "seed \(seed)")
            world.write(.create(text: "x"), key: "k", on: 2)
            #expect(world.reach(within: .seconds(5)) { $0.areEqual && $0.nodes[0].replica.summary.count == 1 })
            #expect(Set(world.nodes.map(\.replica.cluster)).count == 1, "seed \(seed)")
        }
    }

    @Test(
        "A node that is left of an old cluster stays apart from the new cluster of that name",
        arguments: StoreKind.allCases, [false, true])
    func survivor(store: StoreKind, meetsFounding: Bool) {
        for seed: UInt64 in 1...5 {
            let world = world(3, .udp, seed: seed, names: ["one"], store: store)
            for index in 0..<3 { world.start(index) }
            #expect(world.reach(within: .seconds(15)) { $0.areReady && $0.nodes[2].replica.cluster.isFounded })
            world.write(.create(text: "x"), key: "old", on: 2)
            world.run(until: world.now + .seconds(2))
            for index in 0..<3 { world.kill(index) }
            for index in 0..<2 { world.discardDatabase(of: index, for: nil) }
            for index in 0..<2 { world.start(index) }
            #expect(world.reach(within: .seconds(20)) { world in (0..<2).allSatisfy { world.isServing($0) } })
            world.write(.create(text: "x"), key: "new", on: 0)
            if !meetsFounding {
                #expect(world.reach(within: .seconds(1)) { $0.nodes[..<2].allSatisfy(\.replica.cluster.isFounded) })
            }
            world.start(2)
            // The new nodes serve a moment before their founding is durable. A node that joins them in this moment is
            // refused every walk, and opens when its first sync has stood still for 30 s.
            world.run(until: world.now + .seconds(meetsFounding ? 35 : 30))
            #expect(world.nodes.map { $0.replica.visible("old") != nil } == [false, false, true], "seed \(seed)")
            #expect(world.nodes.map { $0.replica.visible("new") != nil } == [true, true, false], "seed \(seed)")
            #expect(world.isServing(2), "seed \(seed)")
        }
    }
}
