import ACSCluster
import ACSMembership
import ACSReplicatedData
import ACSReplication
@testable import ACSSimulation
import Testing
import Transport

@Suite("Only a comparison makes a node synced")
struct SyncedTests {
    /// A founded cluster with the todo `old`. The first three nodes are the seeds.
    private func cluster(_ count: Int, _ transport: TransportKind, seed: UInt64 = 1) throws -> World {
        let world = started(count, transport, seed: seed, rate: ["duplication": 0.01])
        world.write(.create(text: "x"), key: "old", on: 0)
        try #require(world.reach(within: .seconds(20)) { $0.haveAll("old") && $0.areFounded })
        return world
    }

    @Test(
        "empty nodes wait for a silent seed together, and are not synced before it answers",
        arguments: TransportKind.allCases)
    func silentSeed(transport: TransportKind) throws {
        let world = try cluster(3, transport)
        world.cut([2])
        for index in 0..<2 { world.discardDatabase(of: index, for: nil) }
        for index in 0..<2 { world.start(index) }
        #expect(!world.reach(within: .seconds(9.9)) { $0.isServing(0) || $0.isServing(1) })
        #expect(world.reach(within: .seconds(1)) { $0.isServing(0) && $0.isServing(1) })
        world.write(.create(text: "x"), key: "new", on: 0)
        #expect(!world.reach(within: .seconds(60)) { $0.isSynced(0) || $0.isSynced(1) })
        for index in 0..<2 { world.crash(index, downTime: .zero) }
        #expect(!world.reach(within: .seconds(60)) { $0.isSynced(0) || $0.isSynced(1) })
        world.mend([2])
        #expect(world.reach(within: .seconds(20)) { $0.areSynced && $0.haveAll("old") && $0.haveAll("new") })
    }

    @Test("an empty node does not take the word of one that knows fewer seeds", arguments: TransportKind.allCases)
    func fewerSeeds(transport: TransportKind) throws {
        let world = try cluster(3, transport)
        world.kill(2)
        for index in 0..<2 { world.discardDatabase(of: index, for: nil) }
        world.start(0)
        world.removedSeeds = [2]
        world.start(1)
        #expect(!world.reach(within: .seconds(9.9)) { $0.isServing(0) || $0.isServing(1) })
        #expect(!world.reach(within: .seconds(30)) { $0.isSynced(0) || $0.isSynced(1) })
    }

    @Test("a wiped node that finds all others down opens, and is never synced", arguments: TransportKind.allCases)
    func wipedAlone(transport: TransportKind) throws {
        let world = try cluster(3, transport)
        for index in 0..<3 { world.kill(index) }
        world.discardDatabase(of: 0, for: nil)
        world.start(0)
        #expect(!world.reach(within: .seconds(60)) { $0.isSynced(0) })
        #expect(world.isServing(0))
    }

    @Test(
        "after a restart of all others, a member that is down has to come back or be evicted",
        arguments: TransportKind.allCases, [false, true])
    func memberIsDown(transport: TransportKind, comesBack: Bool) throws {
        let world = try cluster(3, transport)
        world.kill(2)
        world.run(until: world.now + .seconds(20))
        #expect(world.isSynced(0) && world.isSynced(1))
        for index in 0..<2 { world.crash(index, downTime: .seconds(1)) }
        #expect(!world.reach(within: .seconds(60)) { $0.isSynced(0) || $0.isSynced(1) })
        #expect(world.isServing(0) && world.isServing(1))
        if comesBack { world.start(2) } else { world.evict(world.nodes[2].nodeID, on: 0) }
        #expect(world.reach(within: .seconds(5)) { $0.isSynced(0) && $0.isSynced(1) })
    }

    @Test("two of three nodes that were synced know their cluster after a restart, also before its founding")
    func youngCluster() {
        let world = started(3, .udp, rate: ["duplication": 0.01])
        world.cut([2])
        for index in 0..<2 { world.crash(index, downTime: .seconds(1)) }
        world.run(seconds: 15)
        #expect(!world.nodes[0].replica.cluster.isFounded && world.isServing(0) && world.stalls(of: 0) == [])
    }

    @Test("an eviction excuses a seed also in a cluster that was stopped before its founding")
    func evictedSeed() {
        let world = started(3, .udp, rate: ["duplication": 0.01])
        world.write(.create(text: "x"), key: "old", on: 0)
        world.run(until: world.now + .seconds(1))
        world.cut([2])
        for index in 0..<2 { world.crash(index, downTime: .seconds(1)) }
        #expect(!world.reach(within: .seconds(20)) { $0.isSynced(0) || $0.nodes[0].replica.cluster.isFounded })
        world.evict(world.nodes[2].nodeID, on: 0)
        #expect(world.reach(within: .seconds(5)) { $0.isSynced(0) && $0.isSynced(1) })
    }

    @Test("a cluster that restarts as a whole is synced, also with one new disk", arguments: TransportKind.allCases)
    func oneNewDisk(transport: TransportKind) throws {
        let world = try cluster(3, transport)
        world.discardDatabase(of: 2, for: nil)
        for index in 0..<3 { world.crash(index, downTime: .seconds(1)) }
        world.run(until: world.now + .seconds(1))
        #expect(world.reach(within: .seconds(3)) { $0.areSynced && $0.haveAll("old") })
    }

    @Test(
        "seeds that lose their disks together join the running node with the data",
        arguments: TransportKind.allCases, [0.1, 20])
    func allSeedsWiped(transport: TransportKind, downSeconds: Double) throws {
        for seed: UInt64 in 1...8 {
            let world = try cluster(4, transport, seed: seed)
            for index in 0..<3 { world.discardDatabase(of: index, for: nil) }
            world.run(until: world.now + .seconds(downSeconds))
            for index in 0..<3 { world.start(index) }
            #expect(world.reach(within: .seconds(30)) { $0.haveAll("old") && $0.areSynced }, "seed \(seed)")
        }
    }

    @Test(
        "empty nodes that have founded a cluster by a timeout stay unsynced after a restart", arguments: [false, true])
    func foundedApart(hasData: Bool) throws {
        let world = try cluster(3, .udp)
        world.kill(2)
        for index in 0..<2 { world.discardDatabase(of: index, for: nil) }
        for index in 0..<2 { world.start(index) }
        try #require(world.reach(within: .seconds(20)) { $0.nodes[..<2].allSatisfy(\.replica.cluster.isFounded) })
        if hasData {
            world.write(.create(text: "x"), key: "new", on: 0)
            world.start(2)
        }
        world.run(until: world.now + .seconds(2))
        for index in 0..<2 { world.crash(index, downTime: .zero) }
        #expect(!world.reach(within: .seconds(40)) { $0.isSynced(0) || $0.isSynced(1) })
    }

    @Test("the last running replica warns when it stops, also after farewells", arguments: TransportKind.allCases)
    func lastReplica(transport: TransportKind) throws {
        let world = try cluster(3, transport)
        for index in 0..<3 {
            world.leave(index)
            world.run(until: world.now + .seconds(3))
        }
        #expect(world.nodes.map(\.handOver) == [.safe, .safe, .unsure])
    }

    @Test(
        "a node that was replaced by name stops serving when it meets the cluster",
        arguments: TransportKind.allCases, [false, true])
    func lostName(transport: TransportKind, wasPaused: Bool) throws {
        var options = WorldOptions()
        (options.nodeCount, options.transport, options.faults.duplication) = (5, transport, 0.01)
        let world = World(options, seed: 1)
        for index in 0..<4 { world.start(index) }
        world.run(until: world.now + .seconds(70))
        if wasPaused { world.pause(3, for: .seconds(30)) } else { world.cut([3]) }
        world.run(until: world.now + .seconds(15))
        world.nodes[4].takeName(of: world.nodes[3])
        world.start(4)
        world.run(until: world.now + .seconds(15))
        if !wasPaused { world.mend([3]) }
        world.run(until: world.now + .seconds(6))
        #expect(!world.reach(within: .seconds(60)) { $0.isServing(3) || $0.isSynced(3) || !$0.isServing(4) })
        let former = world.nodes[3].nodeID
        #expect(!world.reach(within: .seconds(10)) { !$0.nodes[0].replica.gc.state.roster.isOut(former) })
    }
}

extension World {
    func isSynced(_ index: Int) -> Bool { nodes[index].process?.core.replication.isSynced == true }
    func haveAll(_ key: ByteString) -> Bool { present.allSatisfy { $0.replica.visible(key) != nil } }
    var areFounded: Bool { present.allSatisfy(\.replica.cluster.isFounded) }
}
