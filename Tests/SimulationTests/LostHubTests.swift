import ACSReplicatedData
import ACSReplication
@testable import ACSSimulation
import Testing
import Transport

/// `Script.sites` shows for some of these histories that they fail without their guard.
@Suite("The hub of separate sites loses its disk")
struct LostHubTests {
    private static let kinds = [GCScene.Kind(transport: .udp, store: .memory), .init(transport: .zmq, store: .sqlite)]

    private func world(_ kind: GCScene.Kind, nodeCount: Int = 3) -> World {
        Script(.siteWatermarks, nodes: nodeCount, store: kind.store, transport: kind.transport, "") { _ in true }
            .world(isOff: false, seed: 1)
    }

    @Test("No deleted record returns to a site that the hub meets late", arguments: HubLoss.allCases, kinds)
    func lateSite(loss: HubLoss, kind: GCScene.Kind) {
        let world = world(kind)
        world.foundSites()
        world.loseHubWithoutSouth(loss)
        #expect(world.holds(seconds: 5) { !$0.isSynced(0) })
        #expect(world.reunites(), "\(world.violations)")
        #expect(world.isSouthRight && !world.has(world.key("deleted", of: 1), on: 0))
    }

    @Test("An evicted site keeps its only copy", arguments: HubLoss.allCases, kinds)
    func evictedSite(loss: HubLoss, kind: GCScene.Kind) {
        let world = world(kind)
        world.foundSites()
        world.loseHubAfterEvictingSouth(loss)
        #expect(world.reunites(), "\(world.violations)")
        #expect(world.isSouthRight)
    }

    @Test(
        "No deleted record returns through a new till or a second office", arguments: HubLoss.allCases,
        ["south", "node-0"])
    func newNode(loss: HubLoss, site: String) {
        let world = world(Self.kinds[0], nodeCount: 4)
        world.foundSites([site], startCount: 3)
        world.loseHubWithoutSouth(loss)
        world.start(3)
        world.run(seconds: 15)
        #expect(world.reunites(), "\(world.violations)")
        #expect(world.isSouthRight)
    }

    @Test("A new hub ends its bulk load though no site is synced")
    func unsyncedSites() {
        let world = world(Self.kinds[0])
        world.hasSmallPages = true
        world.foundSites()
        for number in 0..<20 { world.play(.create(text: "x"), world.key("\(number)", of: 1 + number % 2), on: 0) }
        world.discardDatabase(of: 0, for: nil)
        for index in 1...2 { world.crash(index, downTime: .zero) }
        world.require("open tills") { $0.isServing(1) && $0.isServing(2) }
        #expect(world.reunites(), "\(world.violations)")
    }

    @Test("A hub that has followed an evicted site keeps that site's deleted records out")
    func followedSite() {
        let world = world(Self.kinds[0])
        world.foundSites()
        world.deleteAndCollect("todo", on: 0)
        world.kill(2)
        world.evict(world.nodes[2].nodeID, on: 0)
        world.deleteAndCollect(world.key("deleted", of: 2), on: 0)
        #expect(world.reunites(), "\(world.violations)")
        #expect(!world.has(world.key("deleted", of: 2), on: 2) && world.has(world.key("kept", of: 2), on: 2))
    }

    @Test("A lone till with an old image gives up its deleted record on the hub's word")
    func oldImage() {
        let world = world(Self.kinds[0])
        world.foundSites()
        let (image, key) = (world.copyDisk(of: world.nodes[2]), world.key("deleted", of: 2))
        world.deleteAndCollect(key, on: 2)
        world.cut([2])
        world.discardDatabase(of: 2, for: image)
        world.start(2)
        world.require("an open till") { $0.isServing(2) }
        world.mend([2])
        #expect(world.holds(seconds: 15) { !$0.has(key, on: 0) })
        #expect(world.reunites(), "\(world.violations)")
        #expect(!world.has(key, on: 2) && world.nodes[2].rescued == [key])
    }
}
