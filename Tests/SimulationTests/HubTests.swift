import ACSCluster
import ACSReplicatedData
import ACSReplication
@testable import ACSSimulation
import Testing
import Transport

/// Node 0 is the hub, and nodes 1 and 2 share a site. `Script.hubs` has the scenes of single mechanisms.
@Suite("A hub in virtual time")
struct HubTests {
    private func world(_ count: Int, _ transport: TransportKind, seed: UInt64 = 1) -> World {
        var options = WorldOptions()
        options.nodeCount = count
        options.transport = transport
        options.faults.delay = .milliseconds(20) ... .milliseconds(25)
        // Otherwise the checkers would expect every write everywhere within 2 s.
        options.faults.duplication = 0.01
        return World(options, seed: seed)
    }

    private func star(_ count: Int, _ transport: TransportKind, seed: UInt64 = 1) -> World {
        let world = world(count, transport, seed: seed)
        world.foundStar()
        #expect(world.areAttached && world.areSynced)
        return world
    }

    private func isAttached(_ index: Int, in world: World) -> Bool {
        world.nodes[index].process?.core.replication.star.isAttached == true
    }

    @Test("A shop's link stays within its budget, whatever the number of shops", arguments: TransportKind.allCases)
    func budgets(transport: TransportKind) throws {
        let study = StarStudy(shopCount: 12, hasHub: true, transport: transport, seed: 1)
        let idle = study.run(for: .seconds(1_200), sellingEvery: nil)
        let selling = study.run(for: .seconds(120), sellingEvery: .seconds(10))
        #expect(idle.shopMegabytesPerDay < 10 && idle.reconciliationCount == 0, "\(idle)")
        #expect(selling.shopMegabytesPerDay < 60 && selling.commitsPerMinute < 25, "\(selling)")
        #expect(try #require(selling.slowestSale) < .seconds(5))
        // More than 31 nodes are a large cluster.
        let large = StarStudy(shopCount: 33, hasHub: true, transport: transport, seed: 1)
            .run(for: .seconds(1_200), sellingEvery: nil)
        #expect(
            large.shopMegabytesPerDay < idle.shopMegabytesPerDay * 1.25 && large.reconciliationCount == 0, "\(large)")
    }

    @Test("A burst of changes goes out before its batch is due")
    func fullBatch() {
        let world = star(5, .udp)
        #expect(world.sells(on: 3, within: .seconds(1)))
        for number in 0..<50 {
            world.write(.create(text: String(repeating: "x", count: 1_000)), key: "burst-\(number)", on: 3)
        }
        #expect(world.reach(within: .seconds(1)) { $0.haveAll("burst-0") })
    }

    @Test("Two tills of one site, and the hub, get a sale in one hop", arguments: TransportKind.allCases)
    func site(transport: TransportKind) {
        let world = star(5, transport)
        for number in 0..<10 {
            let key = "sale-\(number)"
            world.write(.create(text: "x"), key: key, on: 1)
            world.run(seconds: 0.06)
            #expect([0, 2].allSatisfy { world.nodes[$0].replica.visible(ByteString(key)) != nil })
            // Only the first sale finds the hub at rest.
            #expect(number == 0 || world.nodes[3].replica.visible(ByteString(key)) == nil)
            world.run(seconds: 0.2)
        }
    }

    enum Loss: CaseIterable { case crash, stop, pause, disk, cut }

    @Test(
        "Sites talk directly within a minute of the hub's loss, and return to it", arguments: Loss.allCases,
        TransportKind.allCases)
    func lostHub(loss: Loss, transport: TransportKind) {
        let world = star(6, transport)
        // The hub has this sale, and has not forwarded it.
        #expect(world.sells(on: 3, within: .seconds(5)))
        world.write(.create(text: "x"), key: "held", on: 4)
        world.run(seconds: 0.2)
        switch loss {
        case .crash: world.kill(0)
        case .stop: world.leave(0)
        case .pause: world.pause(0, for: .seconds(90))
        case .disk: world.discardDatabase(of: 0, for: nil)
        case .cut: world.cut([0])
        }
        world.write(.create(text: "x"), key: "unsent", on: 5)
        func haveShops(_ key: ByteString) -> Bool {
            world.nodes.dropFirst().allSatisfy { $0.replica.visible(key) != nil }
        }
        world.run(seconds: 60)
        #expect(haveShops("held") && haveShops("unsent"))
        world.write(.create(text: "x"), key: "direct", on: 3)
        world.run(seconds: 0.1)
        #expect(haveShops("direct"))

        world.run(seconds: 30)
        world.mend([0])
        world.start(0)
        #expect(world.reach(within: .seconds(90), every: .seconds(1)) { $0.areAttached && $0.areSynced && $0.areEqual })
        world.run(seconds: 10)
        #expect(world.sells(on: 5, within: .seconds(5)))
        world.checkData()
        #expect(world.violations == [])
    }

    @Test("A shop's outage detaches no other shop, and its sales then reach all", arguments: TransportKind.allCases)
    func outage(transport: TransportKind) {
        let world = star(6, transport)
        world.cut([5])
        for number in 0..<100 { world.write(.create(text: "x"), key: "offline-\(number)", on: 5) }
        #expect(
            world.holds(seconds: 150) { world in (1..<5).allSatisfy { isAttached($0, in: world) && world.isSynced($0) }
            })
        world.mend([5])
        #expect(world.reach(within: .seconds(40), every: .seconds(1)) { $0.areEqual })
        #expect(world.reach(within: .seconds(90), every: .seconds(1)) { $0.areAttached && $0.isWhole && $0.areSynced })
    }

    @Test("Shops that are off cost the link of another shop next to nothing")
    func absentShops() {
        let world = star(12, .udp)
        func exchangeCount(inSeconds seconds: Double) -> Int {
            let before = world.exchangeCount
            world.run(seconds: seconds)
            return world.exchangeCount - before
        }
        for index in 6..<12 { world.kill(index) }
        world.run(seconds: 900)
        // The hub dials each of the six about every 10 s, as a seed or as a member. Five shops that did so too would be many more.
        #expect(exchangeCount(inSeconds: 600) < 6 * 60 * 2)
        #expect(world.areAttached)
    }

    @Test(
        "A cluster gets the setting node by node, and talks directly until the last has it",
        arguments: TransportKind.allCases)
    func adoption(transport: TransportKind) {
        let world = world(5, transport)
        for node in world.nodes { node.profile = .wan }
        world.found(0..<5)
        for index in [3, 0, 1, 4, 2] {
            #expect(!world.nodes.indices.contains { isAttached($0, in: world) })
            #expect(world.sells(on: 4, within: .milliseconds(100)) && world.sells(on: 3, within: .milliseconds(100)))
            world.leave(index)
            world.run(seconds: 5)
            world.nodes[index].hub = world.nodes[0].name
            world.start(index)
            world.run(seconds: 30)
        }
        #expect(world.areAttached && world.sells(on: 3, within: .seconds(5)))
    }

    @Test("With a hub that is no member, all nodes talk directly")
    func unknownHub() {
        let world = world(4, .udp)
        for node in world.nodes { node.hub = "elsewhere" }
        world.found(0..<4)
        world.run(seconds: 20)
        #expect(world.stats.attachments == 0 && world.areSynced)
        #expect((1..<4).allSatisfy { world.sells(on: $0, within: .milliseconds(100)) })
    }

    @Test("A write that two replicas must have reaches no other site before its batch")
    func nearConcern() {
        let world = star(5, .udp)
        _ = world.token(afterWriteOn: 1)
        let head = world.token(afterWriteOn: 3).heads[0].head
        #expect(world.end(of: .replicas([.count(2)], upTo: head), on: 3) == Wait.End(.met, replicaCount: 2))
        #expect(world.nodes[4].replica.visible(ByteString("written-\(world.writeCount)")) == nil)
        // Another site confirms in place of a hub that hangs.
        world.pause(0, for: .seconds(10))
        let next = world.token(afterWriteOn: 3).heads[0].head
        #expect(world.end(of: .replicas([.count(2)], upTo: next), on: 3)?.cause == .met)
    }

    @Test("Expired records are swept, and tombstones are collected", arguments: TransportKind.allCases)
    func upkeep(transport: TransportKind) {
        let world = star(5, transport)
        #expect(world.write(.delete, key: "todo", on: 3))
        #expect(world.write(.create(text: "x"), keys: ["things/brief"], on: 4, timeToLive: .milliseconds(20_000)))
        world.run(seconds: 40)
        #expect(world.nodes.allSatisfy { $0.replica.rows["things/brief"]?.header.isDeleted == true })
        #expect(world.reach(within: .seconds(300), every: .seconds(1)) { $0.nodes.allSatisfy(\.replica.rows.isEmpty) })
        #expect(world.areSynced && world.areAttached && world.violations == [])
    }

    @Test("Changes of any size cross the hub, in a large cluster too", arguments: [5, 34])
    func sizes(count: Int) {
        let world = star(count, .udp)
        let walks = world.stats.walks
        for size in [10, 5_000, 60_000] {
            world.write(.create(text: String(repeating: "x", count: size)), key: "size-\(size)", on: 3)
            #expect(
                world.reach(within: .seconds(5), every: .milliseconds(100)) { $0.haveAll(ByteString("size-\(size)")) })
        }
        #expect(world.stats.walks == walks)
    }
}
