internal import ACSReplicatedData
internal import Transport

/// The phases of a start. See DESIGN.md, "The life cycle".
struct Readiness: Sendable {
    enum Phase: Sendable {
        /// Membership has not decided yet whether other nodes are there.
        case joining
        case firstSync
        /// The store builds the indexes that a bulk load has left out.
        case indexing
        case ready
    }

    private(set) var phase: Phase = .joining
    /// The first sync, while it lasts.
    var sync: FirstSync?
    /// The store may lack its indexes for lists.
    private(set) var isBulkLoading: Bool = false
    /// The database began empty, and has a part of a donor's rows.
    private(set) var isHalfLoaded: Bool = false
    /// The donor of the first rows, unless they came before this start.
    private(set) var firstDonor: NodeID?
    /// The database had no row at this start, or only those of a bulk load.
    private var beganEmpty = false
    private(set) var beganAt = EngineInstant.zero
    /// See `ReplicationConfiguration.startLimit`; `nil`: this start has none.
    var limit: Duration?
    /// The limit has ended the first sync, and no reconciliation has been complete since.
    var isCutShort: Bool = false

    /// When the first sync ends at the latest. A part of a bulk load is never served.
    var opensBy: EngineInstant? { isBulkLoading ? nil : limit.map { beganAt + $0 } }

    /// All data of this node came from other nodes.
    var isBlank: Bool { beganEmpty && phase != .ready }

    mutating func begin(isEmpty: Bool, isBulkLoading: Bool, at now: EngineInstant) {
        (beganEmpty, beganAt) = (isEmpty || isBulkLoading, now)
        (self.isBulkLoading, isHalfLoaded) = (isBulkLoading, isBulkLoading)
    }

    mutating func beginFirstSync(own: TreeSummary, at now: EngineInstant) {
        (phase, sync) = (.firstSync, FirstSync(own: own, at: now))
    }

    mutating func noteBulkLoad(from donor: NodeID) {
        if !isHalfLoaded {
            firstDonor = donor
            sync?.forgetDonors()
        }
        (isBulkLoading, isHalfLoaded) = (true, true)
    }

    mutating func noteWholeLoad() { isHalfLoaded = false }

    /// Goes to `ready`, after a bulk load by way of `indexing`.
    mutating func open() {
        (phase, sync) = (isBulkLoading && phase != .indexing ? .indexing : .ready, nil)
        if phase == .ready { (isBulkLoading, isHalfLoaded) = (false, false) }
    }

    var invariants: KeyValuePairs<String, Bool> {
        [
            "a first sync lasts exactly for its phase": (sync != nil) == (phase == .firstSync),
            "a half-loaded node is in a bulk load, and not ready": !isHalfLoaded || (isBulkLoading && phase != .ready),
        ]
    }
}
