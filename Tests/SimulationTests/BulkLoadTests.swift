import ACSCluster
import ACSMembership
import ACSReplicatedData
import ACSReplication
@testable import ACSSimulation
import Testing
import Transport

@Suite("The bulk load of a first sync")
struct BulkLoadTests {
    private func world(_ store: StoreKind, seed: UInt64 = 1) -> World {
        var options = WorldOptions()
        (options.nodeCount, options.store, options.faults.smallPages) = (3, store, 1)
        let world = World(options, seed: seed)
        world.fillTwo(400)
        return world
    }

    @Test(
        "a node that is killed again and again gets all rows, also changes behind its key",
        arguments: StoreKind.allCases)
    func killed(store: StoreKind) {
        let world = world(store)
        for (round, count) in [50, 150, 300].enumerated() {
            world.start(2)
            world.awaitLoad(of: count)
            world.end(2, round == 1 ? .powerCut : .killed)
            let keys = world.nodes[0].replica.sortedRows.map(\.key.text.string)
            world.write(.update(text: "changed", completed: true), key: keys[round], on: 0)
            world.write(.delete, key: keys[10 + round], on: 1)
            world.run(seconds: 1)
        }
        world.start(2)
        #expect(world.reach(within: .seconds(5), every: .milliseconds(1)) { $0.isServing(2) })
        #expect(world.areEqual && world.isSynced(2) && !world.nodes[2].replica.isBulkLoading)
        #expect(world.nodes[2].process?.core.replication.stats.reconciledRowsReceived ?? .max < 120)
        #expect(world.violations == [])
    }

    @Test("a loading node knows how many of the rows it has, and a loaded one tells no progress")
    func progress() throws {
        let world = world(.memory)
        func progress() -> SyncProgress? {
            world.nodes[2].process?.core.replication.syncProgress(world.nodes[2].replica.summary)
        }
        world.start(2)
        world.awaitLoad(of: 100)
        let partial = try #require(progress())
        #expect((100..<400).contains(partial.rowCount) && partial.totalCount == 400)
        #expect(world.reach(within: .seconds(5)) { $0.isSynced(2) } && progress() == nil)
    }

    @Test("with the profile wan, a load outlasts pages that take 20 s", arguments: [NetworkProfile.lan, .wan])
    func slowPages(profile: NetworkProfile) {
        var options = WorldOptions()
        (options.nodeCount, options.faults.smallPages) = (3, 1)
        (options.membership, options.replication) = (.init(.wan), .init(.wan))
        options.replication.exchangeTimeout = ReplicationConfiguration(profile).exchangeTimeout
        let world = World(options, seed: 1)
        world.fillTwo(400)
        let before = world.stats.exchangeBytes
        world.start(2)
        #expect(world.reach(within: .seconds(5), every: .microseconds(20)) { $0.stats.exchangeBytes > before + 10_000 })
        world.cut([2])
        world.run(seconds: 20)
        #expect(!world.isServing(2))
        world.mend([2])
        #expect(world.reach(within: .seconds(60)) { $0.isSynced(2) && $0.areEqual })
        #expect((world.nodes[2].process?.core.replication.stats.failedReconciliations == 0) == (profile == .wan))
    }

    @Test("a node whose donors are evicted builds its indexes before it opens", arguments: StoreKind.allCases)
    func alone(store: StoreKind) {
        let world = world(store)
        world.start(2)
        world.awaitLoad(of: 100)
        for index in 0..<3 { world.kill(index) }
        world.start(2)
        #expect(world.holds(seconds: 40) { $0.nodes[2].replica.isBulkLoading && !$0.isServing(2) })
        world.evictDonors()
        #expect(world.reach(within: .seconds(5)) { $0.isServing(2) })
        #expect(!world.nodes[2].replica.isBulkLoading && world.violations == [])
    }

    @Test("after a power cut of all nodes, the loading one waits for a donor")
    func waits() {
        let world = world(.memory)
        world.start(2)
        world.awaitLoad(of: 300)
        for index in 0..<3 { world.kill(index) }
        world.start(2)
        world.run(seconds: 4)
        #expect(!world.isServing(2) && world.nodes[2].replica.isBulkLoading)
        for index in 0..<2 { world.start(index) }
        #expect(world.reach(within: .seconds(10)) { $0.isSynced(2) && $0.areEqual } && world.violations == [])
    }

    @Test("a node that has opened empty ends no load", arguments: 1...10)
    func emptyDonor(seed: UInt64) {
        let world = world(.memory, seed: seed)
        world.start(2)
        world.awaitLoad(of: 100)
        for index in 0..<3 { world.kill(index) }
        world.discardDatabase(of: 1, for: nil)
        world.start(1)
        #expect(world.reach(within: .seconds(20)) { $0.write(.create(text: "x"), key: "new", on: 1) })
        world.start(2)
        #expect(world.holds(seconds: 40) { !$0.isServing(2) })
        world.start(0)
        #expect(world.reach(within: .seconds(20)) { $0.areSynced && $0.areEqual } && world.violations == [])
    }

    @Test("a node whose disk is too full for the indexes opens, and builds them when there is room")
    func fullDisk() {
        let world = world(.sqlite)
        world.start(2)
        world.awaitLoad(of: 300)
        for index in 0..<2 { world.kill(index) }
        world.run(seconds: 1)
        world.evictDonors()
        world.nodes[2].fillDisk(true)
        #expect(world.reach(within: .seconds(40)) { $0.isServing(2) } && world.nodes[2].replica.isBulkLoading)
        world.nodes[2].fillDisk(false)
        #expect(world.reach(within: .seconds(3)) { !$0.nodes[2].replica.isBulkLoading } && world.violations == [])
    }
}

extension World {
    /// Creates todos on node 0. Their keys are not in the order of their creation.
    func fill(_ count: Int) {
        for number in 0..<count {
            write(.create(text: "x"), key: "key-\(number * 7_919 % 10_007)", on: 0)
            run(until: now + .milliseconds(1))
        }
        run(seconds: 1)
    }

    /// Nodes 0 and 1 become a cluster with todos. Node 2 is no seed.
    func fillTwo(_ count: Int) {
        removedSeeds = [2]
        found(0..<2, hasTodo: false)
        fill(count)
    }

    fileprivate func evictDonors() {
        for index in 0..<2 {
            evict(nodes[index].nodeID, on: 2)
            run(seconds: 0.02)
        }
    }

    /// Runs until node 2 has this many rows of its bulk load.
    func awaitLoad(of count: Int) {
        #expect(reach(within: .seconds(5), every: .microseconds(100)) { $0.nodes[2].replica.summary.count >= count })
        #expect(nodes[2].replica.isBulkLoading && !isServing(2))
    }
}
