internal import ACSReplicatedData
internal import Transport

/// The members that may hold data, by their names: living ones, failed ones, and those of earlier runs.
struct Members: Sendable {
    /// This node's id.
    let id: NodeID
    /// This node; `nil` until the members are known.
    var local: Roster.Replica?
    private(set) var others: [Roster.Replica] = []
    /// Those that have stopped before the stored roster had them. They may have confirmed writes, so they stay replicas.
    private var unstored: [Roster.Replica] = []
    /// The cluster of the store.
    var cluster: ClusterIdentity?
    var surroundings = Surroundings()

    init(id: NodeID) { self.id = id }

    mutating func replaceOthers(with members: [Roster.Replica]) {
        let remaining: Set<NodeID> = Set(members.map(\.nodeID))
        unstored = (unstored + others).filter { !remaining.contains($0.nodeID) }
        others = members
    }

    mutating func noteStored(_ roster: Roster) { unstored.removeAll { roster.knows($0.nodeID) } }

    /// The stored roster with the members that it lacks.
    func complete(_ roster: Roster) -> Roster {
        var roster: Roster = roster
        for member in others + unstored {
            if roster.knows(member.nodeID) { roster.noteSite(of: member) } else { roster.admit(member) }
        }
        return roster
    }

    func name(of node: NodeID) -> String? { others.first { $0.nodeID == node }?.name }

    /// Whether the entry comes from a first database, and stands for a host that may never have run.
    func isPlaceholder(_ replica: Roster.Replica) -> Bool { replica.nodeID == cluster?.placeholder(for: replica.name) }

    /// Whether this node or a peer has the name. An absent replica of that name is replaced by another database.
    func isRunning(_ name: String, _ table: PeerTable) -> Bool {
        name == local?.name || others.contains { $0.name == name && table.has($0.nodeID) }
    }

    /// The replicas that have gone out of the roster. A placeholder that its host has replaced is no news.
    func departed(from old: Roster, in new: Roster) -> [Roster.Replica] {
        old.replicas.filter { isPlaceholder($0) ? new.isEvicted($0.nodeID) : new.isOut($0.nodeID) }
    }

    /// The roster after the operator's order to evict the member `name`. `isProved`: this node has its proof.
    func evicting(_ name: String, isForced: Bool, from roster: Roster, _ table: PeerTable, isProved: Bool)
        -> Result<Roster, EvictionRefusal>
    {
        var known: Roster = complete(roster)
        // A new node serves before the stored roster names it.
        if let local, !known.knows(local.nodeID) { known.admit(local) }
        let running: [Roster.Replica] = others.filter { other in table.members.contains { $0.nodeID == other.nodeID } }
        return Result { () throws(EvictionRefusal) in
            try known.evicting(name, isForced: isForced, on: id, running: running, isProven: isProved)
        }
    }
}
