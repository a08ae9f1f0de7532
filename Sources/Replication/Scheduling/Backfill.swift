internal import ACSReplicatedData
internal import Transport

/// Decides when a node with data fetches all rows of a peer in key order, as an empty node does.
///
/// A comparison brings rows in the order of their hashes, so each commit writes much of each index again. A node that is far
/// behind therefore first asks for the donor's pages. These include the rows that it has, so the bytes on the link are up to
/// three times those that it lacks. The pages prove nothing: an ordinary comparison follows in the same reconciliation.
///
/// A till returns with 100,000 rows, and the office's heartbeat shows 300,000:
///
/// 1. The till's next reconciliation with the office begins with a backfill. Meanwhile the till neither leads nor serves
///    one with another node that would bring the same rows.
/// 2. The link breaks. The next reconciliation with any peer that is ahead goes on after the last key. If there is
///    none, the store builds the indexes that it has dropped.
/// 3. The comparison hands the till's own rows over, and finds what has changed behind that key.
struct Backfill: Sendable {
    /// Reconciliations in a row that may fail without a new key. Plain comparisons then take over.
    private static let maxMissCount: Int = 8
    /// The first of them is the one that broke.
    private static let maxMissCountWithoutIndexes: Int = 2

    /// How long the pages may bring hardly any new row. Each start begins at the least key, so a till on a slow link could
    /// otherwise fetch the same rows each day.
    private static let patience: Duration = .seconds(60)

    private struct Progress: Sendable {
        /// See `Star.view`. A donor with another view begins anew, and is not told the last key.
        let view: SiteID?
        /// By default the least key.
        var lastKey: RowKey = RowKey(.todo, "")
        /// `nil` between two tries.
        var donor: NodeID?
        var missCount: Int = 0
        /// The rows that this node has if the last batch has brought an eighth of new ones.
        var hopedCount: UInt64 = 0
        var gainedAt: EngineInstant = .zero
        var isFruitless: Bool = false
    }

    /// See `ReplicationConfiguration.minBackfillRows`.
    private let minRowCount: UInt64
    private var progress: Progress?
    /// The rows of the last donor. They may include many that this node refuses, which must not begin a backfill each time.
    /// A hub counts them for each view.
    private var fetchedCounts: [SiteID?: UInt64] = [:]
    /// Whether the store may have dropped indexes, and waits for the last batch to build them.
    private var defersIndexes: Bool = false

    init(_ configuration: ReplicationConfiguration) {
        minRowCount = configuration.uses(.backfill) ? configuration.minBackfillRows : .max
    }

    /// The peer whose pages are being fetched.
    var donor: NodeID? { progress?.donor }
    /// Whether a backfill has begun, and is not over.
    var hasBegun: Bool { progress != nil }

    /// Whether the reconciliation with this node has to end, so that a plain comparison takes over.
    func isFruitless(with node: NodeID) -> Bool { donor == node && progress?.isFruitless == true }

    /// The key after which the reconciliation with this node fetches; `nil`: it only compares.
    func key(for node: NodeID) -> RowKey? { donor == node ? progress?.lastKey : nil }

    /// Whether a node with `count` rows has many more than one with `other`.
    func isAhead(_ count: UInt64, of other: UInt64) -> Bool { count > other && count - other >= minRowCount }

    /// Whether a reconciliation with this peer would begin a backfill, or go on with it.
    ///
    /// A node that has had the peer's data since they met is not returning. It lags behind an import, whose rows are under way.
    func isDue(
        with report: PeerReport, in view: SiteID? = nil, _ account: Account?, _ store: StoreState,
        _ lifecycle: Lifecycle
    ) -> Bool {
        guard donor == nil, report.isReady, !lifecycle.isBlank, !lifecycle.isStopping else { return false }
        let ownCount: UInt64 = store.summary(in: view).count
        guard !hasBegun else { return isAhead(report.rowCount, of: ownCount) }
        let heldCount: UInt64 = max(ownCount, fetchedCounts[view] ?? 0)
        let lacksThird: Bool = isAhead(report.rowCount, of: heldCount) && report.rowCount - heldCount >= heldCount / 2
        return lacksThird && account?.stay?.coveredUntil == nil
    }

    /// A reconciliation has begun for which `isDue` holds.
    mutating func begin(with node: NodeID, in view: SiteID? = nil, _ report: PeerReport) {
        precondition(donor == nil, "a backfill from \(node) begins beside another one")
        if progress.map({ $0.view != view }) ?? true { progress = Progress(view: view) }
        progress?.donor = node
        fetchedCounts[view] = max(fetchedCounts[view] ?? 0, report.rowCount)
    }

    /// These rows are about to be stored. The `LeadingRow` comes out of its turn.
    mutating func note(_ rows: [EncodedRow], isLast: Bool, _ store: StoreState, at now: EngineInstant) {
        defersIndexes = !isLast
        guard let key = rows.last?.key, key != .sharedDeclarations, let last = progress else { return }
        let gainedAt: EngineInstant = store.summary.count >= last.hopedCount ? now : last.gainedAt
        progress?.gainedAt = gainedAt
        progress?.isFruitless = now - gainedAt > Self.patience
        progress?.hopedCount = store.summary.count + UInt64(rows.count / 8 + 1)
        progress?.lastKey = key
        progress?.missCount = 0
    }

    /// Returns `true` once if the store lacks indexes and no donor is left. The peers that are ahead get two tries without a
    /// new key, so a short break costs no build.
    mutating func releaseIndexes(_ store: StoreState, _ table: PeerTable) -> Bool {
        guard defersIndexes else { return false }
        if let donor, table.has(donor) { return false }
        let mayResume: Bool =
            progress.map { $0.missCount <= Self.maxMissCountWithoutIndexes } == true
            && table.peers.contains {
                isAhead(table[report: $0.nodeID].rowCount, of: store.summary(in: table.star.view(of: $0)).count)
            }
        defersIndexes = mayResume
        return !mayResume
    }

    mutating func handle(_ end: ReconciliationEnd) {
        if donor == nil, end.outcome?.isComplete == true { progress = nil }
        guard end.led != nil, donor == end.peer, let missCount = progress?.missCount else { return }
        // The last batch may be the one that has failed.
        if end.error == .store { defersIndexes = true }
        progress?.donor = nil
        progress?.missCount = missCount + 1
        let mayGoOn: Bool =
            end.error != nil && end.error != .store && end.error != .fruitless && missCount < Self.maxMissCount
        if !mayGoOn { progress = nil }
    }
}
