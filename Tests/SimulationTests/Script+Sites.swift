import ACSCluster
import ACSReplicatedData
import ACSReplication
@testable import ACSSimulation
import Transport

extension Script {
    static let sites: [Script] = lostHubs + stars

    private static let lostHubs: [Script] = [
        Script(.siteWatermarks, nodes: 3, "a restored hub brings no deleted record back to a site that it meets late") {
            world in
            world.foundSites()
            world.loseHubWithoutSouth(.restored)
            return world.reunites() && world.isSouthRight
        },
        Script(.siteWatermarks, nodes: 3, "an evicted site keeps its only copy against a new hub") { world in
            world.foundSites()
            world.loseHubAfterEvictingSouth(.newDisk)
            return world.reunites() && world.isSouthRight
        },
        Script(.siteWatermarks, nodes: 4, "a restored hub passes no deleted record on through a new till") { world in
            world.foundSites(["south"], startCount: 3)
            world.loseHubWithoutSouth(.restored)
            world.start(3)
            world.require("an open till") { $0.isServing(3) }
            return world.reunites() && world.isSouthRight
        },
        Script(.siteRefusals, nodes: 3, "a hub that is synced through one site lets another refuse its rows") { world in
            world.foundSites()
            world.loseHubWithoutSouth(.reverted)
            world.run(seconds: 10)
            return world.reunites() && world.isSouthRight
        },
        Script(.fetchedSites, nodes: 3, "a new hub is synced only once it has the records of each site") { world in
            world.foundSites()
            world.loseHubWithoutSouth(.newDisk)
            let waits = world.holds(seconds: 10) { !$0.isSynced(0) }
            return waits && world.isSynced(1) && world.reunites()
        },
        Script(.siteHeads, nodes: 3, "a till's word meets no token of another site at a new hub") { world in
            world.foundSites()
            let token = world.token(afterCreating: "late", on: 2)
            world.require("a token at north") { $0.end(of: .token(token), on: 1)?.cause == .met }
            world.kill(2)
            world.replaceHub(by: nil)
            return world.end(of: .token(token), on: 0)?.cause != .met
        },
    ]

    private static let stars: [Script] = [
        Script(.siteFilter, nodes: 3, "neither a stream, a pull nor a proposal brings a site a key of another") {
            world in
            world.foundSites()
            // North has to pull the hub's batch, which has a record of south.
            world.network.cut(0, 1)
            let keys = ["things/stock", world.key("sale", of: 2).string]
            world.write(.create(text: "x"), keys: keys, on: 0, timeToLive: nil)
            world.run(seconds: 0.1)
            world.network.mend(0, 1, at: world.now)
            world.play(.create(text: "x"), "things/next", on: 0)
            world.require("a pull") { $0.pullCount > 0 && $0.has("things/stock", on: 1) }
            world.deleteAndCollect(world.key("deleted", of: 2), on: 2)
            return world.reunites()
        },
        Script(.hubLeads, nodes: 4, "a site collects no tombstone while another is away") { world in
            world.foundSites(["north"])
            world.kill(2)
            world.play(.delete, "todo", on: 1)
            let waits = world.holds(seconds: 20) { $0.nodes[1].replica.rows["todo"] != nil }
            return waits && world.reunites() && world.stats.rescued == 0
        },
        Script(.wholeHeir, nodes: 3, "a hub does not leave the replica set with tills as its heirs") { world in
            world.foundSites()
            world.order(.retire, on: 0)
            return world.holds(seconds: 10) { $0.isServing(0) && $0.roster(of: 1).count == 3 }
        },
        Script(.siteReceipts, nodes: 3, "a sale that runs at its till and at the hub lowers the shared stock once") {
            world in
            world.foundSites()
            let increments = [world.key("sales", of: 1), World.till].map { KeyedRequest.Increment(key: $0, amount: 8) }
            let sale = KeyedRequest(number: 1, increments: increments, site: "north")
            world.cut([1])
            for index in [1, 0] { world.play(sale, on: index) }
            return world.reunites() && (0..<3).allSatisfy { world.count(on: $0) == 8 }
        },
    ]
}
