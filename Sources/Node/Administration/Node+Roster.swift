internal import ACSReplicatedData
internal import ACSReplication
internal import ACSStore

/// Replicas that go for good. Until then, majorities count them, and tombstones wait for them.
extension Node {
    /// Takes a replica that is lost out of the cluster. Returns when that is on this node's disk, and then it spreads. Writes
    /// that only the evicted node has are lost.
    ///
    /// - Parameters:
    ///   - name: as in ``Member/name``.
    ///   - force: evicts the replica even if it runs.
    /// - Throws: ``NodeError/Code/notFound``; ``NodeError/Code/refused`` for this node, or for one that runs.
    public func evict(_ name: String, force: Bool = false) async throws(NodeError) {
        // A node with a part of the data opens only when the members with the rest are evicted.
        let store: Store = if let store, readiness == .closed(.halfLoaded) { store } else { try servingStore }
        let roster: Roster
        do throws(EvictionRefusal) {
            if let driver {
                roster = try await driver.evict(name, isForced: force)
            } else {
                roster = try store.gc.state.roster.evicting(name, isForced: force, on: store.nodeID)
            }
        } catch {
            switch error {
            case .unknown: throw .noSuchReplica
            case .itself: throw .evictsItself
            case .running: throw .replicaIsAlive
            }
        }
        do { _ = try await store.collect(.amend(roster)) } catch { throw NodeError(error) }
    }

    /// Takes this node out of the cluster, and returns when a synced node has all its data. The node serves no calls
    /// afterwards: stop it, and remove its file.
    ///
    /// - Throws: ``NodeError/Code/refused`` if no node has taken the data. This one stays a member then.
    public func leave() async throws(NodeError) {
        let store: Store = try servingStore
        try await awaitEdits(of: store) { () throws(StoreError) in
            try await store.takeWaitingEdits()
            return true
        }
        guard let driver else { throw .noHeir }
        switch await driver.retire() {
        case nil: throw interruption
        case .noHeir: throw .noHeir
        case .hasRescued: throw .hasRescued
        case .unconfirmed: throw .handOverFailed
        case .done: break
        }
    }
}

extension NodeError {
    /// The refusals of `Node.leave`, for the description of the REST API.
    package static let ofLeave: [NodeError] = [noHeir, hasRescued, handOverFailed]
    /// The same for `Node.evict`.
    package static let ofEviction: [NodeError] = [noSuchReplica, replicaIsAlive, evictsItself]

    fileprivate static let noHeir: Self = Self(.refused, "no other node is alive that could take the data")
    fileprivate static let hasRescued: Self = Self(
        .refused, "only this node has its rescued todos or records: restore or drop them first")
    fileprivate static let handOverFailed: Self = Self(
        .refused, "no synced node has confirmed in time that it has the data, so this node stays")
    fileprivate static let noSuchReplica: Self = Self(
        .notFound, "the cluster has no replica of this name; 'status' lists the members")
    fileprivate static let replicaIsAlive: Self = Self(
        .refused, "the member is alive: run 'leave' on it, or evict it by force")
    fileprivate static let evictsItself: Self = Self(.refused, "that is the name of this node: use 'leave'")
}
