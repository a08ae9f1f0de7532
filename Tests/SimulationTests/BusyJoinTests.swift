import ACSCluster
import ACSReplicatedData
import ACSReplication
import Testing
import Transport

@testable import ACSSimulation

@Suite("Empty nodes that join while others write")
struct BusyJoinTests {
    /// Two nodes write, and the others start after half of the writes.
    private func joined(
        count: Int, _ transport: TransportKind, seed: UInt64, writeCount: Int, every pause: Duration,
        observe: (World) -> Void = { _ in }
    ) -> World {
        var options = WorldOptions()
        (options.nodeCount, options.transport) = (count, transport)
        let world = World(options, seed: seed)
        world.removedSeeds = [2]
        for index in 0..<2 { world.start(index) }
        #expect(world.reach(within: .seconds(40)) { $0.nodes[1].process?.core.replication.isSynced == true })
        for number in 0..<writeCount {
            if number == writeCount / 2 { for index in 2..<count { world.start(index) } }
            world.write(.create(text: "x"), key: "key-\(number)", on: number % 2)
            world.run(until: world.now + pause)
            observe(world)
        }
        return world
    }

    @Test(
        "A joiner is filled in key order, although changes come before its walk",
        arguments: [TransportKind.udp, .zmq], 1...3 as ClosedRange<UInt64>)
    func keyOrder(transport: TransportKind, seed: UInt64) throws {
        var roundTrips: Int?
        let world = joined(count: 3, transport, seed: seed, writeCount: 4_000, every: .microseconds(500)) { world in
            guard roundTrips == nil, let joiner = world.nodes[2].process?.core.replication, joiner.isSynced else {
                return
            }
            roundTrips = joiner.stats.reconciliationRoundTrips
        }
        // A comparison of 2,000 buckets takes more than eight round trips.
        #expect(try #require(roundTrips) <= 3 && world.isSynced(2))
        #expect(world.reach(within: .milliseconds(200)) { $0.areEqual } && world.violations.isEmpty)
    }

    @Test(
        "All of many joiners get every write, although they relay none at first", arguments: [TransportKind.udp, .zmq])
    func crowd(transport: TransportKind) {
        let world = joined(count: 40, transport, seed: 1, writeCount: 200, every: .milliseconds(30))
        #expect(world.reach(within: .seconds(2)) { $0.areEqual && $0.areReady } && world.violations.isEmpty)
    }
}
