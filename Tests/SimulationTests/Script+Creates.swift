import ACSReplicatedData
@testable import ACSSimulation
import Transport

/// The increments of a script are 1, 2, 3 and so on.
extension Script {
    static let creates: [Script] = [
        Script(.collectedKeys, nodes: 3, "the delete of another record keeps no two creates apart") { world in
            world.createBesideEvicted(restarts: false)
            return world.ends(counting: 1 + 2, rescued: [])
        },
        Script(.presumedEnds, nodes: 3, "a record that may have been deleted is rescued") { world in
            world.createBesideEvicted(restarts: true)
            return world.ends(counting: 2, rescued: [1])
        },
        Script(.conflicts, nodes: 2, "a value that loses to a concurrent write leaves a conflict") { world in
            world.found(0..<2)
            world.create(on: 0)
            world.run(seconds: 1)
            world.cut([1])
            for index in 0..<2 {
                world.write(.update(text: "of \(index)", completed: nil), key: World.recordKey, on: index)
                world.run(seconds: 1)
            }
            world.mend([1])
            world.require("equal replicas") { $0.isWhole && $0.areEqual && $0.isQuiet }
            return world.nodes[0].replica.rows.values.contains { Conflict.isKey($0.key) }
        },
        Script(.unseenExpiry, nodes: 3, "a create after an expiry behind a cut begins anew") { world in
            world.found(0..<3)
            world.cut([2])
            world.create(on: 2, timeToLive: .milliseconds(2_000))
            world.run(seconds: 5)
            world.create(on: 0)
            return world.ends(counting: 2, rescued: [])
        },
    ]
}

extension World {
    fileprivate static let recordKey: String = "things/day"

    fileprivate func create(on index: Int, timeToLive: TimeToLive? = nil) {
        write(.create(text: "of \(index)"), keys: [Self.recordKey], on: index, timeToLive: timeToLive)
        run(seconds: 0.5)
    }

    fileprivate func collectDelete(of key: String) {
        write(.delete, key: key, on: 0)
        require("a round") { $0.nodes[0].replica.rows[ByteString(key)] == nil }
    }

    /// Node 2 creates the record behind a cut. The others evict it, collect a delete, and create the record too.
    fileprivate func createBesideEvicted(restarts: Bool) {
        found(0..<3)
        cut([2])
        create(on: 2)
        run(seconds: 10)
        evict(nodes[2].nodeID, on: 0)
        collectDelete(of: "todo")
        if restarts {
            kill(0)
            start(0)
            require("an open node") { $0.isServing(0) }
        }
        create(on: 0)
    }

    fileprivate func ends(counting sum: Int64, rescued: [Int64]) -> Bool {
        network.mendAll(at: now)
        require("equal replicas") { $0.isWhole && $0.areEqual && $0.areSynced }
        checkData()
        let key: RowKey = Things.key(ByteString(Self.recordKey))
        return nodes[0].replica.rows[key.text]?.record?[Things.count].count == sum
            && nodes.compactMap { $0.replica.rescued(key)?[Things.count].count } == rescued
    }
}
