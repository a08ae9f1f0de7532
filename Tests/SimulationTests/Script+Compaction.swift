import ACSReplicatedData
@testable import ACSSimulation
import Transport

extension Script {
    static let compactions: [Script] = [StoreKind.memory, .sqlite].flatMap { (store: StoreKind) -> [Script] in
        [
            Script(
                .setCompaction, nodes: 3, store: store,
                "a crowded set shrinks, and takes an evicted node's writes (\(store))"
            ) { world in
                world.found(0..<3)
                world.write(.create(text: "x"), key: "things/one", on: 0)
                world.run(seconds: 1)
                world.edit("stale", isAdded: true, on: 2)
                world.cut([2])
                world.edit("unseen", isAdded: true, on: 2)
                world.run(seconds: 15)
                world.evict(world.nodes[2].nodeID, on: 0)
                world.edit("stale", isAdded: false, on: 1)
                for number in 0..<RecordLimits.standard.crowdedCount {
                    world.edit("\(number)", isAdded: false, on: number % 2)
                }
                guard world.reach(within: .seconds(30), { $0.record(on: 1)?.entryCount ?? .max < 200 }) else {
                    return false
                }
                world.mend([2])
                world.require("equal replicas") { $0.isWhole && $0.areEqual }
                return world.record(on: 0)?[Things.tags] == StringSet(["unseen"]).value
            },
            Script(.keptRemovals, nodes: 3, store: store, "a removal beats an evicted node's addition (\(store))") {
                world in
                world.found(0..<3)
                world.write(.create(text: "x"), key: "things/one", on: 0)
                world.run(seconds: 1)
                world.cut([2])
                world.edit("0", isAdded: true, on: 2)
                world.run(seconds: 15)
                world.evict(world.nodes[2].nodeID, on: 0)
                for number in 0..<70 { world.edit("\(number)", isAdded: false, on: number % 2) }
                world.run(seconds: 30)
                world.mend([2])
                return world.reach(within: .seconds(90)) { $0.isWhole && $0.areEqual }
                    && world.record(on: 0)?[Things.tags] == StringSet().value
            },
            Script(.shareWriter, nodes: 3, store: store, "two clones that sell apart count each sale (\(store))") {
                world in
                world.found(0..<2)
                world.write(.create(text: "x"), key: "things/one", on: 1)
                world.run(seconds: 1)
                world.discardDatabase(of: 2, for: world.nodes[1].replica.copy(seed: 1))
                world.nodes[2].isCopy = true
                world.cut([1])
                world.write(.update(text: "y", completed: nil), key: "things/one", on: 1)
                world.run(seconds: 1)
                for _ in 0..<7 { world.sell(afterStartOf: 2) }
                world.run(seconds: 15)
                world.kill(2)
                world.mend([1])
                return world.reach(within: .seconds(40)) { $0.countsEachSale(9, on: 0) && $0.countsEachSale(9, on: 1) }
            },
            Script(.shareHandoff, nodes: 2, store: store, "twelve starts behind a cut leave nine shares (\(store))") {
                world in
                world.found(0..<2)
                world.write(.create(text: "x"), key: "things/one", on: 0)
                world.run(seconds: 1)
                world.cut([1])
                for _ in 0..<12 {
                    world.kill(1)
                    world.start(1)
                    world.require("an open node") { $0.isServing(1) }
                    world.write(.update(text: "y", completed: nil), key: "things/one", on: 1)
                    world.run(seconds: 1)
                }
                world.mend([1])
                return world.reach(within: .seconds(40)) { $0.areEqual && $0.record(on: 0)?.entryCount ?? .max <= 10 }
                    && world.counts(increments: 13, of: "things/one")
            },
        ]
    }

    static let lifeHold = Script(
        .lifeHold, nodes: 3, store: .sqlite, "no peer sweeps a record whose life a node has yet to extend"
    ) { world in
        world.leaseRecord()
        guard let last = world.nodes.max(by: { $0.nodeID < $1.nodeID }) else { return false }
        for life in [TimeToLive.milliseconds(3_000), .never] {
            last.files?.note(life, at: world.reading(last).milliseconds)
        }
        world.run(seconds: 20)
        return world.nodes.allSatisfy { $0.replica.rows["things/lease"]?.record?.isDeleted == false }
    }

    static let copyHold = Script(
        .copyHold, nodes: 3, store: .sqlite, "an element stays while a copy stands in for its node"
    ) {
        world in
        world.removedSeeds = [2]
        world.found(0..<2)
        world.write(.create(text: "x"), key: "things/one", on: 1)
        world.run(seconds: 1)
        world.discardDatabase(of: 2, for: world.nodes[1].replica.copy(seed: 1))
        world.nodes[2].isCopy = true
        world.cut([1])
        world.edit("unseen", isAdded: true, on: 1)
        world.run(seconds: 15)
        world.start(2)
        world.require("an open copy") { $0.isServing(2) }
        world.edit("later", isAdded: false, on: 2)
        // The copy hears of its original, which node 0 still does not reach.
        world.network.mend(1, 2, at: world.now)
        world.network.mend(2, 1, at: world.now)
        world.require("a copy that stands back") { !$0.isServing(2) }
        for number in 0..<70 { world.edit("\(number)", isAdded: false, on: 0) }
        world.run(seconds: 30)
        world.kill(2)
        world.mend([1])
        return world.reach(within: .seconds(60)) { $0.record(on: 0)?[Things.tags] == StringSet(["unseen"]).value }
    }
}

extension World {
    func record(on index: Int) -> UserRecord? { nodes[index].replica.rows["things/one"]?.record }

    /// Starts the node anew, and adds to the counter once the node serves.
    fileprivate func sell(afterStartOf index: Int) {
        kill(index)
        start(index)
        require("an open node") { $0.isServing(index) }
        write(.update(text: "y", completed: nil), key: "things/one", on: index)
        run(seconds: 1)
    }

    fileprivate func countsEachSale(_ count: Int, on index: Int) -> Bool {
        let amounts: [Int64] = Array((tallies.entries["things/one"] ?? [:]).keys)
        return amounts.count == count && record(on: index)?[Things.count].count == amounts.reduce(0, +)
    }

    func edit(_ element: String, isAdded: Bool, on index: Int) {
        var write = ClientWrite(
            key: "things/one", kind: .update(text: element, completed: nil), isConditional: false, askedAt: now)
        write.tally = Tally(amount: 0, tag: (element, isAdded))
        commit(.write(write), on: index)
        run(seconds: 0.1)
    }
}
