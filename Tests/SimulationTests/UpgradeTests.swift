import ACSCluster
import ACSReplication
@testable import ACSSimulation
import Testing
import Transport

@Suite("Nodes of different versions")
struct UpgradeTests {
    private let present = ReplicationMessage.versions

    /// Three synced nodes of version 1 with a round of GC each second, and the todos `kept` and `deleted`.
    private func oldCluster(_ transport: TransportKind) throws -> World {
        var options = WorldOptions()
        options.transport = transport
        options.replication.gcInterval = .seconds(1)
        // Otherwise the checkers would expect every write everywhere within 2 s.
        options.faults.duplication = 0.01
        let world = World(options, seed: 1)
        for index in 0..<3 { world.restart(index, speaking: 1...1) }
        try #require(world.reach(within: .seconds(40)) { $0.isWhole && $0.areSynced })
        for key in ["kept", "deleted"] { try write(.create(text: "x"), key, on: 0, in: world) }
        try settle(world)
        return world
    }

    private func write(_ kind: WriteKind, _ key: String, on index: Int, in world: World) throws {
        try #require(world.reach(within: .seconds(40)) { $0.isServing(index) })
        try #require(world.write(kind, key: key, on: index))
        world.run(until: world.now + .milliseconds(100))
    }

    private func settle(_ world: World, sourceLocation: SourceLocation = #_sourceLocation) throws {
        let isSettled = world.reach(within: .seconds(60)) { $0.isWhole && $0.areSynced && $0.areEqual }
        try #require(isSettled, sourceLocation: sourceLocation)
    }

    private func keys(_ index: Int, in world: World) -> [String] {
        world.nodes[index].replica.sortedRows.map(\.key.text.string)
    }

    @Test(
        "each mixed cluster replicates, and collection begins with the last upgrade", arguments: TransportKind.allCases)
    func nodeByNode(transport: TransportKind) throws {
        let world = try oldCluster(transport)
        try write(.delete, "deleted", on: 0, in: world)
        for upgraded in 0..<3 {
            world.run(until: world.now + .seconds(15))
            #expect(world.stats.rounds == 0)
            world.checkVersions()
            let holdups = world.nodes[0].process?.core.replication.holdups(at: world.now) ?? []
            if upgraded > 0 { #expect(holdups.map(\.replica.name).contains("node-2")) }
            world.restart(upgraded, speaking: present)
            for index in 0..<3 { try write(.create(text: "x"), "\(upgraded)-\(index)", on: index, in: world) }
            try settle(world)
        }
        #expect(world.reach(within: .seconds(60)) { $0.areEqual && !keys(0, in: $0).contains("deleted") })
        #expect(keys(2, in: world).count == 10)
        world.checkData()
        #expect(world.violations == [])
        #expect(world.nodes.allSatisfy { $0.process?.core.replication.stats.unknownVersions == 0 })
    }

    @Test(
        "an evicted node of version 1 brings no todo back, and holds collection up until its upgrade",
        arguments: TransportKind.allCases)
    func oldNodeReturns(transport: TransportKind) throws {
        let world = try oldCluster(transport)
        world.kill(2)
        for index in 0..<2 { world.restart(index, speaking: present) }
        try write(.delete, "deleted", on: 0, in: world)
        world.run(until: world.now + .seconds(15))
        world.evict(world.nodes[2].nodeID, on: 0)
        world.run(until: world.now + .seconds(2))
        // The cluster was never founded, so its nodes wait for the dead seed until their next start.
        for index in 0..<2 { world.restart(index, speaking: present) }
        try #require(
            world.reach(within: .seconds(60)) { world in (0..<2).allSatisfy { keys($0, in: world) == ["kept"] } })

        world.start(2)
        try write(.create(text: "x"), "late", on: 2, in: world)
        try #require(world.reach(within: .seconds(60)) { $0.isWhole && keys(0, in: $0).contains("late") })
        let rounds = world.stats.rounds
        try write(.delete, "kept", on: 0, in: world)
        world.run(until: world.now + .seconds(30))
        #expect(world.stats.rounds == rounds)
        #expect(world.nodes[0].process?.core.replication.holdups(at: world.now).map(\.replica.name) == ["node-2"])
        #expect(keys(0, in: world) == ["kept", "late"])

        world.restart(2, speaking: present)
        #expect(world.reach(within: .seconds(60)) { $0.areEqual && $0.areSynced && keys(2, in: $0) == ["late"] })
        world.checkData()
        #expect(world.violations == [])
    }

    @Test(
        "an old node that comes after the first record is the only unsynced one, and loses no write",
        arguments: TransportKind.allCases)
    func lateOldNode(transport: TransportKind) throws {
        var options = WorldOptions()
        (options.transport, options.nodeCount, options.faults.duplication) = (transport, 4, 0.01)
        let world = World(options, seed: 1)
        world.found(0..<3)
        try write(.create(text: "x"), "things/one", on: 0, in: world)
        world.restart(3, speaking: 1...2)
        try write(.create(text: "x"), "of the old node", on: 3, in: world)
        for restarts in [0..<0, 1..<2, 0..<3] {
            for index in restarts { world.crash(index, downTime: .seconds(1)) }
            world.run(seconds: 20)
            #expect(world.nodes.map { $0.process?.core.replication.isSynced } == [true, true, true, false])
        }
        world.restart(3, speaking: present)
        try settle(world)
        world.checkData()
        #expect(world.violations == [] && keys(0, in: world).count == 3)
    }

    @Test(
        "records keep the form of version 3 until the last upgrade, and increments add up after it",
        arguments: TransportKind.allCases)
    func fromVersionThree(transport: TransportKind) throws {
        var options = WorldOptions()
        (options.transport, options.faults.duplication) = (transport, 0.01)
        let world = World(options, seed: 1)
        for node in world.nodes { node.versions = 1...3 }
        world.found(0..<3)
        try write(.create(text: "x"), "things/one", on: 0, in: world)
        for upgraded in 0..<3 {
            try settle(world)
            for index in 0..<3 {
                try write(.create(text: "x"), "things/\(upgraded)-\(index)", on: index, in: world)
                try write(.update(text: "\(upgraded)-\(index)", completed: nil), "things/one", on: index, in: world)
            }
            world.kill(upgraded)
            try write(.update(text: nil, completed: upgraded != 1), "things/one", on: (upgraded + 1) % 3, in: world)
            #expect(world.nodes.map(\.replica.recordVersion) == [3, 3, 3])
            world.restart(upgraded, speaking: present)
        }
        try settle(world)
        world.run(seconds: 3)
        for index in 0..<3 {
            try #require(world.write(.update(text: "new \(index)", completed: nil), key: "things/one", on: index))
        }
        world.run(seconds: 3)
        try settle(world)
        #expect(world.nodes.map(\.replica.recordVersion) == [4, 4, 4])
        #expect(world.counts(increments: 3, of: "things/one"))
        #expect(world.nodes[0].replica.visible("things/one")?.completed?.value == true)
        let records = keys(0, in: world).filter { $0.hasPrefix("things/") }
        world.checkData()
        #expect(records.count == 10 && world.violations == [])
    }

    @Test("a new node that has taken a record alone is not synced beside an old cluster")
    func loneRecord() throws {
        var options = WorldOptions()
        options.faults.duplication = 0.01
        let world = World(options, seed: 1)
        for index in 0..<2 { world.nodes[index].versions = 1...2 }
        world.removedSeeds = [2]
        world.found(0..<2)
        world.cut([2])
        world.start(2)
        try write(.create(text: "x"), "things/one", on: 2, in: world)
        world.mend([2])
        #expect(!world.reach(within: .seconds(60)) { $0.isSynced(2) })
        world.upgradeAll()
        try settle(world)
        #expect(keys(0, in: world) == ["todo", "things/one"])
    }

    @Test(
        "where two releases share no version, no node that lacks writes says that it is synced",
        arguments: TransportKind.allCases)
    func noCommonVersion(transport: TransportKind) throws {
        let world = try oldCluster(transport)
        let latest = present.upperBound...present.upperBound
        for upgraded in 0..<2 {
            world.restart(upgraded, speaking: latest)
            for index in 0..<3 { try write(.create(text: "x"), "\(upgraded)-\(index)", on: index, in: world) }
            try #require(world.reach(within: .seconds(40)) { $0.isWhole })
            // Changes have one layout in both versions, so some arrive before their sender knows of the upgrade.
            #expect(!keys(2, in: world).contains("\(upgraded)-0"))
            let isClaimed = world.reach(within: .seconds(60)) { world in
                world.nodes.contains { $0.process?.core.replication.isSynced == true }
            }
            #expect(!isClaimed)
        }
        world.restart(2, speaking: latest)
        try settle(world)
        #expect(keys(2, in: world).count == 8)
        world.checkData()
        #expect(world.violations == [])
    }
}
