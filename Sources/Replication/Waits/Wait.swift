package import ACSReplicatedData

/// How many replicas must have a write on their disks before its answer, the writer among them.
package enum WriteConcern: Hashable, Sendable {
    case count(Int)
    case majority, all

    /// Whether `count` copies are enough. `replicaCount` is `nil` on a node that does not know its cluster.
    package func isMet(by count: Int, of replicaCount: Int?) -> Bool {
        switch self {
        case .count(let needed): count >= needed
        case .majority: replicaCount.map { count * 2 > $0 } ?? false
        case .all: replicaCount.map { count >= $0 } ?? false
        }
    }
}

/// What a client's request waits for.
package enum Wait: Hashable, Sendable {
    /// This node has the writes of the token.
    case token(SyncToken)
    /// Enough replicas for each concern have this node's stream up to that number. The hub of separate sites counts the
    /// holders for each site that the request has written, and all replicas for `nil`, which stands for shared rows.
    case replicas([WriteConcern], upTo: UInt64, sites: Set<SiteID?> = [nil])
    /// This node has all that the reachable replicas have stored by now.
    case caughtUp
    /// The same without this node's own edits, for a caller that takes over those of one collection itself.
    case caughtUpWithPeers
    /// The same for a read of any client. These waits share their reconciliations at a bounded rate, and are met
    /// without the replicas that do not answer.
    case latest

    /// The result of a wait.
    package struct End: Hashable, Sendable {
        /// Why the wait is over.
        package enum Cause: Sendable {
            case met, timedOut
            /// The time is over, and a node of the token has left the roster.
            case writerGone
            /// Too many requests wait.
            case crowded
        }

        /// Why the wait is over.
        package let cause: Cause
        /// For `replicas`: those that have the write.
        package let replicaCount: Int
        /// For `caughtUp`: the names of the replicas whose data may be missing, sorted, and perhaps `unknownMembers`.
        /// For `latest`: those that are out of reach, or after a time-out those that are too slow.
        package internal(set) var notAsked: [String] = []

        package init(_ cause: Cause, replicaCount: Int = 1) { (self.cause, self.replicaCount) = (cause, replicaCount) }
    }

    /// Stands for the replicas of a cluster that the node has not met yet.
    package static let unknownMembers: String = "unknown members"
    /// Most waits of one node, besides those for `latest`.
    package static let maxCount: Int = 4_096
    /// Most waits for `latest`. Each takes eight bytes.
    package static let maxLatestCount: Int = 65_536

    var isCatchUp: Bool { self == .caughtUp || self == .caughtUpWithPeers }

    var timeout: Duration { if case .token = self { .seconds(2) } else { .seconds(5) } }
}
