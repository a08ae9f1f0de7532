internal import Cluster
internal import Replication
internal import Transport

/// Nodes that leave the roster, and come back with old rows.
extension Chaos {
    /// A node is down or cut off, and the operator evicts it. Later the node is back, with its database.
    func evict(_ world: World) {
        let (index, other) = pair(world)
        guard index != other, world.hasSeed(besides: [index]) else { return }
        let time = world.generator.duration(in: faults.downTime) + .seconds(2)
        if world.chance(0.5) {
            world.crash(index, downTime: time)
        } else {
            cut(
                world.nodes.indices.filter { $0 != index }.flatMap { [($0, index), (index, $0)] }, for: time, in: world)
        }
        let node = world.nodes[index].nodeID
        world.perform(in: world.generator.duration(in: .zero...(.seconds(2)))) { $0.evict(node, on: other) }
    }

    /// A node leaves for good. The operator starts it again later, with its database.
    func retire(_ world: World) {
        let index = world.pick(0..<world.nodes.count)
        guard world.isServing(index), world.isQuiet(world.nodes[index]), world.hasSeed(besides: [index]) else { return }
        guard world.nodes[index].versions.hasCollection else { return }
        world.retire(index)
        world.perform(in: world.generator.duration(in: faults.downTime) + .seconds(8)) { $0.start(index) }
    }
}

extension World {
    /// What `evict --force` does on a running node.
    func evict(_ node: NodeID, on index: Int) {
        guard nodes[index].process != nil, nodes[index].versions.hasCollection, nodes[index].nodeID != node else {
            return
        }
        say("\(nodes[index].name) evicts \(node)")
        graveyard.expectsGuests = true
        var roster = nodes[index].replica.collection.state.roster
        roster.evict(node)
        commit(.collect(.amend(roster), for: nil), on: index)
    }

    /// What `leave` does: the node stops after a peer has confirmed, and stays if none does within 4 s.
    func retire(_ index: Int) {
        say("\(nodes[index].name) retires")
        graveyard.expectsGuests = true
        setRetiring(true, index)
        awaitRetirement(index, epoch: nodes[index].epoch, until: now + .seconds(4))
    }

    func setRetiring(_ isRetiring: Bool, _ index: Int) {
        feed(.retire(isRetiring), to: index)
        settle(index)
    }

    private func awaitRetirement(_ index: Int, epoch: Int, until end: EngineInstant) {
        guard nodes[index].epoch == epoch, let process = nodes[index].process else { return }
        if process.withCore({ $0.replication.isRetired }), !process.isPaused {
            checkHandOver(of: nodes[index])
            return leave(index)
        }
        guard now < end else { return setRetiring(false, index) }
        perform(in: .milliseconds(50)) { $0.awaitRetirement(index, epoch: epoch, until: end) }
    }

    /// Some changes arrive once more at one node, up to 20 s later. The sender must have met that node.
    func repeatLate(_ message: [UInt8], from node: SimulatedNode) {
        guard ReplicationMessage.number(of: message[...]) != nil, chance(options.faults.lateChanges) else { return }
        let (index, sender) = (pick(0..<nodes.count), node.address)
        let delay = generator.duration(in: .zero...(.seconds(20)))
        guard node.replica.collection.state.roster.knows(nodes[index].nodeID) else { return }
        perform(in: delay) {
            $0.deliver(changes: message, from: sender, to: index)
        }
    }

    func deliver(changes message: [UInt8], from sender: PeerAddress, to index: Int) {
        guard let process = nodes[index].process, !process.isPaused else { return }
        process.inbox.append(Arrival(message: message, sender: sender, delivery: .unicast))
        takeChanges(index)
        settle(index)
    }
}
