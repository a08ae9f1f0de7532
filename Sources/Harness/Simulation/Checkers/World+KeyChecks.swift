internal import ACSCluster
internal import ACSMembership
internal import ACSReplicatedData
internal import Keys
internal import Transport

/// What the manual promises about changes of keys.
extension World {
    /// Notes which nodes a command may cut off: with force any, with `use` those that its leader does not take for
    /// living, and with `remove` those that its leader does not know.
    func exempt(from change: KeyChange, ledBy leader: NodeCore, isForced: Bool) {
        let living = leader.membership.members.filter { $0.status.isLiving && !$0.isReplaced }
        let own = leader.membership.local
        let replicas = nodes.first { $0.name == own.name }?.replica.gc.state.roster.replicas ?? []
        for node in nodes {
            let isLiving = node.name == own.name || living.contains { $0.name == node.name }
            // The leader takes a copy of a database for the original.
            let isListed =
                replicas.contains { $0.nodeID == node.nodeID } && own.nodeID != node.nodeID
                && !living.contains { $0.nodeID == node.nodeID }
            if case .use(let key) = change, isForced || !isLiving { node.keys.mayLack.insert(key) }
            if case .remove(let key) = change, isForced || !(isLiving || isListed) { node.keys.mayKeep.insert(key) }
        }
    }

    /// `reader` lacks the key that `sender` seals with. If it has never had that key, it must learn the name within 10 s,
    /// unless a fault or another change comes between.
    func checkCutOff(_ reader: SimulatedNode, from sender: SimulatedNode) {
        let (key, rings, start) = (sender.keys.ring.first.name, [reader.keys.ring, sender.keys.ring], now)
        if !reader.keys.mayLack.contains(key), !sender.keys.mayKeep.contains(key) {
            violate(.cutOff, "\(reader.name) lacks the key \(key) of \(sender.name)")
        }
        guard !reader.keys.file.knows(key), rings[1].entries.contains(rings[0].first),
            sender.process?.core.membership.member(named: reader.name) != nil
        else { return }
        perform(in: .seconds(10)) { world in
            guard reader.hasBeenWell(since: start), sender.hasBeenWell(since: start),
                rings == [reader.keys.ring, sender.keys.ring], world.network.hasBeenUncut(since: start),
                sender.replica.gc.state.roster.replicas.contains(where: { $0.nodeID == reader.nodeID }),
                let members = sender.process?.core.membership.members,
                members.contains(where: { $0.nodeID == reader.nodeID }),
                members.filter({ $0.nodeID == reader.nodeID || $0.address == reader.address || $0.name == reader.name })
                    .allSatisfy({ ($0.name, $0.nodeID, $0.address) == (reader.name, reader.nodeID, reader.address) }),
                reader.process?.core.keys.lacked == nil
            else { return }
            world.violate(.rotation, "\(reader.name) does not know that it lacks the key of \(sender.name)")
        }
    }

    var areKeysSplit: Bool {
        present.contains { one in present.contains { !network.isReadable(one.index, $0.index) } }
    }

    /// A change of keys breaks the exchange that confirms a member. And a member whose copy has just run counts as replaced
    /// until it answers a probe. After a pause, the leader may know a member at its earlier address.
    private var mayTakeMemberForDown: Bool {
        present.contains { node in
            let member = present[0].process?.core.membership.member(named: node.name)
            return (node.process?.core.membership.unconfirmedCount ?? 0) > 0
                || member.map { $0.isReplaced || $0.address != node.address } == true
        }
    }

    /// In a whole cluster whose nodes can read each other, the commands of the manual on one node leave every node with
    /// the new key alone. Force is needed only against members that are gone.
    func checkRotation() {
        guard rotationCount > 0 else { return }
        for _ in 0..<200 where mayTakeMemberForDown { run(until: now + .milliseconds(50)) }
        guard isWhole, !areKeysSplit, let key = SimulatedKeys.all.last else { return }
        let (start, leader) = (now, present[0])
        func command(_ change: KeyChange) {
            let isForced = (leader.process?.keyMemberCount ?? 0) > present.count
            rollKeys(change, on: leader, isForced: isForced && change != .use(KeyName(of: key)))
            awaitKeyCommands()
        }
        guard leader.process?.core.membership.count(of: .suspect) == 0 else { return }
        command(.add(key))
        command(.use(KeyName(of: key)))
        for old in SimulatedKeys.all.dropLast() where present.contains(where: { $0.keys.ring.keys.contains(old) }) {
            command(.remove(KeyName(of: old)))
        }
        guard present.allSatisfy({ $0.hasBeenWell(since: start) }) else { return }
        for node in present where node.keys.ring.keys != [key] {
            violate(.rotation, "\(node.name) has the keys \(node.keys.ring.names) after a rotation without faults")
        }
    }
}
