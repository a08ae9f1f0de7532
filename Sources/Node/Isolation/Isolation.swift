internal import ACSCluster
internal import ACSMembership
internal import ACSReplication
internal import Transport

/// How far a node is apart from the other replicas.
package struct Isolation: Hashable, Sendable {
    /// The advice for a node that can only dial out.
    package static let dialOutRemedy: String =
        "All nodes must reach each other: behind NAT use WireGuard, or else open its ports and check its advertise_addr"
        + ". A congested link has the same effect"

    /// Whether the node has no contact with any other replica.
    package var isCutOff: Bool = false
    /// Its last contact, in milliseconds since 1970.
    package var sinceMilliseconds: Int64 = 0
    /// Its acknowledged writes of rows that no other node is known to have.
    package var unsharedCount: Int = 0
    /// `false`: no peer has compared with this start, and an earlier one may have ended before it noted its last writes.
    package var isCountComplete: Bool = true
    /// See `MembershipEngine.dialOutOnly`.
    package var dialOutOnly: [String] = []
    /// Whether these writes do not spread, so that the next start should know of them.
    var isStuck: Bool = false

    /// A node that stands alone.
    package init() {}

    /// `earlier`: the note of the last start.
    init(_ core: NodeCore, at moment: Moment, earlier: UnsharedNote?) {
        dialOutOnly = core.membership.dialOutOnly
        guard core.replication.hasOtherReplicas else { return }
        let unshared: UnsharedWrites = core.replication.unshared
        let earlier: UnsharedNote? = unshared.hasCompared ? nil : earlier
        isCutOff = core.replication.isCutOff && core.unavailability(at: moment) != .copy
        isCountComplete = unshared.isComplete
        unsharedCount = unshared.count + (earlier?.count ?? 0)
        // An idle peer shows the writes only with its next heartbeat.
        let pause: Duration = isCutOff ? .zero : core.replication.idleInterval ?? .zero
        isStuck = earlier != nil || unshared.isStuck(at: moment.time, after: pause)
        let heard: Int64 =
            core.wallMilliseconds(at: moment) - (moment.time - core.replication.heardAt).wholeNanoseconds / 1_000_000
        guard core.replication.heardAt == .zero else {
            sinceMilliseconds = heard
            return
        }
        // This start has heard nobody, so `heard` is its beginning.
        let absences: [Int64] = core.replication.holdups(at: moment.time).map(\.sinceMilliseconds)
        sinceMilliseconds = min(heard, earlier?.sinceMilliseconds ?? absences.max() ?? heard)
    }
}
