package import Transport

/// A round of garbage collection, as its leader's file has it. See DESIGN.md of `Replication`, "A round".
///
/// The leader visits each replica once, which may take days and many starts. A round does two jobs. It brings the leader's
/// tombstones to all replicas, and gathers their rows and superseded creates. And it proposes the due tombstones for which
/// the previous round has done that.
///
///     leader u64, digest u64, stage u8, four `Arrivals`, latest u64, count u16, count x node u64, then 0 u8, or
///     1 u8 and a `Watermark`
package struct Round: Hashable, Sendable {
    /// The stages follow each other in this order, and then from the beginning.
    package enum Stage: UInt8, Sendable { case choosing, visiting, collecting, over }

    /// What the leader asks for.
    package struct Plan: Hashable, Sendable {
        /// This node.
        package let leader: NodeID
        /// That of a tombstone which is due.
        package let age: Duration
        /// The tombstones of one transaction and of one message, at most. That of a record counts eight times.
        package let pageSize: Int
        /// Whether the round takes only one page of tombstones, since the next round can follow at once.
        package let isBounded: Bool
        /// Whether rows may stay at their sites, so that the round has to name the sites for which it holds.
        package var hasSeparateSites: Bool = false

        package init(leader: NodeID, age: Duration, pageSize: Int = Round.usualPageSize, isBounded: Bool = true) {
            (self.leader, self.age, self.pageSize, self.isBounded) = (leader, age, pageSize, isBounded)
        }
    }

    /// Such a transaction takes about as long as that of a large merge.
    package static let usualPageSize: Int = 8_192

    /// A copy of the file may have got another id.
    package let leader: NodeID
    /// The round holds for this `GCState.base`. A replica that comes or goes may bring rows which the leader has not
    /// gathered, and so may one with another watermark.
    var base: UInt64
    /// How far the round has come.
    package private(set) var stage: Stage = .over
    /// The replicas that have had their visit, as far as the leader has saved that.
    package internal(set) var visited: Set<NodeID> = []
    /// The watermark after this round; `nil`: it proposes nothing.
    package private(set) var watermark: Watermark?
    /// The tombstones that have been through a whole round.
    private var gathered = Arrivals()
    /// Those that the leader had before this round's first visit.
    private var present = Arrivals()
    /// The round collects the tombstones up to `chosen` that have no stamp after `latest`. Those up to `removed` are gone.
    private var chosen = Arrivals()
    private var removed = Arrivals()
    private var latest: HybridTime = .zero

    init(leader: NodeID, base: UInt64) { (self.leader, self.base) = (leader, base) }

    mutating func begin() {
        precondition(stage == .over, "a round begins while another one is \(stage)")
        (stage, visited, watermark, chosen, removed, latest) = (.choosing, [], nil, Arrivals(), Arrivals(), .zero)
    }

    /// Adds a page of due tombstones, and begins the visits after the last one. Returns whether further ones are due.
    /// `propose`: a watermark that stands for these tombstones too.
    mutating func choose<Rows: CollectableRows>(
        _ search: TombstoneSearch, isBounded: Bool, in rows: Rows,
        propose: (_ earlier: Watermark?, [EncodedRow]) -> Watermark?
    ) throws(Rows.Failure) -> Bool {
        let page: TombstoneSearch.Page = try search.page(after: chosen, upTo: gathered, in: rows)
        var hasMore: Bool = false
        if !page.tombstones.isEmpty, let next = propose(watermark, page.tombstones) {
            (watermark, chosen, hasMore) = (next, page.end, page.isFull)
            latest = page.tombstones.reduce(latest) { max($0, $1.header.latestStamp.time) }
        }
        guard isBounded || !hasMore else { return true }
        present = Arrivals(todos: try rows.lastArrival(of: .todo), records: try rows.lastArrival(of: .record))
        stage = .visiting
        return hasMore
    }

    /// What the visits propose. It lists no tombstone unless it can list all.
    func proposal<Rows: CollectableRows>(_ limit: TombstoneSearch.Limit, in rows: Rows) throws(Rows.Failure)
        -> Proposal?
    {
        guard let watermark else { return nil }
        let page: TombstoneSearch.Page = try nextPage(under: watermark, limit, in: rows)
        return Proposal(watermark: watermark, tombstones: isLast(page) ? page.tombstones : [])
    }

    /// All replicas have had their visit. Returns the next tombstones to remove, and ends the round with the last ones.
    mutating func collect<Rows: CollectableRows>(_ limit: TombstoneSearch.Limit, in rows: Rows) throws(Rows.Failure)
        -> Proposal?
    {
        var proposal: Proposal?
        stage = .over
        if let watermark {
            let page: TombstoneSearch.Page = try nextPage(under: watermark, limit, in: rows)
            (proposal, removed) = (Proposal(watermark: watermark, tombstones: page.tombstones), page.end)
            if !isLast(page) { stage = .collecting }
        }
        if stage == .over { (gathered, visited, watermark) = (present, [], nil) }
        return proposal
    }

    /// The store has given this number to a new or changed tombstone, which no visit has brought to a replica. SQLite
    /// gives a number out again once all later rows are gone.
    mutating func noteTombstone(of kind: RowKey.Kind, arrival: Int64) {
        gathered[kind] = min(gathered[kind], arrival - 1)
        present[kind] = min(present[kind], arrival - 1)
        chosen[kind] = min(chosen[kind], arrival - 1)
    }

    private func nextPage<Rows: CollectableRows>(
        under watermark: Watermark, _ limit: TombstoneSearch.Limit, in rows: Rows
    )
        throws(Rows.Failure) -> TombstoneSearch.Page
    {
        try TombstoneSearch(upTo: latest, under: watermark, limit).page(after: removed, upTo: chosen, in: rows)
    }

    private func isLast(_ page: TombstoneSearch.Page) -> Bool {
        !page.isFull || page.end.todos >= chosen.todos && page.end.records >= chosen.records
    }

    // MARK: Encoding

    func append(to bytes: inout [UInt8]) {
        bytes.append(bigEndian: leader.rawValue)
        bytes.append(bigEndian: base)
        bytes.append(stage.rawValue)
        for arrivals in [gathered, present, chosen, removed] { arrivals.append(to: &bytes) }
        bytes.append(bigEndian: latest.rawValue)
        bytes.append(bigEndian: UInt16(visited.count))
        for node in visited.sorted() { bytes.append(bigEndian: node.rawValue) }
        bytes.append(watermark == nil ? 0 : 1)
        watermark?.append(to: &bytes)
    }

    init(from reader: inout ByteReader) throws {
        (leader, base) = (NodeID(try reader.integer()), try reader.integer())
        guard let stage = Stage(rawValue: try reader.integer()) else { throw RowCodec.Failure.invalid }
        self.stage = stage
        (gathered, present) = (try Arrivals(from: &reader), try Arrivals(from: &reader))
        (chosen, removed) = (try Arrivals(from: &reader), try Arrivals(from: &reader))
        latest = HybridTime(rawValue: try reader.integer())
        for _ in 0..<(try reader.integer(UInt16.self)) { visited.insert(NodeID(try reader.integer())) }
        if try reader.integer(UInt8.self) != 0 { watermark = try Watermark(from: &reader) }
    }
}
