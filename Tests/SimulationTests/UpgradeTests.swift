import ACSCluster
import ACSReplicatedData
import ACSReplication
@testable import ACSSimulation
import Testing
import Transport

@Suite("Nodes of different versions")
struct UpgradeTests {
    private let present = WireVersion.supported

    /// Three synced nodes of version 4 with a round of GC each second, and the todos `kept` and `deleted`.
    private func oldCluster(_ transport: TransportKind) throws -> World {
        var options = WorldOptions()
        options.transport = transport
        options.replication.gcInterval = .seconds(1)
        // Otherwise the checkers would expect every write everywhere within 2 s.
        options.faults.duplication = 0.01
        let world = World(options, seed: 1)
        for index in 0..<3 { world.restart(index, speaking: 4...4) }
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

    @Test("each mixed cluster replicates and collects", arguments: TransportKind.allCases)
    func nodeByNode(transport: TransportKind) throws {
        let world = try oldCluster(transport)
        try write(.delete, "deleted", on: 0, in: world)
        for upgraded in 0..<3 {
            world.run(until: world.now + .seconds(15))
            world.checkVersions()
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
        "an old node that comes after a record of version 5 is the only unsynced one, and loses no write",
        arguments: TransportKind.allCases)
    func lateOldNode(transport: TransportKind) throws {
        var options = WorldOptions()
        (options.transport, options.nodeCount, options.faults.duplication) = (transport, 4, 0.01)
        let world = World(options, seed: 1)
        world.removedSeeds = [3]
        world.found(0..<3)
        world.writeSet(on: 0)
        world.restart(3, speaking: 4...4)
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

    @Test("a new node that has taken a record alone is not synced beside an old cluster")
    func loneRecord() throws {
        var options = WorldOptions()
        options.faults.duplication = 0.01
        let world = World(options, seed: 1)
        for index in 0..<2 { world.nodes[index].versions = 4...4 }
        world.removedSeeds = [2]
        world.found(0..<2)
        world.cut([2])
        world.removedSeeds = [0, 1]
        world.start(2)
        world.writeSet(on: 2)
        world.removedSeeds = []
        world.crash(2, downTime: .zero)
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

extension World {
    /// Writes `things/one` in the form of version 5.
    func writeSet(on index: Int) {
        require("version 5") { $0.nodes[index].process?.core.replication.isCommon(5) == true && $0.isServing(index) }
        write(.create(text: "x"), key: "things/one", on: index)
        run(seconds: 1)
        var edit = ClientWrite(
            key: "things/one", kind: .update(text: "a", completed: nil), isConditional: false, askedAt: now)
        edit.tally = Tally(amount: 0, tag: ("a", true))
        commit(.write(edit), on: index)
        require("a record of version 5") { $0.nodes[index].replica.recordVersion == 5 }
    }
}
