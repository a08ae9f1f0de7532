internal import Transport

/// Machines without a battery for their clock.
extension Chaos {
    /// See `Faults.clockBoots`. Half of the time the other machines lose power too, and their clocks run on.
    func bootWithWrongClocks(_ world: World) {
        guard world.now >= world.closingEnd else { return }
        if world.chance(faults.closingTimes) { return switchOffInTurn(world) }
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

    /// See `Faults.closingTimes`. No clock is set before the tills have spent some time together.
    private func switchOffInTurn(_ world: World) {
        let closing: Duration = .seconds(20)
        let morning: Duration = closing + Self.longestLeave + .seconds(1)
        let alone: Duration = .seconds(16)
        let shareIn1970: Double = world.chance(0.5) ? 1 : 0.3
        world.closingEnd = world.now + morning + alone
        for node in world.nodes {
            let stop: Duration = world.generator.duration(in: .zero...closing)
            let isTill: Bool = world.astray.contains(node.index)
            let delay: Duration = world.generator.duration(in: .zero ... .seconds(8))
            world.perform(in: stop) { $0.leave(node.index) }
            world.perform(in: stop + Self.longestLeave) { world in
                world.kill(node.index)
                guard isTill else { return }
                node.clock.bootMilliseconds = world.chance(shareIn1970) ? 0 : node.clock.milliseconds(at: world.now)
            }
            world.perform(in: isTill ? morning + delay / 4 : morning + alone + delay) { $0.start(node.index) }
            if isTill { setRight(node, after: morning + alone + delay, in: world) }
        }
    }

    func setRight(_ node: SimulatedNode, after delay: Duration, in world: World) {
        world.perform(in: delay) { world in
            guard node.clock.bootMilliseconds == nil else { return setRight(node, after: .seconds(2), in: world) }
            node.clock.offsetMilliseconds = 0
            world.say("\(node.name) gets the true time")
        }
    }
}
