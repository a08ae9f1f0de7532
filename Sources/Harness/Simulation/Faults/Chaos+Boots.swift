internal import Transport

/// Machines without a battery for their clock.
extension Chaos {
    /// See `Faults.clockBoots`. Half of the time the other machines lose power too, and their clocks run on.
    func bootWithWrongClocks(_ world: World) {
        let isEverywhere: Bool = world.chance(0.5)
        let ahead: Int? = world.chance(0.4) ? world.astray.min() : nil
        let outage: Duration = world.generator.duration(in: .seconds(1) ... .seconds(12))
        for node in world.nodes where isEverywhere || world.astray.contains(node.index) {
            world.crash(node.index, .powerCut, downTime: outage + world.generator.duration(in: .zero ... .seconds(3)))
            guard world.astray.contains(node.index) else { continue }
            let last: Int64 = node.clock.milliseconds(at: world.now)
            node.clock.bootMilliseconds =
                node.index == ahead ? world.trueMilliseconds + 365 * World.day : world.chance(0.5) ? 0 : last
            setRight(node, after: world.generator.duration(in: .seconds(2) ... .seconds(25)), in: world)
        }
    }

    private func setRight(_ node: SimulatedNode, after delay: Duration, in world: World) {
        world.perform(in: delay) { world in
            guard node.clock.bootMilliseconds == nil else { return setRight(node, after: .seconds(2), in: world) }
            node.clock.offsetMilliseconds = 0
            world.say("\(node.name) gets the true time")
        }
    }
}
