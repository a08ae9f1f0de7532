import ACSCluster
import ACSReplicatedData
@testable import ACSReplication
@testable import ACSSimulation
import Testing
import Transport

@Suite("A node that returns far behind")
struct BackfillTests {
    /// Node 2 has stopped with a write of its own, and has missed 400 others.
    private func world(_ store: StoreKind) -> World {
        var options = WorldOptions()
        (options.nodeCount, options.store, options.faults.smallPages) = (3, store, 1)
        let world = World(options, seed: 1)
        world.found(0..<3)
        world.cut([2])
        world.write(.create(text: "x"), key: "own", on: 2)
        world.run(seconds: 1)
        world.kill(2)
        world.mend([2])
        world.run(seconds: 10)
        world.fill(400)
        return world
    }

    private func receivedRowCount(_ world: World) -> Int {
        world.nodes[2].process?.core.replication.stats.reconciledRowsReceived ?? .max
    }

    @Test("it fetches each row once, and hands its own over", arguments: StoreKind.allCases)
    func once(store: StoreKind) {
        let world = world(store)
        world.start(2)
        #expect(world.reach(within: .seconds(10)) { $0.areEqual && $0.areSynced })
        #expect(receivedRowCount(world) <= world.nodes[2].replica.rows.count)
        #expect(world.haveAll("own") && world.violations == [])
    }

    @Test("another peer goes on where the donor has died")
    func donorDies() throws {
        let world = world(.memory)
        world.start(2)
        try #require(
            world.reach(within: .seconds(5), every: .microseconds(100)) { $0.nodes[2].replica.rows.count > 200 })
        let donor = try #require(
            (0..<2).first {
                world.nodes[$0].nodeID == world.nodes[2].process?.core.replication.reconciliations.backfill.donor
            })
        world.kill(donor)
        #expect(
            world.reach(within: .seconds(30)) { $0.nodes[2].replica.summary == $0.nodes[1 - donor].replica.summary })
        #expect(receivedRowCount(world) < 450 && world.violations == [])
    }

    @Test("on a slow link, it compares after a minute of rows that it has")
    func fruitless() {
        var options = WorldOptions()
        (options.nodeCount, options.faults.smallPages) = (2, 1)
        options.faults.slowCommit = .milliseconds(1_200)
        let world = World(options, seed: 1)
        world.found(0..<2)
        func create(_ count: Int, _ prefix: String) {
            for number in 0..<count {
                world.write(.create(text: String(repeating: "x", count: 300)), key: "\(prefix)-\(number)", on: 0)
                world.run(seconds: 0.001)
            }
            world.run(seconds: 1)
        }
        create(1_400, "known")
        world.kill(1)
        world.run(seconds: 10)
        create(750, "later")
        world.nodes[1].disk.slowUntil = world.now + .seconds(80)
        world.start(1)
        let isFetching = { (world: World) in
            world.nodes[1].process?.core.replication.reconciliations.backfill.hasBegun == true
        }
        world.run(seconds: 50)
        #expect(isFetching(world) && world.nodes[1].replica.visible("later-0") == nil)
        #expect(world.reach(within: .seconds(20)) { !isFetching($0) })
        #expect(world.reach(within: .seconds(60)) { $0.areEqual && $0.areSynced })
        #expect(world.nodes[1].process?.core.replication.stats.reconciledRowsReceived ?? .max < 2_150)
        #expect(world.violations == [])
    }
}
