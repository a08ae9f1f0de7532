import ACSCluster
import ACSReplicatedData
import ACSReplication
@testable import ACSSimulation
import Transport

extension Script {
    static let hubs: [Script] = [
        Script(.hubForwarding, nodes: 5, "a sale reaches all sites within 5 s, without a pull or a walk") { world in
            world.foundStar()
            let (walks, pulls) = (world.stats.walks, world.pullCount)
            return (0..<8).allSatisfy { world.sells(on: 1 + $0 % 4, within: .seconds(5)) }
                && world.stats.walks == walks && world.pullCount == pulls
        },
        Script(.repeatedHeads, nodes: 5, "a site that has lost a batch gets it with the next one") { world in
            world.foundStar()
            return (0..<4).allSatisfy { _ in
                world.run(seconds: 20)
                let walks = world.stats.walks
                return world.sellsBehindCut(for: 0.5, within: .seconds(8)) && world.stats.walks == walks
            }
        },
        Script(.overdueBatches, nodes: 5, "one that loses that too asks the hub") { world in
            world.foundStar()
            world.write(.create(text: "x"), key: "first", on: 3)
            world.require("a batch") { $0.nodes[4].replica.visible("first") != nil }
            world.run(seconds: 0.2)
            return world.sellsBehindCut(for: 4.3, within: .seconds(2))
        },
        Script(.hubFallback, nodes: 5, "sites talk directly within a minute while the hub's disk hangs") { world in
            world.foundStar()
            world.nodes[0].disk.hangsUntil = world.now + .seconds(600)
            world.write(.create(text: "x"), key: "stuck", on: 3)
            world.run(seconds: 60)
            world.write(.create(text: "x"), key: "direct", on: 3)
            return world.reach(within: .milliseconds(100)) { $0.nodes[4].replica.visible("direct") != nil }
        },
        Script(.hubDoubts, nodes: 5, "a site fetches the writes of one whose data the hub does not get") { world in
            world.foundStar(profile: .lan)
            world.network.cut(3, 0)
            world.write(.create(text: "x"), key: "unheard", on: 3)
            return world.reach(within: .seconds(12)) { $0.nodes[4].replica.visible("unheard") != nil }
        },
        Script(.hubBypass, nodes: 5, "write concern and tokens need no batch and no walk") { world in
            world.foundStar()
            let (began, walks) = (world.now, world.stats.walks)
            // The first write uses up the batch that goes out at once.
            _ = world.token(afterWriteOn: 1)
            let head = world.token(afterWriteOn: 3).heads[0].head
            return world.end(of: .replicas([.all], upTo: head), on: 3) == Wait.End(.met, replicaCount: 5)
                && world.end(of: .token(world.token(afterWriteOn: 4)), on: 1)?.cause == .met
                && world.now - began < .seconds(1) && world.stats.walks == walks
        },
    ]
}

extension World {
    /// Starts all nodes with the first as their hub, and waits until the others are attached. The next two share a site.
    func foundStar(profile: NetworkProfile = .wan) {
        for node in nodes {
            node.profile = profile
            node.hub = nodes[0].name
            node.site = (1...2).contains(node.index) ? "north" : nil
            start(node.index)
        }
        run(seconds: 30)
        write(.create(text: "x"), key: "todo", on: 0)
        run(seconds: 30)
        require("a star") { $0.areSynced && $0.areAttached }
    }

    /// Whether all running nodes but the hub rely on it.
    var areAttached: Bool { nodes.dropFirst().allSatisfy { $0.process?.core.replication.star.isAttached ?? true } }

    var pullCount: Int { nodes.reduce(0) { $0 + ($1.process?.core.replication.stats.sentPulls ?? 0) } }

    /// The last node hears nothing of the hub for some seconds after a sale. Whether it has the sale in time after that.
    func sellsBehindCut(for seconds: Double, within limit: Duration) -> Bool {
        writeCount += 1
        let key = "sale-\(writeCount)"
        network.cut(0, 4)
        write(.create(text: "x"), key: key, on: 3)
        run(seconds: seconds)
        network.mend(0, 4, at: now)
        return reach(within: limit) { $0.nodes[4].replica.visible(ByteString(key)) != nil }
    }

    /// Whether a new write is on all running nodes in time.
    func sells(on index: Int, within limit: Duration) -> Bool {
        writeCount += 1
        let key = "sale-\(writeCount)"
        return write(.create(text: "x"), key: key, on: index)
            && reach(within: limit) { world in
                world.nodes.allSatisfy { $0.process == nil || $0.replica.visible(ByteString(key)) != nil }
            }
    }
}
