internal import Transport

/// What this node has learned of one replica's data, or of its own data there.
enum Evidence: Sendable {
    /// The hub had all that the peer had at this time, and that is here.
    case vouched(until: EngineInstant)
    /// An equal root or a complete reconciliation has shown that all which the peer had at this time is here.
    case coverage(until: EngineInstant)
    /// The same, and the peer was synced.
    case syncedCoverage(until: EngineInstant)
    case comparison(PeerComparison)
    /// Whether the peer is not synced, and knows of a node that it does not reach.
    case missesNodes(Bool)
    /// The peer knows all replicas that this node had stored at this time.
    case roster(since: EngineInstant)
    /// The replica has all that this node had at `since`, and the edits that `edits` covers. `mayInherit`: it is also
    /// synced, and has stored this node's roster.
    case handOver(since: EngineInstant, edits: EditBarrier, mayInherit: Bool)
    /// Each side has all that the other one had, by a reconciliation for the `Round` with this number.
    case visit(round: Int)
}

/// What some work needs of a replica.
enum Need: Sendable {
    /// Coverage since the proof was last void. Only a peer has coverage.
    case coverage
    /// The same while it was synced. This outlasts its stay.
    case syncedCoverage
    /// A comparison after which this node's roster has every node that the replica waited for. `mayBeSaved`: one of an
    /// earlier process will do.
    case wholeRoster(mayBeSaved: Bool)
    case comparison(since: EngineInstant)
    /// Its writes up to this wall time are here.
    case writes(upTo: Int64)
    /// It renews no record that expired before this wall time.
    case noRenewals(upTo: Int64)
    case handOver(since: EngineInstant, editsUpTo: EngineInstant, mayInherit: Bool)
    case visit(round: Int)
}

/// What a complete reconciliation has proved that this node has led, and that has asked for the replica's edits.
struct PeerComparison: Sendable {
    /// All that the replica had at this instant is here, its edits included. It is zero for an earlier process.
    let until: EngineInstant
    /// The earliest wall time by which the replica may have written since; `.min`: it is unknown.
    var wallMilliseconds: Int64
    /// This node's roster has every node that the replica waited for.
    let namesAll: Bool
    /// The replica has the writes of all others up to this wall time, and so knows the expiries that they have set.
    var informedMilliseconds: Int64 = .max
    /// All replicas were peers, and this one still is, so it learns of expiries by itself.
    var isTogether: Bool = false

    /// The replica renews no record that expired before this wall time.
    var settledMilliseconds: Int64 { isTogether ? wallMilliseconds : min(wallMilliseconds, informedMilliseconds) }

    /// What both comparisons prove.
    func capped(at other: Self) -> Self {
        Self(
            until: min(until, other.until), wallMilliseconds: min(wallMilliseconds, other.wallMilliseconds),
            namesAll: namesAll && other.namesAll,
            informedMilliseconds: min(informedMilliseconds, other.informedMilliseconds),
            isTogether: isTogether && other.isTogether)
    }
}
