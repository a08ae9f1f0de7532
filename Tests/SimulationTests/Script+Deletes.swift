import ACSReplicatedData
@testable import ACSSimulation
import Transport

/// The increments of a script are 1, 2, 3 and so on.
extension Script {
    static let deletes: [Script] = [
        Script(.tombstoneRetention, nodes: 3, "an evicted node that lacks the floor merges like a member") { world in
            world.tombstoneRetention = .seconds(30)
            world.found(0..<3)
            world.take(.create(text: "old"), "things/deleted", on: 0)
            world.take(.delete, "todo", on: 0)
            world.run(seconds: 18)
            world.cutAndEvict([2])
            world.take(.create(text: "away"), "things/both", on: 2)
            world.take(.delete, "things/deleted", on: 0)
            world.awaitCollection(of: "todo")
            world.run(seconds: 4)
            world.take(.create(text: "here"), "things/both", on: 0)
            world.reunite()
            return world.stats.entries > 0 && world.stats.rescued == 0 && world.counts(increments: 2, of: "things/both")
        },
        Script(.tombstoneRetention, nodes: 3, "the retention of a late delete counts from its arrival") { world in
            world.tombstoneRetention = .seconds(15)
            world.found(0..<3)
            world.cut([2])
            world.take(.delete, "todo", on: 2)
            world.run(seconds: 25)
            world.reunite()
            let isKept: Bool = world.holds(seconds: 12) { $0.stats.rounds == 0 }
            world.awaitCollection(of: "todo")
            return isKept
        },
        Script(.oldLives, nodes: 4, "a deleted record stays out of a later one") {
            $0.keepsLivesApart(of: "things/one", isOldLater: false)
        },
        Script(.oldLives, nodes: 4, "a deleted record stays out of an earlier one") {
            $0.keepsLivesApart(of: "things/one", isOldLater: true)
        },
        Script(.oldLives, nodes: 4, "a deleted todo replaces no earlier one") {
            $0.keepsLivesApart(of: "milk", isOldLater: true)
        },
    ]
}

extension World {
    fileprivate func take(_ kind: WriteKind, _ key: String, on index: Int) {
        require("a write to \(key)") { $0.write(kind, key: key, on: index) }
        run(seconds: 0.5)
    }

    fileprivate func cutAndEvict(_ indices: [Int]) {
        for index in indices { cut([index]) }
        run(seconds: 10)
        for index in indices { evict(nodes[index].nodeID, on: 0) }
    }

    fileprivate func awaitCollection(of key: String) {
        require("a round") { $0.nodes[0].replica.rows[ByteString(key)] == nil }
    }

    fileprivate func reunite() {
        network.mendAll(at: now)
        require("equal replicas") { $0.isWhole && $0.areEqual && $0.areSynced }
    }

    /// Node 3 creates the key outside of the cluster, and joins. Node 2 then brings a life that the cluster has deleted.
    fileprivate func keepsLivesApart(of key: String, isOldLater: Bool) -> Bool {
        found(0..<4)
        cut([3])
        if isOldLater { take(.create(text: "new"), key, on: 3) }
        take(.create(text: "old"), key, on: 0)
        take(.update(text: nil, completed: true), key, on: 0)
        cutAndEvict([2, 3])
        take(.delete, key, on: 0)
        awaitCollection(of: key)
        if !isOldLater { take(.create(text: "new"), key, on: 3) }
        let created: EncodedRow? = nodes[3].replica.rows[ByteString(key)]
        network.mendAll(at: now)
        cut([2])
        require("the return") { $0.nodes[3].replica.gc.state.watermark == $0.nodes[0].replica.gc.state.watermark }
        reunite()
        return nodes.allSatisfy { $0.replica.rows[ByteString(key)] == created } && stats.rescued == 1
    }
}
