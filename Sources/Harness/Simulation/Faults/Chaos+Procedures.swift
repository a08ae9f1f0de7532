internal import ACSCluster
internal import ACSMembership
internal import ACSReplicatedData
internal import ACSReplication
internal import Transport

/// Procedures of operators, and the ways in which they go wrong.
extension Chaos {
    /// A machine is put back to a snapshot, with its old node id. It starts while it reaches no other node, and its
    /// operator evicts the others. Clients use it until the network is back.
    func revert(_ world: World) {
        let index = world.pick(0..<world.nodes.count)
        let node = world.nodes[index]
        guard world.areWell, node.replica.cluster.isFounded else { return }
        let (snapshot, id) = (world.copyDisk(of: node), node.nodeID)
        world.perform(in: world.generator.duration(in: .seconds(2)...(.seconds(6)))) { world in
            guard node.nodeID == id, world.areWell, world.hasSeed(besides: [index]) else { return }
            let alone = world.membershipConfiguration.joining.joinTimeout + .milliseconds(500)
            cut([index], for: alone + .seconds(6), in: world)
            world.discardDatabase(of: index, for: snapshot)
            node.isReverted = true
            // Its next rounds may pass for those that it has forgotten, and bring their deleted todos back.
            for row in snapshot.sortedRows where world.graveyard.hasEnded(row.key.text, row.todo.presence.stamp) {
                world.graveyard.contest(row.key.text, upTo: row.todo.latestStamp, .snapshot)
            }
            world.start(index)
            world.perform(in: alone) { world in
                for replica in node.replica.gc.state.roster.replicas { world.evict(replica.nodeID, on: index) }
                world.write(.create(text: "x"), key: "of the snapshot", on: index)
                world.perform(in: .milliseconds(100)) { $0.write(.delete, key: "of the snapshot", on: index) }
            }
        }
    }

    /// Some nodes lose their disks. They start together, while the seeds with the data are silent.
    func silenceSeeds(_ world: World) {
        let wiped = world.nodes.indices.filter { _ in world.chance(0.5) }
        guard !wiped.isEmpty, world.areWell, world.hasSeed(besides: wiped) else { return }
        let extra = world.generator.duration(in: .seconds(-3)...(.seconds(8)))
        cut(wiped, for: world.membershipConfiguration.joining.joinTimeout + extra, in: world)
        for index in wiped { world.discardDatabase(of: index, for: nil) }
        for index in wiped { world.start(index) }
    }

    /// All nodes are replaced by empty ones, as the manual says. Sometimes a firewall is between old and new machines.
    func replaceAll(_ world: World) {
        guard world.areWell, world.nodes.count > 1 else { return }
        replace(0, behindFirewall: world.chance(0.5), world)
    }

    /// The operator keeps the database of a node that warns at its stop, and goes on only when the new node is synced.
    private func replace(_ index: Int, behindFirewall: Bool, _ world: World) {
        guard index < world.nodes.count, world.nodes[index].process != nil, !world.nodes[index].isCopy,
            world.hasSeed(besides: [index])
        else { return }
        let (node, epoch) = (world.nodes[index], world.nodes[index].epoch)
        (node.handOver, node.isDeparting) = (nil, true)
        world.leave(index)
        world.perform(in: .seconds(2)) { world in
            node.isDeparting = false
            guard node.process == nil, node.epoch == epoch + 1, node.handOver == .safe || node.handOver == .alone else {
                return world.perform(in: .seconds(2)) { $0.start(index) }
            }
            world.discardDatabase(of: index, for: nil, isExempt: false)
            let limit = world.membershipConfiguration.joining.joinTimeout + .seconds(2)
            if behindFirewall { cut(Array(0...index), for: limit + .seconds(3), in: world) }
            world.start(index)
            awaitSynced(index, until: world.now + limit, world) {
                replace(index + 1, behindFirewall: behindFirewall, $0)
            }
        }
    }

    private func awaitSynced(
        _ index: Int, until end: EngineInstant, _ world: World, then next: @escaping (World) -> Void
    ) {
        world.perform(in: .milliseconds(200)) { world in
            if world.nodes[index].process?.core.replication.isSynced == true { return next(world) }
            if world.now < end { awaitSynced(index, until: end, world, then: next) }
        }
    }

    /// Cuts all paths between these nodes and the others.
    func cut(_ side: [Int], for time: Duration, in world: World) {
        let others = world.nodes.indices.filter { !side.contains($0) }
        cut(side.flatMap { one in others.flatMap { [(one, $0), ($0, one)] } }, for: time, in: world)
    }
}

extension World {
    /// Whether an operator sees no reason to put a procedure off: all nodes run, are synced and see each other.
    fileprivate var areWell: Bool {
        areSynced && isWhole && nodes.allSatisfy { !$0.isGone && !$0.isCopy && !$0.isDeparting && !$0.disk.isDamaged }
    }
}
