internal import Transport

/// The phases of a start.
struct Readiness: Sendable {
    enum BulkLoad: Sendable {
        /// The store may lack its indexes for lists.
        case loading
        /// The store builds them. Then the node opens.
        case ending
    }

    var bulkLoad: BulkLoad?
    /// The database began empty, and has a part of a donor's rows.
    var isHalfLoaded: Bool = false
    /// The donor of the first rows, unless they came before this start.
    var firstDonor: NodeID?
    /// The first sync, while it lasts.
    var sync: FirstSync?
    private(set) var isReady = false
    /// The database had no row at this start, or only those of a bulk load.
    private var beganEmpty = false
    private(set) var beganAt = EngineInstant.zero
    /// See `ReplicationConfiguration.startLimit`; `nil`: this start has none.
    var limit: Duration?
    /// The limit has ended the first sync, and no walk has been complete since.
    var isCutShort: Bool = false

    /// When the first sync ends at the latest. A part of a bulk load is never served.
    var opensBy: EngineInstant? { bulkLoad == nil ? limit.map { beganAt + $0 } : nil }

    /// Neither a first sync nor an opening without one has begun.
    var isUndecided: Bool { sync == nil && !isReady && bulkLoad != .ending }

    /// All data of this node came from other nodes.
    var isBlank: Bool { beganEmpty && !isReady }

    mutating func noteStart(isEmpty: Bool, at now: EngineInstant) { (beganEmpty, beganAt) = (isEmpty, now) }

    mutating func open() { (sync, isReady, isHalfLoaded) = (nil, true, false) }
}
