import ACSReplicatedData
import ACSReplication
@testable import ACSSimulation
import Testing
import Transport

@Suite("Rounds among sites that take turns, and old images")
struct RoundTests {
    typealias Kind = GCScene.Kind

    enum Accident: CaseIterable { case revertedShop, revertedOffice, lostShop, evictedShop }

    /// The shops have stopped, and the office has deleted `deleted`.
    private func closedShops(_ kind: Kind) throws -> GCScene {
        let scene = try GCScene(kind)
        for shop in 1...2 { scene.world.leave(shop) }
        scene.run(seconds: 2)
        try scene.write(.delete, "deleted", on: 0)
        scene.run(seconds: 3)
        return scene
    }

    @Test("An image's record takes in the cluster's one with its id, but no deleted one", arguments: [false, true])
    func imageCreatesAgain(isDeleted: Bool) {
        var options = WorldOptions()
        (options.nodeCount, options.faults.duplication, options.replication.gcInterval) = (3, 0.01, .seconds(1))
        let world = World(options, seed: 1)
        func write(_ kind: WriteKind, _ key: String, on node: Int) {
            world.require("the write") { $0.write(kind, key: key, on: node) }
            world.run(seconds: 1)
        }
        world.found(0..<3)
        let image = world.copyDisk(of: world.nodes[1])
        world.run(seconds: 60)
        write(.create(text: "x"), "things/one", on: 0)
        world.kill(2)
        world.evict(world.nodes[2].nodeID, on: 0)
        write(.create(text: "x"), "things/other", on: 0)
        write(.create(text: "x"), "things/receipt", on: 1)
        for key in ["other", "receipt"] + (isDeleted ? ["one"] : []) { write(.delete, "things/\(key)", on: 0) }
        world.require("collected deletes") { $0.nodes.prefix(2).allSatisfy { $0.replica.gc.tombstoneCount == 0 } }
        world.kill(0)
        world.discardDatabase(of: 1, for: image)
        world.end(1, .powerCut)
        world.nodes[1].clock.bootMilliseconds = 0
        world.start(1)
        write(.create(text: "y"), "things/one", on: 1)
        if isDeleted { world.start(2) }
        world.run(seconds: 10)
        world.start(0)
        world.run(seconds: 30)
        let lives = Set(world.record(on: 0)?.entries.map(\.life.origin) ?? [])
        #expect(world.violations == [])
        #expect(isDeleted ? !lives.contains(world.nodes[0].nodeID) : lives.count == 2 && world.stats.rescued == 0)
    }

    @Test("An image from within an outage keeps the later increments of its original, which only one peer has")
    func imageInOutage() {
        var options = WorldOptions()
        (options.nodeCount, options.faults.duplication) = (3, 0.01)
        let world = World(options, seed: 1)
        func sell() {
            world.require("the sale") { $0.write(.update(text: "y", completed: nil), key: "things/one", on: 1) }
            world.run(seconds: 1)
        }
        world.found(0..<3)
        world.write(.create(text: "x"), key: "things/one", on: 0)
        world.run(seconds: 1)
        for index in [0, 1] { world.kill(index) }
        world.cut([1])
        world.start(1)
        sell()
        let image = world.copyDisk(of: world.nodes[1])
        sell()
        world.mend([1])
        world.run(seconds: 10)
        world.kill(2)
        world.discardDatabase(of: 1, for: image)
        for index in [0, 1] { world.start(index) }
        world.run(seconds: 10)
        world.start(2)
        world.require("equal replicas") { $0.isWhole && $0.areEqual }
        #expect(world.counts(increments: 3, of: "things/one"))
    }

    @Test("No delete comes back, at whichever visit an accident happens", arguments: Accident.allCases, 1...4)
    func accident(_ accident: Accident, afterVisit count: Int) throws {
        let scene = try closedShops(Kind(transport: .udp, store: count.isMultiple(of: 2) ? .sqlite : .memory))
        let shopImage = scene.backup(1)
        var officeImage = scene.backup(0)
        for visit in 1...12 {
            scene.world.visit(2 - visit % 2)
            if visit == count - 1 { officeImage = scene.backup(0) }
            guard visit == count else { continue }
            switch accident {
            case .revertedShop: scene.world.discardDatabase(of: 1, for: shopImage)
            case .lostShop: scene.world.discardDatabase(of: 1, for: nil)
            case .evictedShop: scene.evict(1, on: 0)
            case .revertedOffice:
                scene.world.discardDatabase(of: 0, for: officeImage)
                scene.world.start(0)
            }
            scene.run(seconds: 4)
        }
        #expect((0..<3).map(scene.keys) == [["kept"], ["kept"], ["kept"]])
        #expect(scene.world.violations == [])
    }

    @Test("A round takes more tombstones than a message has room for", arguments: GCScene.kinds)
    func manyTombstones(kind: Kind) throws {
        let scene = try closedShops(kind)
        for step in [WriteKind.create(text: "x"), .delete] {
            for number in 0..<1_500 {
                try #require(scene.world.write(step, key: "things/\(number)", on: 0))
                if number.isMultiple(of: 100) { scene.run(seconds: 0.1) }
            }
            scene.run(seconds: 2)
        }
        // The round for the first delete has begun before these.
        for shop in [1, 2, 1, 2, 1, 2, 1, 2] { scene.world.visit(shop) }
        #expect((0..<3).map(scene.keys) == [["kept"], ["kept"], ["kept"]])
        #expect(scene.world.violations == [] && scene.world.stats.rescued == 0)
    }

    @Test("A tombstone that changes at each visit holds no other one up", arguments: GCScene.kinds)
    func reusedKey(kind: Kind) throws {
        let scene = try closedShops(kind)
        try scene.write(.delete, "kept", on: 0)
        for shop in [1, 2, 1, 2, 1, 2, 1, 2] {
            scene.world.cut([shop])
            scene.world.start(shop)
            try scene.until { $0.isServing(shop) }
            for step in [WriteKind.create(text: "x"), .delete] { try scene.write(step, "deleted", on: shop) }
            scene.world.kill(shop)
            scene.world.mend([shop])
            scene.world.visit(shop)
        }
        #expect(!scene.keys(0).contains("kept"))
    }

    @Test(
        "An image from within an outage brings back nothing that its original has delivered", arguments: GCScene.kinds)
    func imageWithinOutage(kind: Kind) throws {
        let scene = try GCScene(kind)
        scene.world.cut([2])
        scene.world.crash(2, .powerCut, downTime: .zero)
        try scene.write(.create(text: "x"), "delivered", on: 2)
        let image = scene.backup(2)
        scene.world.mend([2])
        try scene.until { $0.isWhole && $0.areEqual }
        scene.run(seconds: 90)
        try scene.write(.create(text: "x"), "later", on: 2)
        for key in ["delivered", "later"] { try scene.deleteAndCollect(key, on: [0, 1, 2]) }
        scene.world.cut([2])
        scene.world.discardDatabase(of: 2, for: image)
        scene.world.nodes[2].clock.bootMilliseconds = 0
        scene.world.start(2)
        try scene.write(.create(text: "x"), "new", on: 2)
        scene.world.mend([2])
        scene.ends(with: ["deleted", "kept", "new"], rescued: 1)
    }

    @Test("An evicted node brings back no offline create that it has broadcast", arguments: GCScene.kinds)
    func evictedAfterContact(kind: Kind) throws {
        let scene = try GCScene(kind)
        scene.world.cut([2])
        scene.world.crash(2, .powerCut, downTime: .zero)
        try scene.write(.create(text: "x"), "delivered", on: 2)
        scene.world.mend([2])
        try scene.until(every: .microseconds(200)) { _ in scene.keys(0).contains("delivered") }
        scene.world.cut([2])
        scene.run(seconds: 20)
        scene.evict(2, on: 0)
        try scene.deleteAndCollect("delivered", on: [0, 1])
        scene.world.mend([2])
        scene.ends(with: ["deleted", "kept"], rescued: 1)
    }
}
