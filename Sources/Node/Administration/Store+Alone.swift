internal import ACSReplicatedData
package import ACSReplication
package import ACSStore
internal import Transport

extension Store {
    /// For a node without a cluster: all other replicas of its roster, since this start at the latest.
    package var holdupsAlone: [Holdup] {
        let state = gc.state
        return state.roster.replicas.filter { $0.nodeID != nodeID }.map {
            state.holdup(by: $0, missedSince: Int64(clamping: streamStart))
        }
    }

    /// For a node without a cluster: what waits for the other replicas of its roster.
    package var stallsAlone: [Stall] {
        let absent: [String] = holdupsAlone.map(\.replica.name)
        guard !absent.isEmpty else { return [] }
        return Stall.all(
            absent: absent, replicaCount: absent.count + 1, nextExpiry: nextSweep,
            wallMilliseconds: confirmedMilliseconds)
    }
}
