internal import ACSCluster
internal import ACSMembership
internal import ACSReplicatedData
internal import ACSReplication
internal import Transport

/// A node whose database was wiped must not say that it is synced while it has met no node with the data.
extension World {
    /// For a new database: the seeds, running or not, that have rows.
    func fullSeeds(beside node: SimulatedNode) -> [Int] {
        guard node.replica.summary.count == 0, !node.replica.cluster.isFounded else { return [] }
        return present.filter { $0.index != node.index && isFull($0) }.map(\.index)
            .filter { isSeed($0) && !removedSeeds.contains($0) }
    }

    private func isFull(_ node: SimulatedNode) -> Bool {
        !node.isCopy && !node.isGone && !node.disk.isDamaged && node.replica.summary.count > 0
    }

    /// Checks a node that began empty and is synced now. It breaks a promise if it has none of the rows of a seed that
    /// has had todos since before its start, unless it has met that seed or a synced node, or one that has evicted the seed.
    func checkEmptiness(of node: SimulatedNode) {
        guard let process = node.process, !node.isCopy, !process.hasMetSyncedNode,
            !openNodes(besides: node.index).contains(where: { process.joinTimes[$0.name] != nil })
        else { return }
        let (rows, roster) = (node.replica.rows, node.replica.gc.state.roster)
        let holder = process.fullSeeds.map { nodes[$0] }.first { seed in
            isFull(seed) && !roster.knows(seed.nodeID) && process.joinTimes[seed.name] == nil
                && !present.contains {
                    process.joinTimes[$0.name] != nil && $0.replica.gc.state.roster.isOut(seed.nodeID)
                }
                && seed.discardedAt ?? .zero < process.startedAt
                && !seed.replica.rows.contains { rows[$0.key]?.todo.presence == $0.value.todo.presence }
        }
        guard let holder else { return }
        violate(.staleStart, "\(node.name) is synced without any todo of \(holder.name), which it was told of")
    }

    /// The process is about to end. Its database still has all that it had.
    func noteEndOfDonor(_ donor: SimulatedNode) {
        guard !donor.isCopy, donor.process?.core.replication.isSynced == true else { return }
        for node in nodes where node.process?.joinTimes[donor.name] != nil { node.process?.hasMetSyncedNode = true }
    }

    /// The other databases that may be donors of a first sync.
    private func donors(of node: SimulatedNode) -> [SimulatedNode] {
        present.filter {
            $0 !== node && node.replicates(with: $0) && $0.loadingKeys == nil && $0.replica.summary.count > 0
        }
    }

    /// A first sync turns to a donor.
    func noteSyncStart(of node: SimulatedNode) {
        guard node.replica.summary.count == 0 else { return }
        let all: [[ByteString: EncodedRow]] = donors(of: node).map(\.replica.rows)
        node.process?.offeredKeys = Set(
            (all.first ?? [:]).keys.filter { key in
                node.holds(key) && all.allSatisfy { $0[key]?.header.isDeleted == false }
            })
    }

    /// A bulk load has brought rows.
    func noteLoad(on node: SimulatedNode) {
        guard let process = node.process, process.openSince == nil else { return }
        node.loadingKeys = node.loadingKeys ?? process.offeredKeys
    }

    /// A node opens. It has not stopped halfway through its load while a member has the rest.
    func checkLoad(of node: SimulatedNode) {
        guard let keys = node.loadingKeys.take(), !node.disk.isDamaged else { return }
        let (donors, rows): ([SimulatedNode], [ByteString: EncodedRow]) = (donors(of: node), node.replica.rows)
        guard donors.contains(where: \.isMember) else { return }
        let all: [[ByteString: EncodedRow]] = donors.map(\.replica.rows)
        let lacking: Set<ByteString> = keys.filter { key in
            rows[key] == nil
                && all.allSatisfy { $0[key].map { !$0.header.isDeleted && !graveyard.excuses($0.todo) } == true }
        }
        guard let key = lacking.min() else { return }
        violate(.staleStart, "\(node.name) opens during its load, without \(lacking.count) todos, such as \(key)")
    }
}
