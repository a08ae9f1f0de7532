import ACSCluster
import ACSReplicatedData
import ACSReplication
@testable import ACSSimulation
import Testing
import Transport

/// A restamping and `restore --new-cluster` make a branch of a cluster's identity.
@Suite("Branches of one history stay apart", .timeLimit(.minutes(5)))
struct BranchTests {
    @Test(
        "An old file deletes nothing in a branch of its cluster, whether the two are founded or not",
        arguments: TransportKind.allCases, [(false, false), (false, true), (true, false), (true, true)])
    func oldFile(transport: TransportKind, isFounded: (old: Bool, branch: Bool)) throws {
        var options = WorldOptions()
        (options.nodeCount, options.transport, options.clusterNames) = (3, transport, ["one"])
        let world = World(options, seed: 1)
        let root = ClusterIdentity(madeAt: 1, key0: 3, key1: 4).named("one")
        let wall = WallReading(milliseconds: NodeClock.epochMilliseconds - 1_000)
        var old = MemoryReplica(nodeID: NodeID(7), cluster: isFounded.old ? root.founded : root)
        let created = old.create("restored", text: "x", at: wall)
        let todo = try #require(created)
        _ = old.delete("restored", at: wall)
        for index in 0..<2 {
            let branch = root.branched(1).at(isFounded.branch ? .founded : .begun)
            var replica = MemoryReplica(nodeID: NodeID(UInt64(index + 1)), cluster: branch)
            _ = replica.merge([todo], from: Watermark(), at: wall)
            world.discardDatabase(of: index, for: MemoryDatabase(replica))
        }
        world.discardDatabase(of: 2, for: MemoryDatabase(old))
        for index in 0..<3 { world.start(index) }
        world.run(until: world.now + .seconds(60))
        #expect(world.nodes.map { $0.replica.visible("restored") != nil } == [true, true, false])
        #expect(world.nodes[0].replica.cluster.isForeign(to: world.nodes[2].replica.cluster))
        #expect(world.write(.create(text: "x"), key: "new", on: 0))
        world.run(until: world.now + .seconds(5))
        #expect(world.nodes.map { $0.replica.visible("new") != nil } == [true, true, false])
        #expect(world.nodes[0].process?.core.replication.peers.count == 1)
    }
}
