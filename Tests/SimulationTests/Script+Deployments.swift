import ACSCluster
import ACSReplicatedData
import ACSReplication
@testable import ACSSimulation
import Testing
import Transport

/// Nodes that start without their cluster, and clusters that are restarted node by node.
extension Script {
    static let deployments: [Script] = [
        Script(.knownCluster, nodes: 3, "an empty node behind a cut confirms neither a majority nor all") { world in
            world.startEmptyBehindCut(2)
            let head = world.token(afterWriteOn: 2).heads[0].head
            guard world.stalls(of: 2) == [.majority] else { return false }
            guard
                [.majority, .all].allSatisfy({ world.end(of: .replicas([$0], upTo: head), on: 2)?.cause == .timedOut })
            else { return false }
            world.mend([2])
            world.require("a synced cluster") { $0.areSynced }
            return world.end(of: .replicas([.all], upTo: head), on: 2) == Wait.End(.met, replicaCount: 3)
        },
        Script(.knownCluster, nodes: 3, "a delete on an empty node behind a cut reaches the cluster") { world in
            world.startEmptyBehindCut(2)
            for kind in [WriteKind.create(text: "guest"), .delete] {
                world.write(kind, key: "todo", on: 2)
                world.run(seconds: 5)
            }
            world.mend([2])
            world.require("equal replicas") { $0.areSynced && $0.areEqual }
            world.checkData()
            return world.nodes.allSatisfy { $0.replica.visible("todo") == nil }
        },
        Script(.wholeLoad, nodes: 3, "a node with a part of the data stays closed until a donor is back") { world in
            // With large pages, all rows would be on their way before the first is stored.
            world.hasSmallPages = true
            world.fillTwo(3_000)
            world.run(seconds: 3)
            world.start(2)
            _ = world.reach(within: .seconds(5), every: .microseconds(50)) { $0.nodes[2].replica.summary.count > 0 }
            world.cut([2])
            // The pages that have arrived and are not read yet are lost too.
            world.breakExchanges(of: 2)
            guard world.holds(seconds: 40, { !$0.isServing(2) }) else { return false }
            world.crash(2, downTime: .zero)
            guard world.holds(seconds: 40, { !$0.isServing(2) }) else { return false }
            world.mend([2])
            return world.reach(within: .seconds(30)) { $0.isServing(2) } && world.areEqual
        },
        Script(.startLimit, nodes: 2, "a member that is far behind a slow link takes writes, and ends equal") { world in
            for node in world.nodes { node.profile = .wan }
            for index in 0..<2 { world.start(index) }
            world.run(seconds: 45)
            world.write(.create(text: "x"), key: "todo", on: 1)
            world.run(seconds: 15)
            world.kill(0)
            for number in 0..<1_000 {
                world.write(.create(text: String(repeating: "x", count: 1_000)), key: "missed-\(number)", on: 1)
                world.run(seconds: 0.001)
            }
            world.run(seconds: 70)
            let (start, before) = (world.now, world.stats.exchangeBytes)
            world.start(0)
            _ = world.reach(within: .seconds(2), every: .microseconds(20)) { $0.stats.exchangeBytes > before + 10_000 }
            // To the reconciliation, a short cut looks like a page that takes long.
            world.cut([0])
            world.run(until: start + .seconds(5))
            guard world.isServing(0), world.write(.create(text: "x"), key: "sale", on: 0), !world.isSynced(0),
                world.nodes[0].process?.core.replication.isCatchingUp == true
            else { return false }
            world.mend([0])
            return world.reach(within: .seconds(60)) { $0.areSynced && $0.areEqual && $0.haveAll("sale") }
                && world.nodes[0].process?.core.replication.isCatchingUp == false
        },
        Script(.earlierStarts, nodes: 3, "tokens outlive a rolling restart under writes, and one failure") { world in
            world.found(0..<3)
            let token = world.token(afterWriteOn: 1, adding: world.token(afterWriteOn: 0))
            for index in 0..<3 {
                world.crash(index, downTime: .zero)
                for number in 0..<2_000 {
                    world.write(.create(text: "x"), key: "load-\(index)-\(number)", on: number % 3)
                    world.run(seconds: 0.004)
                }
            }
            world.kill(0)
            return [1, 2].allSatisfy { world.end(of: .token(token), on: $0)?.cause == .met }
        },
    ]
}

extension World {
    /// A cluster of three, whose node `index` has lost its disk and serves without having reached another.
    fileprivate func startEmptyBehindCut(_ index: Int) {
        found(0..<3)
        cut([index])
        discardDatabase(of: index, for: nil)
        start(index)
        require("an open node") { $0.isServing(index) }
    }

    func stalls(of index: Int) -> [Stall.Work] {
        nodes[index].process?.core.replication.stalls(wallMilliseconds: trueMilliseconds).map(\.work) ?? []
    }
}
