internal import AutoClusterSyncNode
internal import Membership

/// The content of `/health/info`.
struct NodeStatus: Sendable, Equatable {
    struct Member: Sendable, Equatable {
        var name: String
        /// The address of the member's transport, `host:port`.
        var address: String
        var status: MemberStatus
        /// The URL of the member's REST API; `nil` if the member has not announced one.
        var http: String?
        /// When this node last heard from the member, in milliseconds since 1970; `nil` for this node itself, and if it
        /// never did.
        var lastSeenMilliseconds: Int64?
        /// The age of the member's oldest change that this node lacks; zero: no change is missing; `nil`: unknown.
        var lag: Duration?
        /// How far the member's wall clock is ahead of this node's; negative: behind. `nil` for this node itself, and
        /// before the member's first heartbeat.
        var clockOffset: Duration?
        /// The median time of the last three probes; `nil` for this node itself, and for a member that is down.
        var roundTrip: Duration?
        /// The fingerprint in the member's last heartbeat; `nil` for a member that is down or does not replicate.
        var fingerprint: String?
        /// Since when the member has shown another fingerprint than this node has, in milliseconds since 1970.
        var differsSinceMilliseconds: Int64?
        /// Why the member's data does not arrive.
        var obstacle: String?
    }

    var nodeName: String
    var readiness: NodeReadiness
    /// The address that this node announces, if no other node reaches it there.
    var unreachableAddress: String?
    /// See `ReplicationEngine.isSynced`.
    var isSynced: Bool
    var isClusterMode: Bool
    /// The kind of transport; `nil` for a node that stands alone.
    var transport: String?
    /// All members, this node included.
    var members: [Member]
    /// `nil` until the database is read.
    var todoCount: Int?
    /// Lower-case hexadecimal; equal fingerprints prove equal data. `nil` until the database is read.
    var fingerprint: String?
    /// `nil` until the database is read.
    var collection: CollectionStatus?
    /// See `Store.spoiltCount`; `nil` until the database is read.
    var heldBackCount: Int?
    /// What the node needs to become synced, one sentence for each.
    var syncWaits: [String] = []
    /// Why the disk takes no writes.
    var diskFault: String?
}
