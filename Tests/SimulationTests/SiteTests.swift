import ACSCluster
import ACSReplicatedData
import ACSReplication
@testable import ACSSimulation
import Testing
import Transport

/// `SiteScene.swift` has the places of the nodes.
@Suite("Separate sites in virtual time")
struct SiteTests {
    private func world(
        _ count: Int, _ transport: TransportKind = .udp, _ change: (inout WorldOptions) -> Void = { _ in }
    ) -> World {
        var options = WorldOptions()
        (options.nodeCount, options.transport) = (count, transport)
        options.replication.gcInterval = .seconds(1)
        // Otherwise the checkers would expect every write everywhere within 2 s.
        options.faults.duplication = 0.01
        change(&options)
        return World(options, seed: 1)
    }

    @Test("Under chaos each node ends with its part of the hub's rows", arguments: TransportKind.allCases)
    func chaos(transport: TransportKind) throws {
        var plan = Run.Plan()
        plan.options.faults = try #require(Faults.presets["chaos"])
        (plan.options.nodeCount, plan.options.transport, plan.options.hasSeparateSites) = (5, transport, true)
        plan.chaosTime = .seconds(30)
        let (first, second) = (Run.result(of: plan, seed: 1), Run.result(of: plan, seed: 1))
        #expect(first.violations == [] && first.acknowledgedCount > 200)
        #expect(first.fingerprint == second.fingerprint)
    }

    @Test("Writes at all nodes cause no reconciliation and no pull without a loss", arguments: TransportKind.allCases)
    func noReconciliation(transport: TransportKind) {
        // A heartbeat that overtakes its batch looks like a loss.
        let world = world(5, transport) { $0.faults.delay = .milliseconds(20) ... .milliseconds(20) }
        world.foundSites(["north", "node-0"])
        world.run(seconds: 10)
        let (walks, pulls) = (world.stats.walks, world.pullCount)
        for number in 0..<200 {
            let index = number % 5
            let key = SiteKeys.key("sale-\(number)", at: world.site(numbered: number, on: index))
            #expect(world.write(.create(text: "x"), key: key, on: index))
            world.run(seconds: 0.3)
        }
        world.run(seconds: 5)
        #expect(world.areEqual && world.stats.walks == walks && world.pullCount == pulls)
        #expect(world.reunites(), "\(world.violations)")
    }

    @Test("Each node shows its part of a batch whole", arguments: [0, 1], StoreKind.allCases)
    func batches(writer: Int, store: StoreKind) {
        let world = world(4) { $0.store = store }
        world.foundSites(["north"])
        for basket in 0..<4 {
            let keys = (0..<16).map { SiteKeys.key("\(basket)-\($0)", at: $0 % 2 == 0 ? "north" : nil) }
            func shownCounts() -> [Int] { (0..<4).map { index in keys.count { world.has(ByteString($0), on: index) } } }
            let whole = [16, 16, 8, 16]
            world.write(.create(text: String(repeating: "x", count: 500)), keys: keys, on: writer, timeToLive: nil)
            _ = world.reach(within: .seconds(3), every: .microseconds(500)) { _ in
                shownCounts() == whole || zip(shownCounts(), whole).contains { $0 != 0 && $0 != $1 }
            }
            #expect(shownCounts() == whole)
        }
    }

    @Test("A power cut at the hub leaves no site with the shared part of a batch alone")
    func powerCut() {
        let world = world(3) { $0.store = .sqlite }
        world.foundSites()
        let keys = [world.key("budget", of: 0), "things/stock"]
        // These writes raise the bound of the hub's clock, so a commit of the next second may leave before its sync.
        for key in keys { world.commit(.write(write(.create(text: "old"), [key])), on: 0) }
        func write(_ kind: WriteKind, _ keys: [ByteString]) -> ClientWrite {
            ClientWrite(key: keys[0], kind: kind, isConditional: false, askedAt: world.now, batch: keys)
        }
        world.run(seconds: 0.1)
        world.nodes[0].setFaults { $0.failedWrites = 1 }
        world.commit(.write(write(.update(text: "new", completed: nil), keys)), on: 0)
        world.run(seconds: 0.03)
        world.end(0, .powerCut)
        world.nodes[0].setFaults { $0.failedWrites = 0 }
        #expect(world.reunites(), "\(world.violations)")
        #expect(keys.map { world.nodes[0].replica.visible($0)?.text?.value } == ["old", "old"])
    }

    @Test("A site's link does not grow with the number of sites", arguments: TransportKind.allCases)
    func links(transport: TransportKind) throws {
        let (alone, twelve) = (selling(1), selling(12))
        func selling(_ count: Int) -> StarStudy.Finding {
            StarStudy(shopCount: count, hasHub: true, hasSeparateSites: true, transport: transport, seed: 1)
                .run(for: .seconds(600), sellingEvery: .seconds(10))
        }
        #expect(twelve.shopMegabytesPerDay < alone.shopMegabytesPerDay * 1.2, "\(alone), \(twelve)")
        #expect(twelve.reconciliationCount == 0)
        #expect(try #require(twelve.slowestSale) < .seconds(1))
    }

    @Test("A till that restarts takes the records of other sites for no reason to load")
    func counts() {
        let world = world(3) { $0.hasCheckers = false }
        world.hasSmallPages = true
        world.foundSites()
        for number in 0..<1_500 {
            world.write(.create(text: "x"), key: world.key("reading-\(number)", of: 2).string, on: 2)
            world.run(seconds: 0.001)
        }
        for number in 0..<20 {
            world.play(.create(text: String(repeating: "x", count: 900)), world.key("\(number)", of: 1), on: 1)
        }
        world.require("equal replicas") { $0.areEqual }
        world.kill(1)
        let before = world.stats.exchangeBytes
        world.start(1)
        #expect(world.reach(within: .seconds(3)) { $0.isSynced(1) })
        world.run(seconds: 3)
        // A backfill would bring the till's own 18 kB again.
        #expect(world.stats.exchangeBytes - before < 15_000)
    }

    @Test("A site that has agreed on a young identity founds one cluster with sites that have an older one")
    func founding() {
        let world = world(6)
        world.separate(into: ["north", "north", nil, nil, nil])
        let young = ClusterIdentity(madeAt: .max, key0: 1, key1: 2, stage: .agreed).named(world.nodes[1].clusterName)
        world.nodes[1].replica = MemoryDatabase(MemoryReplica(nodeID: world.nodes[1].nodeID, cluster: young))
        world.found(0..<6)
        #expect(world.reunites(), "\(world.violations)")
    }

    @Test("A till that has lost a forwarded change, and cannot ask for it, is not synced after 12 s")
    func lostBatch() {
        let world = world(3)
        world.foundSites()
        world.network.cut(0, 1)
        world.network.cut(1, 0)
        world.write(.create(text: "x"), key: "things/stock", on: 2)
        world.run(seconds: 1.5)
        world.network.mend(0, 1, at: world.now)
        world.run(seconds: 10.5)
        #expect(!world.has("things/stock", on: 1) && !world.isSynced(1))
        #expect(world.reunites(), "\(world.violations)")
    }

    @Test("Two tills of one site do not evict another site", arguments: [true, false])
    func eviction(isGuarded: Bool) {
        let world = world(4) { options in
            options.replication.memberRetention = .seconds(2)
            options.without = isGuarded ? [] : [.hubLeads]
        }
        world.foundSites(["north"])
        world.kill(0)
        world.cut([2])
        #expect(world.holds(seconds: 30) { $0.roster(of: 1).contains("node-2") } == isGuarded)
    }

    @Test("A hub that stops warns of records that no other node holds", arguments: [true, false])
    func handOver(hasOwnRecord: Bool) {
        let world = world(3)
        world.foundSites()
        if hasOwnRecord { world.play(.create(text: "x"), world.key("budget", of: 0), on: 0) }
        world.leave(0)
        world.run(seconds: 4)
        #expect(world.nodes[0].handOver == (hasOwnRecord ? .unsure : .safe) && world.violations == [])
    }

    @Test("Write concern counts a till's site and the hub, and at the hub the holders")
    func concern() {
        let world = world(4)
        world.foundSites(["north"])
        world.kill(2)
        func end(_ concern: WriteConcern, of sites: [String?], on index: Int) -> Wait.End? {
            let keys = sites.map { SiteKeys.key("\(world.sessions.nextRequest())", at: $0) }
            world.write(.create(text: "x"), keys: keys, on: index, timeToLive: nil)
            world.run(seconds: 0.1)
            let head = world.nodes[index].process?.core.replication.ownHead.head ?? 0
            return world.end(
                of: .replicas([concern], upTo: head, sites: Set(sites.map { $0.map(SiteID.init) })), on: index)
        }
        #expect(end(.all, of: [nil], on: 1) == Wait.End(.met, replicaCount: 3))
        #expect(end(.all, of: ["north"], on: 0) == Wait.End(.met, replicaCount: 3))
        #expect(end(.majority, of: [nil], on: 0) == Wait.End(.met, replicaCount: 3))
        for sites in [[nil], ["south"], ["north", "south"]] { #expect(end(.all, of: sites, on: 0)?.cause == .timedOut) }
    }

    @Test("The hub collects tombstones as fast as the sites make them")
    func tombstones() {
        // A page takes a tenth of what the sites make between two rounds, as 1,024 would with a thousand sites.
        let world = world(17) { options in
            options.hasCheckers = false
            options.replication = ReplicationConfiguration()
            options.replication.tombstoneRetention = nil
            options.replication.roundPageSize = 16
        }
        world.foundSites((3..<17).map { "\($0)-street" })
        let counts: [Int] = (0..<120).map { second in
            for index in 1..<17 {
                let keys = [world.key("reading-\(second)", of: index).string]
                #expect(world.write(.create(text: "x"), keys: keys, on: index, timeToLive: .milliseconds(2_000)))
            }
            world.run(seconds: 1)
            return world.nodes[0].replica.rows.count
        }
        // A reading is gone with the third round after its end.
        #expect(counts.allSatisfy { $0 < 16 * 45 }, "\(counts)")
        #expect(world.violations == [])
    }

    @Test("The checker finds a key in any bytes, and tells the site of each kind of row")
    func keys() {
        let bytes = Array("\u{1}things@/north:1 a@b acs_receipts/17@4-street\u{0}@".utf8)
        #expect(
            SiteKeys.sites(among: ["14-street", "4-street", "north", "south"], in: bytes) == ["4-street", "north"])
        let keys: [ByteString] = ["todo", "things/north:1", "things@/north:a:b", "acs_receipts/17@south"]
        #expect(keys.map(SiteKeys.site(of:)) == [nil, nil, "north", "south"])
    }
}
