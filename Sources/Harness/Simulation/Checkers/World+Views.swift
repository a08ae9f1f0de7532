internal import ACSCluster
internal import ACSMembership
internal import ACSReplicatedData
internal import ACSReplication
internal import Transport

/// What clients see during a run.
extension World {
    // MARK: One node

    /// A client was told that this row is written. A read now shows the row, or a later one.
    func checkWritten(_ row: EncodedRow, on node: SimulatedNode) {
        guard node.isViewed else { return }
        _ = node.view.show(row.key.text, row)
        checkRead(row.key.text, on: node.index)
    }

    /// A client reads a todo.
    func checkRead(_ key: ByteString, on index: Int) {
        let node = nodes[index]
        guard isServing(index), node.isViewed, let found = node.replica.read(key) else { return }
        let earlier: EncodedRow? = node.view.shown[key]
        if let fault = node.view.show(key, found.row, graveyard) { violate(fault, key, after: earlier, on: node) }
    }

    private func violate(_ fault: NodeView.Fault, _ key: ByteString, after earlier: EncodedRow?, on node: SimulatedNode)
    {
        say("\(node.name) has shown \(String(describing: earlier?.body))")
        say("\(node.name) has \(String(describing: node.replica.rows[key]?.body))")
        switch fault {
        case .isGone: violate(.view, "\(node.name) shows no \(key) any more")
        case .isBack: violate(.resurrection, "\(node.name) shows \(key) again, which it has shown as deleted")
        case .isOlder: violate(.view, "\(node.name) shows an older \(key)")
        }
    }

    // MARK: All nodes

    /// Clients list all todos of each node. Then each node that says that it is synced is compared with all others.
    func checkViews() {
        for node in nodes where isServing(node.index) && node.isViewed {
            let sample = NodeView.Sample(at: now, rows: node.replica.rows, summary: node.replica.summary)
            let earlier: [ByteString: EncodedRow] = node.view.shown
            for (key, fault) in node.view.showAll(sample, graveyard) {
                violate(fault, key, after: earlier[key], on: node)
            }
        }
        for node in nodes where isServing(node.index) && node.isViewed {
            for other in nodes where other.index != node.index && isServing(other.index) && other.isViewed {
                checkSync(of: node, with: other)
            }
        }
    }

    /// A node may lack something for this long without saying so.
    private static let longestIgnorance: Duration = .seconds(12)

    /// A node that says that it is synced has what each living member that it knows had 12 s ago. So does a node that
    /// gives its lag behind that member as zero.
    private func checkSync(of node: SimulatedNode, with other: SimulatedNode) {
        guard let old = other.view.sample(before: ago(Self.longestIgnorance)),
            node.replica.summary != other.replica.summary,
            let process = node.process, couldKnow(node, of: other)
        else { return }
        let isSynced = process.withCore { $0.replication.isSynced }
        guard isPeer(other, of: process),
            isSynced || (hasKnown(other, for: Self.longestIgnorance, at: node) && lag(of: other, at: process) == .zero)
        else { return }
        let rows = node.replica.rows
        let lacking = old.rows.filter { key, old in
            node.holds(key) && rows[key]?.includes(old) != true
                && !graveyard.excuses(old.todo)
        }
        guard let key = lacking.keys.min() else { return }
        let claim = isSynced ? "is synced" : "lags by nothing"
        violate(.sync, "\(node.name) says that it \(claim), without \(lacking.count) of \(other.name), such as \(key)")
    }

    func isPeer(_ other: SimulatedNode, of process: SimulatedProcess) -> Bool {
        let peer = ReplicationPeer(nodeID: other.nodeID, address: other.address)
        return process.withCore { $0.replication.peers }.contains { listed in
            var listed: ReplicationPeer = listed
            listed.place = nil
            return listed == peer
        }
    }

    private func lag(of other: SimulatedNode, at process: SimulatedProcess) -> Duration? {
        let statuses = process.withCore { $0.replication.peerStatus(at: now) }
        return statuses.first { $0.nodeID == other.nodeID }?.lag
    }

    /// Whether `node` has been well for `time`, and has seen `other` as alive all that time.
    private func hasKnown(_ other: SimulatedNode, for time: Duration, at node: SimulatedNode) -> Bool {
        let since = ago(time)
        guard let process = node.process, node.hasBeenWell(since: since) else { return false }
        return process.joinTimes[other.name].map { $0 <= since } ?? false
    }

    /// Whether a node had enough time to learn what another has. A node that has just started and says that it is
    /// synced also has what the nodes before it had, unless its donor may have been cut off. The donor of a hub has nothing
    /// of what other separate sites have written without that hub.
    private func couldKnow(_ node: SimulatedNode, of other: SimulatedNode) -> Bool {
        if hasKnown(other, for: Self.longestIgnorance, at: node) { return true }
        guard let process = node.process, !node.hasRun(since: ago(Self.longestIgnorance)), node.place?.isHub != true
        else {
            return false
        }
        return network.hasBeenWhole(since: process.startedAt + (.zero - Self.toldTrouble))
            && other.hasBeenWell(since: process.startedAt + (.zero - Self.longestIgnorance))
            && node.hasBeenWell(since: process.startedAt)
    }
}

extension SimulatedNode {
    /// Whether clients may rely on what the node has shown. They may not on a copy of another node's database, or after
    /// damage to the disk.
    fileprivate var isViewed: Bool { process != nil && !isCopy && !disk.isDamaged }
}
