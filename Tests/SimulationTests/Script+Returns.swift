import ACSReplicatedData
@testable import ACSSimulation
import Transport

/// Node 2 is away while the others change, and then returns.
extension Script {
    static let returns: [Script] = [
        Script(.resurrectionFilter, nodes: 3, "an evicted node brings back no todo whose delete is collected") {
            world in
            world.collectWithoutLastNode()
            world.start(2)
            return world.holds(seconds: 15) { world in (0..<2).allSatisfy { world.nodes[$0].replica.rows.isEmpty } }
        },
        Script(.guests, nodes: 3, "a node that rejoins after a sweep gives up what was collected") { world in
            world.collectWithoutLastNode()
            world.start(2)
            return world.reach(within: .seconds(30)) { $0.areSynced && $0.nodes[2].replica.rows.isEmpty }
        },
        Script(.secondPass, nodes: 5, "replicas that rejoin together do not hand a deleted record back and forth") {
            world in
            world.found(0..<5)
            world.cut([1])
            for index in 0..<2 { world.write(.create(text: "x"), key: "things/twice", on: index) }
            world.run(seconds: 1)
            world.mend([1])
            world.require("both creates") { $0.areSynced && $0.areEqual && $0.haveAll("things/twice") }
            world.cut([0])
            world.run(seconds: 15)
            for index in 1..<5 { world.evict(world.nodes[index].nodeID, on: 0) }
            world.write(.delete, key: "things/twice", on: 0)
            world.require("a round") { $0.nodes[0].replica.rows["things/twice"] == nil }
            world.mend([0])
            guard world.reach(within: .seconds(60), { $0.nodes.contains { $0.rescuedCount > 0 } }) else { return false }
            return world.reach(within: .milliseconds(250)) { $0.areSynced && $0.areEqual }
        },
        Script(.startWait, nodes: 3, "two empty nodes are not synced while the node with the data is cut off") {
            world in
            world.found(0..<3)
            world.cut([2])
            for index in 0..<2 { world.discardDatabase(of: index, for: nil) }
            for index in 0..<2 { world.start(index) }
            guard world.holds(seconds: 15, { !$0.isSynced(0) && !$0.isSynced(1) }) else { return false }
            world.mend([2])
            return world.reach(within: .seconds(30)) { $0.areSynced && $0.haveAll("todo") }
        },
    ]
}

extension World {
    /// All nodes get a todo and a record. The others evict node 2, and collect the todo's delete and the record's sweep.
    fileprivate func collectWithoutLastNode() {
        leaseRecord()
        kill(2)
        run(seconds: 10)
        evict(nodes[2].nodeID, on: 0)
        write(.delete, key: "todo", on: 0)
        require("a sweep and a round") { world in (0..<2).allSatisfy { world.nodes[$0].replica.rows.isEmpty } }
    }
}
