package import Replication
package import Store
internal import Transport

extension Store {
    /// For a node without a cluster: all other replicas of its roster, since this start at the latest.
    package var holdupsAlone: [Holdup] {
        let state = gc.state
        return state.roster.replicas.filter { $0.nodeID != nodeID }.map {
            state.holdup(by: $0, missedSince: Int64(clamping: streamStart))
        }
    }
}
