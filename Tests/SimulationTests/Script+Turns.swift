import ACSCluster
import ACSReplicatedData
@testable import ACSReplication
@testable import ACSSimulation
import Transport

/// Node 0 is an office. The others are shops that take turns.
extension Script {
    static let turns: [Script] = [
        Script(
            .comparedUntil, nodes: 3, store: .sqlite,
            "a restarted office is synced after one turn, and sweeps in the next"
        ) { world in
            world.leaseRecord()
            world.restartOfficeAlone()
            world.visit(1)
            guard world.awaitedByOffice == [.replica(world.nodes[2].name)], world.officeHasLease else { return false }
            world.visit(2)
            guard world.isSynced(0) else { return false }
            world.visit(1)
            return !world.officeHasLease
        },
        Script(.comparedUntil, nodes: 3, store: .sqlite, "an office that meets one shop in each run sweeps") { world in
            world.leaseRecord()
            for shop in [1, 2, 1, 2] {
                world.restartOfficeAlone()
                world.visit(shop)
            }
            return !world.officeHasLease && !world.isSynced(0)
        },
        Script(.comparedUntil, nodes: 3, store: .sqlite, "an old copy of the office's file sweeps no renewed record") {
            world in
            world.leaseRecord(milliseconds: 120_000)
            world.restartOfficeAlone()
            for shop in [1, 2, 1] { world.visit(shop) }
            let copy = world.nodes[0].replica.copy(seed: 1)
            world.apart([2]) {
                world.write(
                    .update(text: "y", completed: nil), keys: ["things/lease"], on: 2,
                    timeToLive: .milliseconds(200_000))
            }
            world.visit(2)
            world.discardDatabase(of: 0, for: copy)
            world.start(0)
            world.run(seconds: 90)
            for shop in [1, 1, 2] { world.visit(shop) }
            guard world.officeHasLease else { return false }
            world.run(seconds: 100)
            for shop in [1, 2, 1] { world.visit(shop) }
            return !world.officeHasLease
        },
        Script(.comparedUntil, nodes: 3, "an office that has given rows up sweeps by no earlier comparison") { world in
            world.leaseRecord(milliseconds: 600_000)
            world.restartOfficeAlone()
            for shop in [1, 2] { world.visit(shop) }
            guard !world.nodes[0].replica.gc.state.comparisons.isEmpty else { return false }
            world.kill(0)
            for shop in [1, 2] { world.start(shop) }
            world.run(seconds: 10)
            world.evict(world.nodes[0].nodeID, on: 1)
            world.write(.delete, key: "todo", on: 1)
            world.require("a round") { $0.nodes[1].replica.rows["todo"] == nil }
            world.kill(2)
            world.start(0)
            world.require("an open office") { $0.isServing(0) }
            return world.nodes[0].process?.core.replication.ledger[world.nodes[2].nodeID]?.comparison == nil
        },
        Script(.sweepProof, nodes: 3, "a renewal wins over a shorter life that its shop has not heard of") { world in
            world.leaseRecord(milliseconds: 600_000)
            world.restartOfficeAlone()
            for (shop, life) in [(1, 1_000), (2, 600_000)] as [(Int, Int64)] {
                world.apart([shop]) {
                    world.write(
                        .update(text: "y", completed: nil), keys: ["things/lease"], on: shop,
                        timeToLive: .milliseconds(life))
                }
                world.run(seconds: 10)
                world.visit(3 - shop)
            }
            world.visit(2)
            return world.officeHasLease
        },
        Script(.comparedUntil, nodes: 3, "a renewal after a shop's visit survives, and then expires") { world in
            world.leaseRecord(milliseconds: 40_000)
            world.restartOfficeAlone()
            world.visit(1)
            world.apart([1]) {
                world.write(
                    .update(text: "y", completed: nil), keys: ["things/lease"], on: 1, timeToLive: .milliseconds(70_000)
                )
            }
            world.run(seconds: 20)
            for shop in [2, 1] { world.visit(shop) }
            guard world.officeHasLease else { return false }
            world.run(seconds: 40)
            for shop in [2, 1, 2] { world.visit(shop) }
            return !world.officeHasLease
        },
        Script(.comparedUntil, nodes: 3, "a record stays while the slow clock of an absent shop shows it") { world in
            world.leaseRecord()
            world.restartOfficeAlone()
            world.nodes[1].clock.offsetMilliseconds -= 60_000
            for shop in [1, 2, 1] { world.visit(shop) }
            guard world.officeHasLease else { return false }
            world.run(seconds: 60)
            for shop in [1, 2] { world.visit(shop) }
            return !world.officeHasLease
        },
        Script(.comparedUntil, nodes: 3, "the rows that an evicted shop has handed to a compared one are awaited") {
            world in
            world.found(0..<3)
            world.restartOfficeAlone()
            world.visit(1)
            guard world.awaitedByOffice.count == 1 else { return false }
            world.apart([1, 2]) { world.write(.create(text: "x"), key: "handed", on: 2) }
            world.evict(world.nodes[2].nodeID, on: 0)
            guard world.holds(seconds: 5, { !$0.isSynced(0) }) else { return false }
            world.visit(1)
            return world.isSynced(0) && world.nodes[0].replica.visible("handed") != nil
        },
        Script(.comparedUntil, nodes: 4, "a replica that only a shop has met is awaited") { world in
            world.found(0..<3)
            world.restartOfficeAlone()
            world.apart([1, 3]) { world.run(seconds: 3) }
            for shop in [1, 2] { world.visit(shop) }
            guard world.awaitedByOffice == [.replica(world.nodes[3].name)] else { return false }
            world.visit(3)
            return world.isSynced(0)
        },
        Script(.comparedUntil, nodes: 3, "two replaced disks do not keep the office from its proof") { world in
            world.found(0..<3)
            world.restartOfficeAlone()
            for shop in [1, 2] { world.discardDatabase(of: shop, for: nil) }
            for shop in [1, 2, 1] { world.visit(shop) }
            return world.isSynced(0)
        },
        Script(.comparedUntil, nodes: 3, "a replaced disk is awaited no more after the office's next start") { world in
            world.found(0..<3)
            for index in 0..<3 { world.kill(index) }
            world.discardDatabase(of: 2, for: nil)
            for _ in 0..<2 {
                world.restartOfficeAlone()
                for shop in [1, 2] { world.visit(shop) }
            }
            return world.isSynced(0)
        },
        Script(.sweep, nodes: 3, "the middle of a chain sweeps, although it has the highest id") { world in
            world.leaseRecord()
            let ends: [Int] = world.nodes.sorted { $0.nodeID < $1.nodeID }.map(\.index)
            world.network.cut(ends[0], ends[1])
            world.network.cut(ends[1], ends[0])
            return world.reach(within: .seconds(30), every: .milliseconds(200)) { !$0.officeHasLease }
        },
        Script(.sweep, nodes: 5, "one node walks and sweeps while all run, and none once the work is done") { world in
            world.found(0..<5)
            for number in 1...30 as ClosedRange<Int64> {
                world.write(
                    .create(text: "x"), keys: ["things/\(number)"], on: 0, timeToLive: .milliseconds(number * 1_000))
            }
            world.run(seconds: 40)
            let comparers: Int = world.nodes.count { $0.process?.core.replication.hasComparisons == true }
            world.run(seconds: 10)
            let walkCount: Int = world.startedWalkCount
            world.run(seconds: 20)
            return world.sessions.sweeps.count == 30 && comparers == 1 && world.startedWalkCount == walkCount
        },
    ]
}

extension ReplicationEngine {
    fileprivate var hasComparisons: Bool { peers.allSatisfy { ledger[$0.nodeID]?.comparison != nil } }
}

extension World {
    fileprivate var awaitedByOffice: [Awaited] { nodes[0].process?.core.replication.awaited ?? [] }
    fileprivate var officeHasLease: Bool { nodes[0].replica.visible("things/lease") != nil }
    fileprivate var startedWalkCount: Int {
        nodes.compactMap { $0.process?.core.replication.stats.startedReconciliations }.reduce(0, +)
    }

    fileprivate func restartOfficeAlone() {
        for index in nodes.indices { kill(index) }
        start(0)
        run(seconds: 10)
    }

    /// The shop serves for two seconds.
    fileprivate func visit(_ shop: Int) {
        start(shop)
        require("an open shop") { $0.isServing(shop) }
        run(seconds: 2)
        kill(shop)
        run(seconds: 10)
    }

    /// These shops run without a link to the office.
    fileprivate func apart(_ shops: [Int], _ body: () -> Void) {
        cut([0])
        for shop in shops { start(shop) }
        require("open shops") { shops.allSatisfy($0.isServing) }
        body()
        run(seconds: 2)
        for shop in shops { kill(shop) }
        mend([0])
    }
}
