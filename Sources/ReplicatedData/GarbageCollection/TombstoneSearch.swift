internal import Transport

/// A place among a store's tombstones. The store numbers each kind in the order of arrival, from 1 on.
struct Arrivals: Hashable, Sendable {
    /// The place behind all tombstones.
    static let end: Arrivals = Arrivals(todos: .max, records: .max)

    var todos: Int64 = 0
    var records: Int64 = 0

    subscript(kind: RowKey.Kind) -> Int64 {
        get { kind == .todo ? todos : records }
        set { if kind == .todo { todos = newValue } else { records = newValue } }
    }
}

extension Arrivals {
    func append(to bytes: inout [UInt8]) {
        for number in [todos, records] { bytes.append(bigEndian: UInt64(clamping: number)) }
    }

    init(from reader: inout ByteReader) throws {
        todos = Int64(clamping: try reader.integer(UInt64.self))
        records = Int64(clamping: try reader.integer(UInt64.self))
    }
}

/// Reads tombstones in the order of their arrival, a page at a time.
struct TombstoneSearch {
    struct Page {
        var tombstones: [EncodedRow] = []
        /// The next page begins after this place.
        var end: Arrivals
        /// Further tombstones may follow.
        var isFull: Bool = false
    }

    struct Limit {
        /// See `Round.Plan.pageSize`.
        let size: Int
        /// What the disk has room for.
        let rowCount: Int
    }

    /// A search for due tombstones ends after so many that are too young. Those behind them have arrived even later.
    static let maxYoungCount: Int = 256
    /// A page is a part of one message.
    private static let maxBytes: Int = 384 << 10

    private let time: HybridTime
    private let limit: Limit
    private let maxMissCount: Int
    private let takes: (RowHeader) -> Bool
    /// The search passes over the tombstones of other sites than these; `nil`: of none.
    var sites: Set<SiteID>?

    /// For the tombstones of at least this age.
    init(age: Duration, at wall: WallReading, _ limit: Limit) {
        let now: Int64 = min(wall.confirmedMilliseconds, Stamp.maxMilliseconds - 1)
        (time, self.limit, maxMissCount) = (HybridTime(milliseconds: now, counter: .max), limit, Self.maxYoungCount)
        takes = { .milliseconds(now - $0.latestStamp.time.milliseconds) >= age }
    }

    /// For those that a round has chosen.
    init(upTo time: HybridTime, under watermark: Watermark, _ limit: Limit) {
        (self.time, self.limit, maxMissCount) = (time, limit, .max)
        takes = { watermark.covers($0) }
    }

    func page<Rows: CollectableRows>(after start: Arrivals, upTo end: Arrivals, in rows: Rows) throws(Rows.Failure)
        -> Page
    {
        var page = Page(end: start)
        var (bytes, count): (Int, Int) = (0, 0)
        for kind in [RowKey.Kind.todo, .record] where !page.isFull && start[kind] < end[kind] {
            var missCount: Int = 0
            try rows.tombstones(of: kind, upTo: time, arrivals: start[kind] + 1...end[kind]) { tombstone, arrival in
                if let sites, let site = tombstone.key.site, !sites.contains(site) { return true }
                guard takes(tombstone.header) else {
                    missCount += 1
                    return missCount < maxMissCount
                }
                // A proposal is one message, so a tombstone with that many later fields stays.
                guard kind == .todo || tombstone.bytes.count <= EncodedRow.maxPartBytes else { return true }
                page.tombstones.append(tombstone)
                page.end[kind] = arrival
                bytes += tombstone.bytes.count
                // Records may expire in masses, and each page holds up the writes of all replicas.
                count += kind == .todo ? 1 : 8
                page.isFull = count >= limit.size || page.tombstones.count >= limit.rowCount || bytes >= Self.maxBytes
                return !page.isFull
            }
        }
        return page
    }
}
