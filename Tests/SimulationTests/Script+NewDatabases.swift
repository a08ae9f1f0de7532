import ACSCluster
import ACSReplicatedData
import ACSReplication
@testable import ACSSimulation
import Transport

/// Nodes that declare collections, and start with new databases.
extension Script {
    static let newDatabases: [Script] = [
        Script(.firstMeeting, nodes: 3, "two wiped nodes stay closed until the member with the data is back") { world in
            world.declareCollections()
            world.found(0..<3)
            world.kill(2)
            for index in 0..<2 { world.discardDatabase(of: index, for: nil) }
            for index in 0..<2 { world.start(index) }
            guard world.keepsClosed(0..<2) else { return false }
            world.crash(0, downTime: .zero)
            guard world.keepsClosed(0..<2) else { return false }
            world.start(2)
            return world.opensWithTodo(0..<2)
        },
        Script(.firstMeeting, nodes: 6, "wiped nodes find the one member with data among them, while another is down") {
            world in
            world.declareCollections()
            world.found(0..<6)
            // The first three nodes are the seeds.
            for index in 0..<2 { world.kill(index) }
            for index in 2..<6 { world.discardDatabase(of: index, for: nil) }
            for index in 2..<6 { world.start(index) }
            guard world.keepsClosed(2..<6) else { return false }
            world.start(0)
            return world.opensWithTodo(2..<6)
        },
        Script(.firstMeeting, nodes: 3, "a new cluster opens with its last node, and then each node opens alone") {
            world in
            world.declareCollections()
            for index in 0..<2 {
                world.start(index)
                guard world.keepsClosed(0..<index + 1) else { return false }
            }
            world.start(2)
            world.require("a synced cluster") { $0.areSynced }
            world.run(seconds: 1)
            for index in 0..<3 { world.kill(index) }
            world.start(0)
            return world.reach(within: .seconds(15)) { $0.isServing(0) }
        },
    ]
}

extension World {
    fileprivate func declareCollections() { for node in nodes { node.newDatabase = .waits } }

    /// For longer than the time-outs of the join and of the first sync together.
    fileprivate func keepsClosed(_ indices: Range<Int>) -> Bool {
        holds(seconds: 45) { !indices.contains(where: $0.isServing) }
    }

    /// Whether all of them open, and none before it has the todo.
    fileprivate func opensWithTodo(_ indices: Range<Int>) -> Bool {
        func isEarly(_ index: Int) -> Bool { isServing(index) && nodes[index].replica.visible("todo") == nil }
        let hasEnded = reach(within: .seconds(60)) { _ in
            indices.contains(where: isEarly) || indices.allSatisfy(isServing)
        }
        return hasEnded && !indices.contains(where: isEarly)
    }
}
