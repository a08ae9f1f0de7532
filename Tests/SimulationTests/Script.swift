import ACSCluster
import ACSMembership
import ACSReplicatedData
import ACSReplication
@testable import ACSSimulation
import Transport

/// A fixed history that random faults seldom make. The seed decides delays and ids.
struct Script: Sendable, CustomStringConvertible {
    let mechanism: Mechanism
    let nodeCount: Int
    let store: StoreKind
    let transport: TransportKind
    /// The promise that `play` tries.
    let promise: String
    /// Returns whether the promise was kept.
    let play: @Sendable (World) -> Bool

    var description: String { "\(mechanism): \(promise)" }

    init(
        _ mechanism: Mechanism, nodes: Int, store: StoreKind = .memory, transport: TransportKind = .udp,
        _ promise: String,
        play: @escaping @Sendable (World) -> Bool
    ) {
        (self.mechanism, nodeCount, self.store, self.promise, self.play) = (mechanism, nodes, store, promise, play)
        self.transport = transport
    }

    func world(isOff: Bool, seed: UInt64) -> World {
        var options = WorldOptions()
        (options.nodeCount, options.without) = (nodeCount, isOff ? [mechanism] : [])
        (options.store, options.transport) = (store, transport)
        options.replication.gcInterval = .seconds(1)
        // Otherwise the checkers would expect every write everywhere within 2 s.
        options.faults.duplication = 0.01
        return World(options, seed: seed)
    }

    static let all: [Script] =
        duplicates + foundings + oldFiles + outsideWrites + edits + records + creates + sessions + deployments
        + halfOpenLinks + batches + compactions + deltas + deletes + turns + returns + repeats + declarations
        + tills + hubs + sites + rounds + newDatabases + earlySending + [copyHold, lifeHold]

    private static let records: [Script] = [
        Script(.fieldDrop, nodes: 2, "a node that has missed a delete and a create brings no old field back") { world in
            world.found(0..<2)
            for kind in [WriteKind.create(text: "old"), .update(text: nil, completed: true)] {
                world.write(kind, key: "things/one", on: 0)
                world.run(seconds: 1)
            }
            world.kill(0)
            world.nodes[1].declaration = .textOnly
            for kind in [WriteKind.delete, .create(text: "new")] {
                world.write(kind, key: "things/one", on: 1)
                world.run(seconds: 5)
            }
            world.start(0)
            world.run(seconds: 10)
            world.checkData()
            return world.violations.isEmpty && world.nodes[0].replica.visible("things/one")?.completed?.value == false
        },
        Script(.fieldDrop, nodes: 2, "a late edit of a deleted todo does not show in its successor") { world in
            world.found(0..<2)
            world.write(.create(text: "old"), key: "one", on: 0)
            world.run(seconds: 1)
            world.cut([1])
            for (kind, node) in [
                (WriteKind.delete, 1), (.create(text: "new"), 1), (.update(text: "late", completed: true), 0),
            ] {
                world.write(kind, key: "one", on: node)
                world.run(seconds: 0.5)
            }
            world.mend([1])
            world.run(seconds: 20)
            world.checkData()
            return world.violations.isEmpty
                && world.nodes.allSatisfy { $0.replica.visible("one")?.text?.value == "new" }
        },
        Script(.shareWriter, nodes: 3, "a node on an old file overwrites none of its increments behind a cut") {
            world in
            world.found(0..<3)
            world.write(.create(text: "first"), key: "things/one", on: 2)
            world.run(seconds: 1)
            let snapshot = world.nodes[2].replica.copy(seed: 1)
            world.write(.update(text: "forgotten", completed: nil), key: "things/one", on: 2)
            world.run(seconds: 1)
            world.cut([2])
            world.discardDatabase(of: 2, for: snapshot)
            world.start(2)
            world.require("an open node") { $0.isServing(2) }
            world.write(.update(text: "last", completed: nil), key: "things/one", on: 2)
            world.run(seconds: 1)
            world.mend([2])
            world.require("equal replicas") { $0.isWhole && $0.areEqual }
            return world.counts(increments: 3, of: "things/one")
        },
        Script(.parts, nodes: 2, "a record of 2 MiB reaches the other node") { world in
            let (key, text) = (RowKey(.record, "things/large"), String(repeating: "x", count: FieldValue.maxBytes))
            var file = MemoryReplica(nodeID: world.nodes[0].nodeID, cluster: world.nodes[0].replica.cluster)
            let values = (0..<32).map { (ArraySlice("f\($0)".utf8), FieldValue(.string(text))) }
            let row = file.write([RecordWrite(.create, key, values)], at: world.reading(world.nodes[0])).first?.new
            world.nodes[0].replica = MemoryDatabase(file)
            for index in 0..<2 { world.start(index) }
            return world.reach(within: .seconds(20)) { $0.nodes[1].replica.rows[key.text] == row }
        },
    ]

    private static let outsideWrites: [Script] = [
        Script(.audit, nodes: 2, store: .sqlite, "a todo that no trigger has logged reaches the other node") { world in
            world.found(0..<2)
            let write = OutsideWrite(key: ByteString("unlogged"), kind: .create(text: "x"), before: nil, at: world.now)
            let sql = """
                INSERT INTO todos (extern_id, todo, created_at) VALUES ('unlogged', 'x', '2026-01-01T00:00:00.000Z');
                DELETE FROM acs_changes
                """
            world.require("the insert") { $0.nodes[0].files?.runOutside(sql, making: []) == true }
            world.ledger.allow(write, by: world.nodes[0].nodeID)
            return world.reach(within: .seconds(10)) { $0.nodes[1].replica.visible("unlogged") != nil }
        },
        Script(.editFirst, nodes: 2, store: .sqlite, "an edit that waits behind many outlives a peer's write") {
            world in
            for node in world.nodes { node.files?.declaration.next = .whole }
            world.found(0..<2)
            world.require("the create") { $0.write(.create(text: "x"), key: "things/one", on: 0) }
            world.run(seconds: 2.5)
            let key = ByteString("things/one")
            let write = OutsideWrite(
                key: key, kind: .update(text: "sql", completed: nil), before: world.nodes[0].files?.rows[key]?.todo,
                at: world.now)
            let sql = """
                WITH n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 2000) INSERT INTO things (id) SELECT i FROM n;
                DELETE FROM things WHERE id <> 'one'; UPDATE things SET text = 'sql'
                """
            world.require("the edit") { $0.nodes[0].files?.runOutside(sql, making: []) == true }
            world.ledger.allow(write, by: world.nodes[0].nodeID)
            world.write(.update(text: nil, completed: true), key: "things/one", on: 1)
            world.run(seconds: 5)
            return world.nodes.allSatisfy { $0.files?.rows[key]?.todo.text?.value == ByteString("sql") }
        },
    ]

    private static let duplicates: [Script] = [
        Script(.startHold, nodes: 4, "a node with the name of a running one never serves") { world in
            world.found(0..<3)
            world.nodes[3].takeName(of: world.nodes[2])
            world.start(3)
            return world.holds(seconds: 12) { !$0.isServing(3) }
        },
        Script(.copyWatch, nodes: 4, "a copy that has opened behind a cut gives way to its original") { world in
            world.found(0..<3)
            world.cut([3])
            world.discardDatabase(of: 3, for: world.nodes[2].replica.copy(seed: 1))
            world.nodes[3].isCopy = true
            world.start(3)
            return world.givesWayAfterCut(3, to: 2)
        },
        Script(.lostName, nodes: 5, "a node that was replaced behind a cut gives way to its successor") { world in
            world.found(0..<4)
            world.cut([3])
            world.run(seconds: 15)
            world.nodes[4].takeName(of: world.nodes[3])
            world.start(4)
            return world.givesWayAfterCut(3, to: 4)
        },
    ]

    private static let foundings: [Script] = [
        Script(.belonging, nodes: 5, "a new node at the address of another cluster's member joins its seeds") { world in
            world.removedSeeds = [0, 1]
            world.found(2..<5, hasTodo: false)
            world.removedSeeds = [2]
            world.found(0..<2, hasTodo: false)
            world.discardDatabase(of: 4, for: nil)
            for index in 0..<2 { world.pause(index, for: .milliseconds(900)) }
            world.start(4)
            return world.reach(within: .seconds(5)) { $0.nodes[4].replica.cluster == $0.nodes[0].replica.cluster }
        },
        Script(.callBack, nodes: 5, "a wiped node whose seeds are down gets the data from a node that probes it") {
            world in
            world.found(0..<5)
            for index in 0..<3 { world.kill(index) }
            world.run(seconds: 6)
            world.wipe(3..<4)
            return world.reach(within: .seconds(3)) { $0.nodes[3].replica.visible("todo") != nil }
        },
        Script(.foundingDelay, nodes: 4, "seeds that come back empty join the running node with the data") { world in
            world.found(0..<4)
            world.wipe(0..<3, downSeconds: 20)
            return world.becomesOneCluster()
        },
        Script(.foundingHold, nodes: 5, "new nodes that lose one of them in a cut found no cluster of their own") {
            world in
            world.found(0..<5)
            world.cut([4])
            world.wipe(0..<4)
            world.run(seconds: 3)
            world.mend([4])
            world.cut([3, 4])
            world.run(seconds: 20)
            world.mend([3, 4])
            return world.becomesOneCluster()
        },
        Script(.silentSeeds, nodes: 3, "new nodes wait for a seed that has crashed behind a cut") { world in
            world.found(0..<3)
            world.cut([2])
            world.wipe(0..<2)
            world.run(seconds: 12)
            world.crash(2, downTime: .seconds(15))
            world.mend([2])
            return world.becomesOneCluster()
        },
    ]

    private static let oldFiles: [Script] = [
        Script(.branches, nodes: 3, "an old file deletes nothing in a backup that was restored as a new cluster") {
            world in
            let (old, wall) = (world.nodes[2].replica.cluster, world.reading(world.nodes[2]))
            var files = [old.branched(1).founded, old.branched(1).founded, old].enumerated().map { index, cluster in
                MemoryReplica(nodeID: world.nodes[index].nodeID, cluster: cluster, without: world.options.without)
            }
            let todos = [files[2].create("todo", text: "x", at: wall)].compactMap { $0 }
            _ = files[2].delete("todo", at: wall)
            for index in 0..<3 {
                _ = files[index].merge(todos, from: Watermark(), at: wall)
                world.nodes[index].replica = MemoryDatabase(files[index])
                world.start(index)
            }
            // The checkers take all nodes for one cluster, but the branches rightly give each other up.
            defer { world.violations.removeAll { [.falseSuspicion, .falseFailure].contains($0.checker) } }
            return world.holds(seconds: 10) { $0.nodes[0].replica.visible("todo") != nil }
        },
        Script(.floorDrop, nodes: 4, "a snapshot from before its join, which has collected alone, costs no todo") {
            world in
            let snapshot = world.nodes[3].replica.copy(seed: 1)
            world.found(0..<4)
            world.cut([3])
            world.discardDatabase(of: 3, for: snapshot)
            world.removedSeeds = [0, 1, 2]
            world.start(3)
            for kind in [WriteKind.create(text: "x"), .delete] {
                world.run(seconds: 1)
                world.write(kind, key: "short-lived", on: 3)
            }
            world.require("a round") { !$0.nodes[3].replica.gc.state.watermark.isEmpty }
            world.removedSeeds = []
            world.mend([3])
            world.crash(3, downTime: .zero)
            return world.becomesOneCluster()
        },
    ]
}

extension World {
    func run(seconds: Double) { run(until: now + .seconds(seconds)) }

    func holds(seconds: Int, _ condition: (World) -> Bool) -> Bool {
        !reach(within: .seconds(seconds)) { !condition($0) }
    }

    /// Whether clients have sent this many increments to the record, and each node shows their sum.
    func counts(increments count: Int, of key: ByteString) -> Bool {
        let amounts = Array((tallies.entries[key] ?? [:]).keys)
        return amounts.count == count
            && nodes.allSatisfy { $0.replica.rows[key]?.record?[Things.count].count == amounts.reduce(0, +) }
    }

    /// Waits for a step that the script builds on.
    func require(_ step: String, _ condition: (World) -> Bool) {
        if !reach(within: .seconds(30), every: .milliseconds(100), condition) {
            violate(.notWhole, "no sign of \(step)")
        }
    }

    /// These nodes found a cluster, and the last of them creates `todo`.
    func found(_ indices: Range<Int>, hasTodo: Bool = true) {
        for index in indices { start(index) }
        require("a founding") { _ in indices.allSatisfy { isServing($0) && nodes[$0].replica.cluster.isFounded } }
        if hasTodo { write(.create(text: "x"), key: "todo", on: indices.upperBound - 1) }
        run(seconds: 3)
    }

    fileprivate func wipe(_ indices: Range<Int>, downSeconds: Double = 0) {
        for index in indices { discardDatabase(of: index, for: nil) }
        run(seconds: downSeconds)
        for index in indices { start(index) }
    }

    fileprivate func becomesOneCluster() -> Bool {
        reach(within: .seconds(30), every: .milliseconds(100)) { $0.isWhole && $0.areSynced && $0.haveAll("todo") }
    }

    /// Ends the cut around `index` when both nodes have served for a while.
    fileprivate func givesWayAfterCut(_ index: Int, to other: Int) -> Bool {
        run(seconds: 12)
        require("two serving nodes") { $0.isServing(index) && $0.isServing(other) }
        mend([index])
        run(seconds: 8)
        return holds(seconds: 5) { !$0.isServing(index) && $0.isServing(other) }
    }
}
