import ACSCluster
import ACSReplicatedData
@testable import ACSSimulation
import Testing
import Transport

@Suite("No member gives up todos for a floor that it has cause to doubt")
struct DoubtfulFloorTests {
    typealias Kind = GCScene.Kind

    /// Node 0 has created `later`, is put back to a snapshot without it, and evicts the others, which are down. It then
    /// collects a todo of its own.
    private func reverted(_ kind: Kind) throws -> GCScene {
        let scene = try GCScene(kind)
        try scene.until { $0.areFounded }
        let snapshot = scene.backup(0)
        try scene.write(.create(text: "x"), "later", on: 0)
        for index in 1...2 { scene.world.kill(index) }
        scene.world.discardDatabase(of: 0, for: snapshot)
        scene.world.start(0)
        try scene.until { $0.isServing(0) }
        for index in 1...2 {
            scene.evict(index, on: 0)
            scene.run(seconds: 0.1)
        }
        for key in ["new", "short-lived"] { try scene.write(.create(text: "x"), key, on: 0) }
        try scene.deleteAndCollect("short-lived", on: [0])
        return scene
    }

    @Test(
        "members that a reverted node has evicted keep their todos, also after a restart",
        arguments: GCScene.kinds)
    func evictedByReverted(kind: Kind) throws {
        let scene = try reverted(kind)
        for _ in 0..<2 {
            for index in 1...2 { scene.world.kill(index) }
            for index in 1...2 {
                scene.world.start(index)
                scene.run(seconds: 30)
            }
            #expect((1...2).allSatisfy { scene.world.isServing($0) && scene.keys($0).contains("later") })
            #expect(!(0...2).contains(where: scene.world.isSynced))
        }
        scene.world.discardDatabase(of: 0, for: nil)
        scene.world.start(0)
        scene.ends(with: ["deleted", "kept", "later", "new"])
    }

    @Test("the operator's eviction by force makes a member accept the floor", arguments: GCScene.kinds)
    func accepted(kind: Kind) throws {
        let scene = try reverted(kind)
        for index in 1...2 { scene.world.start(index) }
        scene.run(seconds: 30)
        for index in 1...2 {
            scene.evict(index, on: 0)
            scene.run(seconds: 0.1)
        }
        scene.ends(with: ["deleted", "kept", "new"], rescued: 2)
    }

    @Test(
        "members that were never out keep their todos against a node that took itself for the only replica",
        arguments: GCScene.kinds, [false, true])
    func neverOut(kind: Kind, restart: Bool) throws {
        let scene = try GCScene(kind, nodeCount: 5)
        try scene.until { $0.areFounded(0...2) }
        for index in 1...2 {
            scene.world.retire(index)
            try scene.until { $0.nodes[index].process == nil }
            scene.world.nodes[index].isGone = true
        }
        let snapshot = scene.backup(0)
        for index in 3...4 { scene.world.start(index) }
        try scene.until { $0.areSynced }
        try scene.write(.create(text: "x"), "later", on: 0)
        scene.world.cut([0])
        scene.world.discardDatabase(of: 0, for: snapshot)
        scene.world.start(0)
        try scene.write(.create(text: "x"), "short-lived", on: 0)
        try scene.deleteAndCollect("short-lived", on: [0])
        scene.world.mend([0])
        scene.run(seconds: 30)
        if restart { scene.world.crash(3, downTime: .seconds(1)) }
        scene.run(seconds: 30)
        #expect((3...4).allSatisfy { scene.world.isServing($0) && scene.keys($0).contains("later") })
        #expect(scene.world.stats.rescued == 0)
    }

    @Test("a node from a snapshot of the time before its cluster gives up its floor", arguments: GCScene.kinds)
    func fromBeforeTheCluster(kind: Kind) throws {
        let scene = try GCScene(kind, nodeCount: 4)
        try scene.until { $0.areFounded(0...2) }
        let snapshot = scene.backup(3)
        scene.world.start(3)
        try scene.write(.create(text: "x"), "later", on: 3)
        scene.world.discardDatabase(of: 3, for: snapshot)
        scene.world.cut([3])
        scene.world.removedSeeds = [0, 1, 2]
        scene.world.start(3)
        try scene.write(.create(text: "x"), "short-lived", on: 3)
        try scene.deleteAndCollect("short-lived", on: [3])
        scene.world.removedSeeds = []
        scene.world.mend([3])
        scene.world.crash(3, downTime: .zero)
        scene.ends(with: ["deleted", "kept", "later"])
    }

    @Test("a node from a snapshot of the time before the founding gives up its floor", arguments: GCScene.kinds)
    func fromBeforeTheFounding(kind: Kind) throws {
        let scene = try GCScene(kind)
        let snapshot = scene.backup(0)
        try #require(snapshot.rows.count == 2 && scene.world.nodes[0].replica.cluster.stage == .begun)
        try scene.until { $0.areFounded }
        try scene.write(.create(text: "x"), "later", on: 0)
        for index in 1...2 { scene.world.kill(index) }
        scene.world.discardDatabase(of: 0, for: snapshot)
        scene.world.removedSeeds = [1, 2]
        scene.world.start(0)
        try scene.write(.create(text: "x"), "short-lived", on: 0)
        for index in 1...2 {
            scene.evict(index, on: 0)
            scene.run(seconds: 0.1)
        }
        try scene.deleteAndCollect("short-lived", on: [0])
        scene.world.removedSeeds = []
        for index in 1...2 { scene.world.start(index) }
        scene.ends(with: ["deleted", "kept", "later"])
    }

    @Test(
        "a past create with a fast clock does not cost an evicted node its new todos", arguments: GCScene.kinds)
    func fastClock(kind: Kind) throws {
        let scene = try GCScene(kind)
        try scene.write(.create(text: "x"), "its deleted", on: 2)
        scene.world.cut([2])
        scene.world.nodes[2].clock.offsetMilliseconds = World.day
        scene.world.crash(2, downTime: .zero)
        try scene.write(.create(text: "x"), "ahead", on: 2)
        scene.world.nodes[2].clock.offsetMilliseconds = 0
        scene.world.mend([2])
        try scene.until { $0.haveAll("ahead") && $0.areSynced }
        try scene.write(.delete, "ahead", on: 0)
        scene.run(seconds: 10)
        scene.world.cut([2])
        try scene.write(.create(text: "x"), "its own", on: 2)
        scene.run(seconds: 10)
        scene.evict(2, on: 0)
        try scene.deleteAndCollect("its deleted", on: [0, 1])
        scene.world.mend([2])
        scene.ends(with: ["ahead", "deleted", "its own", "kept"], rescued: 1)
    }

    @Test(
        "the retention evicts the old nodes of a rollout with new names", arguments: TransportKind.allCases,
        [false, true])
    func rollout(transport: TransportKind, areKilled: Bool) throws {
        let scene = try GCScene(Kind(transport: transport, store: .memory), retention: .seconds(60))
        for index in 0..<3 {
            if areKilled { scene.world.kill(index) } else { scene.world.leave(index) }
            scene.run(seconds: 8)
            scene.world.discardDatabase(of: index, for: nil)
            scene.world.nodes[index].rename(isBack: false)
            if areKilled, index > 0 { scene.world.nodes[index].changeAddress() }
            scene.world.start(index)
            try scene.until { $0.isSynced(index) }
        }
        #expect(scene.roster(2).count == 6)
        scene.run(seconds: 70)
        #expect((0..<3).allSatisfy { scene.roster($0) == ["node-0-2", "node-1-2", "node-2-2"] })
    }
}

extension World {
    fileprivate func areFounded(_ indices: ClosedRange<Int>) -> Bool {
        nodes[indices].allSatisfy(\.replica.cluster.isFounded)
    }
}
