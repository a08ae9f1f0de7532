internal import ACSCluster
internal import ACSReplicatedData
internal import ACSReplication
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
        guard world.isServing(index), world.isDrained(world.nodes[index]), world.hasSeed(besides: [index]) else {
            return
        }
        if world.chance(0.8) { world.nodes[index].rescuedCount = 0 }
        world.retire(index)
        world.perform(in: world.generator.duration(in: faults.downTime) + .seconds(8)) { $0.start(index) }
    }
}

extension World {
    /// The operator's `evict` on a running node, by force unless the evicted database is gone.
    func evict(_ node: NodeID, on index: Int) {
        guard nodes[index].process != nil, nodes[index].nodeID != node else {
            return
        }
        let owner = present.first { $0.nodeID == node }
        let listed = nodes[index].replica.gc.state.roster.replicas.first { $0.nodeID == node }
        guard let name = listed?.name ?? owner?.name else { return }
        say("\(nodes[index].name) evicts \(name)")
        graveyard.expectsGuests = true
        let named: [NodeID] = nodes[index].replica.gc.state.roster.replicas.filter { $0.name == name }.map(\.nodeID)
        for id in [node] + named where id != nodes[index].nodeID { dismiss(id) }
        order(.evict(name, isForced: owner != nil), on: index)
    }

    /// The operator's `leave`.
    func retire(_ index: Int) {
        say("\(nodes[index].name) retires")
        graveyard.expectsGuests = true
        dismiss(nodes[index].nodeID)
        order(.retire, on: index)
    }

    /// Stops a node whose retirement is confirmed, as soon as it is not paused.
    func stopRetired(_ index: Int) {
        perform(in: .milliseconds(10), whileRunning: index) { world in
            if world.nodes[index].isPausedNow { world.stopRetired(index) } else { world.leave(index) }
        }
    }

    /// Some changes arrive once more at one node, up to 20 s later. The sender must have met that node. `peer`: the
    /// addressee, unless the message is a broadcast.
    func repeatLate(_ message: [UInt8], from node: SimulatedNode, to peer: PeerAddress? = nil) {
        guard ReplicationMessage.number(of: message[...]) != nil, chance(options.faults.lateChanges) else { return }
        let (index, sender) = (peer.flatMap(SimulatedNode.index) ?? pick(0..<nodes.count), node.address)
        let delay = generator.duration(in: .zero...(.seconds(20)))
        guard node.replica.gc.state.roster.knows(nodes[index].nodeID) else { return }
        perform(in: delay) {
            $0.deliver(changes: message, from: sender, to: index)
        }
    }

    func deliver(changes message: [UInt8], from sender: PeerAddress, to index: Int) {
        guard let process = nodes[index].process, !process.isPaused else { return }
        process.inbox.append([Arrival(message: message, sender: sender, delivery: .unicast)])
        takeChanges(index)
        settle(index)
    }
}
