internal import ACSCluster
internal import Keys
internal import Transport

/// Operators who change the cluster key.
extension Chaos {
    /// `add`, `use` and `remove`, each on any running node. The operator heeds no answer, and sometimes uses force. Half of the
    /// time a rival removes the new key just when it comes into use.
    func rotateKeys(_ world: World) {
        world.rotationCount += 1
        let key = SimulatedKeys.all[world.rotationCount % (SimulatedKeys.all.count - 1)]
        let old = world.nodes[world.pick(0..<world.nodes.count)].keys.ring.first.name
        // A key that no node has counts as a new one.
        if !world.nodes.contains(where: { $0.keys.file.ring.keys.contains(key) || $0.process?.isRollingKeys == true }) {
            for node in world.nodes { node.keys.forgetExemptions(for: KeyName(of: key)) }
        }
        func command(_ change: KeyChange, in delay: Duration) {
            world.perform(in: delay) { world in
                let running = world.nodes.filter { $0.process != nil }
                guard let node = running.randomElement(using: &world.generator) else { return }
                world.rollKeys(change, on: node, isForced: world.chance(0.05))
            }
        }
        let pause = world.generator.duration(in: .milliseconds(50)...(.seconds(5)))
        command(.add(key), in: .zero)
        command(.use(KeyName(of: key)), in: pause)
        if world.chance(0.5) {
            command(.remove(KeyName(of: key)), in: pause + world.generator.duration(in: faults.delay))
        }
        command(.remove(old), in: pause * 2)
    }
}

extension World {
    /// The operator's `keys`, on a node that answers.
    func rollKeys(_ change: KeyChange, on node: SimulatedNode, isForced: Bool = false) {
        guard let process = node.process, !process.isPaused, process.held.isEmpty else { return }
        say("\(node.name) leads keys \(change) \(change.name)\(isForced ? " by force" : "")")
        exempt(from: change, ledBy: process.core, isForced: isForced)
        process.isRollingKeys = true
        order(.rollKeys(change, isForced: isForced || options.without.contains(.keyRefusals)), on: node.index)
    }

    /// Lets time pass until all commands on keys have ended.
    func awaitKeyCommands() {
        for _ in 0..<1_200 where present.contains(where: { $0.process?.isRollingKeys == true }) {
            run(until: now + .milliseconds(50))
        }
    }

    /// Where a node has missed a change, the operator repeats `add` and `use` on each node that needs it.
    func repairKeys() {
        awaitKeyCommands()
        guard areKeysSplit, let key = present[0].keys.ring.first.key else { return }
        for node in present where !node.keys.ring.keys.contains(key) {
            rollKeys(.add(key), on: node)
            awaitKeyCommands()
        }
        for node in present where node.keys.ring.first.key != key {
            rollKeys(.use(KeyName(of: key)), on: node, isForced: true)
            awaitKeyCommands()
        }
    }
}
