import ACSCluster
import ACSReplicatedData
import ACSReplication
@testable import ACSSimulation
import Transport

extension Script {
    static let versions: [Script] = [
        Script(.commonVersion, nodes: 3, store: .sqlite, "members that take turns begin version 5 after the last one") {
            world in
            for node in world.nodes { node.versions = 4...4 }
            world.found(0..<3)
            for index in 0..<3 { world.kill(index) }
            for index in [0, 1] { world.restart(index, speaking: WireVersion.supported) }
            guard world.holds(seconds: 20, { !$0.hasDeltasVersion(0) && !$0.hasDeltasVersion(1) }) else { return false }
            for (stopped, started) in [(1, 2), (2, 1)] {
                world.kill(stopped)
                for index in [0, started] { world.restart(index, speaking: WireVersion.supported) }
                let hasBegun: Bool = world.reach(within: .seconds(30)) {
                    $0.hasDeltasVersion(0) && $0.hasDeltasVersion(started)
                }
                guard hasBegun else { return false }
            }
            return true
        },
        Script(.commonVersion, nodes: 5, "new nodes of both releases use version 4 beside a stopped replica of it") {
            world in
            for index in [2, 4] { world.nodes[index].versions = 4...4 }
            world.found(0..<3)
            world.leave(2)
            world.run(seconds: 3)
            for index in 0..<2 { world.crash(index, downTime: .zero) }
            for index in [3, 4] {
                world.start(index)
                guard world.holds(seconds: 20, { world in !(0..<5).contains { world.hasDeltasVersion($0) } }),
                    world.isServing(index)
                else { return false }
            }
            world.upgradeAll()
            return world.reach(within: .seconds(30)) { $0.hasDeltasVersion(0) }
        },
        Script(.commonVersion, nodes: 3, "version 5 pauses for an old node that joins before its first record") {
            world in
            world.removedSeeds = [2]
            world.found(0..<2)
            let hasBegun: Bool = world.reach(within: .seconds(20)) { $0.hasDeltasVersion(0) }
            guard hasBegun else { return false }
            world.restart(2, speaking: 4...4)
            world.run(seconds: 15)
            guard world.isSynced(2) else { return false }
            world.leave(2)
            return world.holds(seconds: 60) { !$0.hasDeltasVersion(0) && !$0.hasDeltasVersion(1) }
        },
    ]
}

extension World {
    fileprivate func hasDeltasVersion(_ index: Int) -> Bool {
        nodes[index].process?.core.replication.isCommon(WireVersion.deltas) == true
    }
}
