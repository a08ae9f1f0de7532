package import ACSReplicatedData

/// A replica that keeps the cluster from collecting tombstones.
package struct Holdup: Hashable, Sendable {
    /// Why the replica proves nothing.
    package enum Cause: String, Sendable, CaseIterable {
        /// It is no living member.
        case down
        /// It runs, but its reconciliations fail or leave rows out.
        case behind
    }

    package let replica: Roster.Replica
    /// Why it proves nothing.
    package let cause: Cause
    /// Since when, in milliseconds since 1970.
    package let sinceMilliseconds: Int64
    /// `false`: the fault may be the network's, so an eviction is no remedy.
    package var mayBeGone: Bool = true
}

extension GCState {
    /// The holdup by a replica that is no peer. `missedSince` counts if no absence is noted.
    package func holdup(by replica: Roster.Replica, missedSince milliseconds: Int64) -> Holdup {
        Holdup(
            replica: replica, cause: .down, sinceMilliseconds: absences[replica.nodeID]?.milliseconds ?? milliseconds)
    }
}
