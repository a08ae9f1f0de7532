internal import ACSMembership
internal import Transport

/// What operators and machines do to nodes: new names, new addresses, lost disks, and nodes that go for good.
extension Chaos {
    private static let restart: ClosedRange<Duration> = .zero...(.seconds(2))

    /// Restarts a node under another name, with its database and its address. Later it is renamed once more, to its
    /// first name or a new one.
    func rename(_ world: World) {
        let node = world.nodes[world.pick(0..<world.nodes.count)]
        rename(node, in: world)
        world.perform(in: world.generator.duration(in: faults.downTime) + .seconds(2)) { world in
            rename(node, in: world)
        }
    }

    private func rename(_ node: SimulatedNode, in world: World) {
        // The name of the hub is that of its site, which its database keeps.
        guard let process = node.process, !process.isLeaving, node.place?.isHub != true else { return }
        world.kill(node.index)
        let name = node.name
        node.rename(isBack: world.chance(0.5))
        world.say("\(name) is \(node.name) from now on")
        world.perform(in: world.generator.duration(in: Self.restart)) { $0.start(node.index) }
    }

    /// Restarts two nodes at each other's addresses.
    func swapAddresses(_ world: World) {
        let (first, second) = pair(world)
        guard first != second, world.canMove(first), world.canMove(second), world.hasSeed(besides: [first, second])
        else {
            return
        }
        world.swapNodes(first, second)
        for index in [first, second] {
            world.perform(in: world.generator.duration(in: Self.restart)) { $0.start(index) }
        }
    }

    /// Gives a machine a new address, unless the seeds are addresses and it is one of them.
    func changeAddress(_ world: World) {
        let index = world.pick(0..<world.nodes.count)
        if world.hasHostName || !world.isSeed(index) { world.changeAddress(of: index) }
    }

    /// A process dies and its disk is lost. The node starts again with an empty database.
    func loseDisk(_ world: World) {
        let index = world.pick(0..<world.nodes.count)
        guard world.hasSeed(besides: [index]) else { return }
        world.discardDatabase(of: index, for: nil)
        world.perform(in: world.generator.duration(in: faults.downTime)) { $0.start(index) }
    }

    /// A node goes for good, without a farewell or a replacement. At least two others stay, one of them a seed.
    func goForGood(_ world: World) {
        let index = world.pick(0..<world.nodes.count)
        let others = world.present.filter { $0.index != index }
        guard others.count >= 2, others.contains(where: { world.isSeed($0.index) }), !world.nodes[index].isGone else {
            return
        }
        world.goForGood(index)
    }

    /// The seeds go for good once the nodes know each other. At least two nodes stay.
    func loseSeeds(_ world: World) {
        world.perform(in: .seconds(2)) { world in
            for index in 0..<min(World.seedCount, world.nodes.count - 2) { world.goForGood(index) }
        }
    }

    /// Starts a node that reaches no other, until it has stopped waiting for them. It may have lost its disk before.
    func startAlone(_ world: World) {
        let index = world.pick(0..<world.nodes.count)
        let time =
            world.membershipConfiguration.joining.joinTimeout
            + world.generator.duration(in: .seconds(1)...(.seconds(8)))
        cut(world.nodes.indices.filter { $0 != index }.flatMap { [($0, index), (index, $0)] }, for: time, in: world)
        if world.chance(0.3), world.hasSeed(besides: [index]) {
            world.discardDatabase(of: index, for: nil)
        } else {
            world.kill(index)
        }
        world.start(index)
    }

    /// Stops the target and starts it on a copy of the source's database. Two nodes must not run on copies of one
    /// database, so the operator soon gives the target a new one.
    func copyDatabase(_ world: World) {
        let (source, other) = pair(world)
        // A node refuses the database of another separate site.
        let neighbours: [SimulatedNode] = world.nodes.filter {
            $0.index != source && $0.place?.site == world.nodes[source].place?.site
        }
        guard let target = (neighbours.first { $0.index == other } ?? neighbours.first)?.index else { return }
        world.discardDatabase(of: target, for: nil)
        world.nodes[target].replica = world.copyDisk(of: world.nodes[source])
        world.nodes[target].isCopy = true
        // The copy takes the place of the machine's database, and is no further replica.
        world.nodes[target].isMember = false
        world.excuses.unreliable[world.nodes[source].nodeID] = .oldFile
        world.start(target)
        world.perform(in: world.generator.duration(in: faults.downTime)) { world in
            if world.nodes[target].isCopy { world.replaceCopy(target) }
        }
    }

    func restoreBackup(_ world: World) {
        let index = world.pick(0..<world.nodes.count)
        let node = world.nodes[index]
        guard !node.isCopy else { return }
        let backup = world.copyDisk(of: node)
        let (id, isDamaged) = (node.nodeID, node.disk.isDamaged)
        world.perform(in: world.generator.duration(in: faults.downTime)) { world in
            guard node.nodeID == id, !node.isCopy else { return }
            world.discardDatabase(of: index, for: backup)
            (node.disk.isDamaged, node.disk.needsRestart) = (isDamaged, isDamaged)
            world.start(index)
        }
    }
}

extension World {
    /// All nodes but those that are gone for good.
    var present: [SimulatedNode] { nodes.filter { !$0.isGone } }

    /// Whether a seed is left besides these nodes. Without one the nodes only have the members and addresses that their
    /// databases remember, which a fault must not take away.
    func hasSeed(besides indices: [Int]) -> Bool {
        present.contains { isSeed($0.index) && !indices.contains($0.index) }
    }

    /// Separate sites cannot do without their hub, so its operator would replace it.
    fileprivate func goForGood(_ index: Int) {
        guard nodes[index].place?.isHub != true else { return }
        say("\(nodes[index].name) is gone for good")
        discardDatabase(of: index, for: nil)
        nodes[index].isGone = true
    }

    /// Whether no fault of its database or disk is under way. Such a fault ends at the node's index, but the database
    /// moves.
    fileprivate func canMove(_ index: Int) -> Bool {
        let (node, disk) = (nodes[index], nodes[index].disk)
        guard let process = node.process, !process.isLeaving else { return false }
        return !node.isCopy && !disk.isFull && !disk.isFailing && !disk.isDamaged && !disk.isSpoilt
    }

    /// Swaps names and databases of two hosts. Addresses and wall clocks stay with the hosts.
    func swapNodes(_ first: Int, _ second: Int) {
        let (one, other) = (nodes[first], nodes[second])
        say("\(one.name) and \(other.name) change places")
        kill(first)
        kill(second)
        one.swapContents(with: other)
        (lastTimes[first], lastTimes[second]) = (lastTimes[second], lastTimes[first])
        (lastStarts[first], lastStarts[second]) = (lastStarts[second], lastStarts[first])
    }
}
