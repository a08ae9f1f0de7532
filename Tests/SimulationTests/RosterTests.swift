import ACSCluster
import ACSReplicatedData
import ACSReplication
@testable import ACSSimulation
import Testing
import Transport

@Suite("The roster, and rounds of collection")
struct RosterTests {
    typealias Kind = GCScene.Kind

    @Test(
        "fingerprints differ for less than a round of heartbeats, and no member is a guest",
        arguments: TransportKind.allCases, [3, 20])
    func equalSoon(transport: TransportKind, count: Int) {
        let world = started(count, transport)
        for kind in [WriteKind.create(text: "x"), .delete] { world.write(kind, key: "a", on: 0) }
        #expect(world.reach(within: .seconds(30)) { $0.stats.rounds == 1 })
        #expect(world.reach(within: .seconds(1)) { $0.areEqual })
        #expect(world.stats.entries == 0 && world.nodes[0].replica.summary == .empty)
    }

    @Test("the retention evicts on the side of the majority only", arguments: GCScene.kinds)
    func retention(kind: Kind) throws {
        let scene = try GCScene(kind, retention: .seconds(20))
        scene.world.graveyard.expectsGuests = true
        scene.world.cut([2])
        scene.run(seconds: 20)
        #expect(scene.roster(0).count == 3)
        try scene.deleteAndCollect(on: [0, 1])
        #expect(scene.roster(0) == ["node-0", "node-1"] && scene.roster(2).count == 3)
        scene.world.mend([2])
        scene.ends(with: ["kept"], rescued: 1)
    }

    @Test("a minority evicts no members that have said farewell, and says what waits", arguments: GCScene.kinds)
    func farewells(kind: Kind) throws {
        let scene = try GCScene(kind, retention: .seconds(5))
        let world = scene.world
        for node in world.nodes { node.files?.declaration.next = .whole }
        try scene.until { $0.areFounded }
        world.write(.create(text: "x"), keys: ["things/lease"], on: 0, timeToLive: .milliseconds(10_000))
        try scene.until { $0.haveAll("things/lease") }
        for index in 1...2 { world.leave(index) }
        scene.run(seconds: 2)
        world.cut([0])
        for index in 1...2 { world.start(index) }
        try scene.until { $0.isServing(1) }
        world.write(.update(text: "y", completed: nil), keys: ["things/lease"], on: 1, timeToLive: .never)
        scene.run(seconds: 30)
        #expect(scene.roster(0).count == 3 && world.stalls(of: 0) == [.majority, .sweep] && world.stalls(of: 1) == [])
        world.mend([0])
        scene.ends(with: ["deleted", "kept", "things/lease"])
        #expect(world.stalls(of: 0) == [])
    }

    @Test(
        "two parts that have evicted each other keep the deletes and the creates of both",
        arguments: GCScene.kinds)
    func mutualEviction(kind: Kind) throws {
        let scene = try GCScene(kind)
        scene.world.cut([2])
        for (index, other) in [(2, 0), (0, 2), (1, 2)] { scene.evict(index, on: other) }
        scene.run(seconds: 10)
        for index in [0, 2] { try scene.write(.create(text: "x"), "of \(index)", on: index) }
        try scene.deleteAndCollect(on: [0, 1])
        try scene.deleteAndCollect("kept", on: [2])
        scene.world.mend([2])
        scene.ends(with: ["of 0", "of 2"], rescued: 3)
    }

    @Test(
        "a node that leaves for good is not waited for; one that no peer confirms stays",
        arguments: GCScene.kinds)
    func leave(kind: Kind) throws {
        let scene = try GCScene(kind)
        scene.world.cut([2])
        try scene.write(.create(text: "x"), "last", on: 2)
        scene.world.retire(2)
        scene.run(seconds: 10)
        #expect(scene.world.isServing(2))
        scene.world.mend([2])
        scene.ends(with: ["deleted", "kept", "last"])
        scene.world.retire(2)
        try scene.until { $0.nodes[2].process == nil }
        scene.world.nodes[2].isGone = true
        try scene.deleteAndCollect(on: [0, 1])
        scene.ends(with: ["kept", "last"])
    }

    @Test(
        "a new database under an old name replaces the old one, and a renamed node stays itself",
        arguments: GCScene.kinds)
    func names(kind: Kind) throws {
        let scene = try GCScene(kind)
        scene.world.discardDatabase(of: 2, for: nil)
        scene.world.kill(1)
        scene.world.nodes[1].rename(isBack: false)
        for index in 1...2 { scene.world.start(index) }
        scene.ends(with: ["deleted", "kept"])
        try scene.deleteAndCollect(on: [0, 1, 2])
        #expect(scene.roster(0) == ["node-0", "node-1-2", "node-2"])
    }

    @Test("a copy under another name does not rename its original", arguments: TransportKind.allCases, [false, true])
    func copy(transport: TransportKind, hasOpened: Bool) throws {
        let scene = try GCScene(Kind(transport: transport, store: .memory), nodeCount: 4)
        let copy = scene.world.nodes[3]
        (copy.replica, copy.isCopy) = (scene.backup(2), true)
        if hasOpened { scene.world.cut([2]) }
        scene.run(seconds: 10)
        scene.world.start(3)
        scene.run(seconds: 15)
        #expect(scene.roster(3).contains("node-3") == hasOpened)
        scene.world.kill(3)
        if hasOpened { scene.world.mend([2]) }
        try scene.until { _ in (0..<3).allSatisfy { scene.roster($0) == ["node-0", "node-1", "node-2"] } }
    }

    @Test("two nodes that leave at once do not take each other for the heir", arguments: TransportKind.allCases)
    func leaveTogether(transport: TransportKind) throws {
        let scene = try GCScene(Kind(transport: transport, store: .memory))
        scene.world.kill(2)
        for index in 0...1 { scene.world.retire(index) }
        scene.run(seconds: 3.9)
        #expect((0...1).allSatisfy { scene.world.nodes[$0].process?.isLeaving == false })
    }

    @Test("a node whose leaving has failed collects again, even without any peer")
    func failedLeave() throws {
        let scene = try GCScene(Kind(transport: .udp, store: .memory))
        for index in 1...2 { scene.world.kill(index) }
        scene.world.retire(0)
        for index in 1...2 { scene.evict(index, on: 0) }
        try scene.deleteAndCollect(on: [0])
    }

    @Test("the node that reaches all others leads, when the first two do not reach each other")
    func bridge() {
        let world = started(3, .udp)
        let ranks = world.nodes.sorted { $0.nodeID < $1.nodeID }.map(\.index)
        for (from, to) in [(0, 1), (1, 0)] { world.network.cut(ranks[from], ranks[to]) }
        for kind in [WriteKind.create(text: "x"), .delete] { world.write(kind, key: "a", on: 0) }
        #expect(world.reach(within: .seconds(300)) { $0.stats.rounds == 1 && $0.areEqual })
    }

    @Test("days of creates and deletes leave nothing behind")
    func churn() {
        let study = ChurnStudy(transport: .udp, seed: 1)
        let days = (0..<3).map { _ in study.runDay(todoCount: 1_000) }
        #expect(days.map(\.writeCount) == [2_000, 4_000, 6_000] && days.allSatisfy { $0.rowCount == 0 && $0.areEqual })
    }
}
