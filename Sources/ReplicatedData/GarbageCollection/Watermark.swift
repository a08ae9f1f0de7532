package import Transport

/// What a replica keeps in place of the tombstones that it has collected.
///
/// A replica with a watermark has every covered row that is still alive. So a covered row that it lacks was deleted, or has
/// never reached the cluster. Watermarks form a lattice. Parts of a cluster that collect apart get watermarks of which
/// neither includes the other.
///
/// All of that holds for the shared rows. The rows of each site have a watermark of their own, which is the same or an earlier
/// one. See DESIGN.md, "Sites".
///
///     time u64, rounds, stamps (two `VersionVector`s)
///
/// With sites, these bytes come first:
///
///     0xFF x 8, the sites with the same watermark, those with an earlier one, and the watermark of each of the latter
package struct Watermark: Hashable, Sendable {
    /// The latest time in any collected tombstone.
    package private(set) var time = HybridTime.zero
    /// A value for each leader that grows with each of its rounds.
    private var rounds = VersionVector()
    /// Covers the collected deletes, and the creates that they ended.
    private(set) var stamps = VersionVector()
    /// `nil` unless there are any, so that an ordinary watermark is cheap to copy.
    private var siteParts: CopyOnWrite<SiteParts>?
    /// See `unknown`.
    private(set) var isUnknown: Bool = false
    /// See `doubted`.
    private(set) var isDoubted: Bool = false

    /// Stands for the watermark of a broadcast's writer. It is empty, but the writer's own may not be.
    package static let unknown: Watermark = {
        var watermark = Watermark()
        watermark.isUnknown = true
        return watermark
    }()

    /// The watermark of a replica that has collected nothing.
    package init() {}

    /// This watermark of a sender, which does not prove that the sender has applied any delete.
    package var doubted: Watermark {
        var watermark: Watermark = self
        watermark.isDoubted = true
        return watermark
    }

    /// Whether nothing was collected.
    package var isEmpty: Bool { rounds.isEmpty }

    /// Whether another node has led one of the rounds.
    func hasLeader(besides node: NodeID) -> Bool { rounds.stamps.contains { $0.origin != node } }

    /// Whether this node has led one of the rounds.
    func hasLeader(_ node: NodeID) -> Bool { rounds[node] != nil }

    /// Whether a replica with this watermark has applied every delete that `other` stands for.
    package func includes(_ other: Self) -> Bool {
        guard includesRounds(of: other) else { return false }
        guard other.siteParts != nil else { return true }
        return other.knownSites.allSatisfy { sites.contains($0) || self[$0].includesRounds(of: other[$0]) }
    }

    /// The same for the shared rows alone.
    package func includesRounds(of other: Self) -> Bool {
        time >= other.time && rounds.includes(other.rounds) && stamps.includes(other.stamps)
    }

    /// Whether the row may be a collected tombstone, or a todo that one of them ended. A damaged row has lost its stamps,
    /// so it may be either.
    package func covers(_ row: RowHeader) -> Bool {
        coversStamps(of: row) && row.key.site.map { self[$0].coversStamps(of: row) } ?? true
    }

    private func coversStamps(of row: RowHeader) -> Bool {
        guard !isEmpty, stamps.covers(row.presenceStamp) || row.presenceStamp == .least else { return false }
        return !row.isDeleted || row.latestStamp.time <= time
    }

    /// Whether a shared row that was created at this stamp is covered. For any row, ask `watermark[key.site]`.
    package func covers(_ create: Stamp) -> Bool { stamps.covers(create) }

    /// Whether a collected delete may have seen this write.
    func covers(_ field: UserRecord.Field) -> Bool { field.stamp.time <= time && covers(field.life) }

    mutating func join(_ other: Self) {
        // A site that finds no room has the empty watermark, which refuses nothing.
        let all: ArraySlice<SiteID> = knownSites.union(other.knownSites).sorted().prefix(VersionVector.maxCount)
        let parts: [(SiteID, Self)] = all.map { site in
            var part: Self = self[site].shared
            part.joinRounds(of: other[site])
            return (site, part)
        }
        self = shared
        joinRounds(of: other)
        let earlier: [SiteID: Self] = Dictionary(uniqueKeysWithValues: parts.filter { !$1.includesRounds(of: self) })
        siteParts = SiteParts(sites: Set(all).subtracting(earlier.keys), lagging: earlier).boxed
    }

    private mutating func joinRounds(of other: Self) {
        time = max(time, other.time)
        rounds.join(other.rounds)
        stamps.join(other.stamps)
    }

    /// The watermark after a round of `leader` that collects `tombstones`; `nil`: it would name too many nodes.
    /// `now` tells the round from one that its leader has given up. The round holds for the shared rows, and for `sites`.
    func collecting(
        _ tombstones: [EncodedRow], superseded: VersionVector, by leader: NodeID, for sites: Set<SiteID> = [],
        at now: HybridTime = .zero
    ) -> Self? {
        let latest = tombstones.reduce(HybridTime.zero) { max($0, $1.header.latestStamp.time) }
        var watermark: Self = shared.extended(to: sites)
        watermark.time = max(time, latest)
        watermark.rounds.raise(to: Stamp(time: max(latest, now, rounds[leader]?.successor ?? .zero), origin: leader))
        watermark.stamps.join(superseded.mapTimes { min($0, latest) })
        for tombstone in tombstones { watermark.stamps.raise(to: tombstone.header.presenceStamp) }
        watermark.join(self)
        return watermark.rounds.isFull || watermark.stamps.isFull ? nil : watermark
    }

    /// For a file whose stamps were all moved in the same way.
    mutating func moveTimes(_ move: (HybridTime) -> HybridTime) {
        (time, stamps) = (move(time), stamps.mapTimes(move))
        for site in lagging.keys { lagging[site]?.moveTimes(move) }
    }

    // MARK: Sites

    private struct SiteParts: Hashable, Sendable {
        let sites: Set<SiteID>
        let lagging: [SiteID: Watermark]

        var boxed: CopyOnWrite<Self>? { sites.isEmpty && lagging.isEmpty ? nil : CopyOnWrite(self) }
    }

    /// The sites whose rows have the same watermark as the shared ones.
    private(set) var sites: Set<SiteID> {
        get { siteParts?.value.sites ?? [] }
        set { siteParts = SiteParts(sites: newValue, lagging: lagging).boxed }
    }

    /// The earlier watermarks of further sites. That of any other site is empty.
    private var lagging: [SiteID: Watermark] {
        get { siteParts?.value.lagging ?? [:] }
        set { siteParts = SiteParts(sites: sites, lagging: newValue).boxed }
    }

    /// The sites whose watermark is not empty.
    var knownSites: Set<SiteID> { lagging.isEmpty ? sites : sites.union(lagging.keys) }

    /// This watermark for the shared rows alone.
    package var shared: Self {
        var watermark: Self = self
        watermark.siteParts = nil
        return watermark
    }

    /// The watermark whose stamps hold for the rows of this site; `nil` stands for the shared rows.
    package subscript(site: SiteID?) -> Self {
        guard let site, !sites.contains(site) else { return self }
        return lagging[site] ?? Self()
    }

    /// The watermark for the shared rows and those of one site.
    package func restricted(to site: SiteID) -> Self {
        var watermark: Self = shared
        if sites.contains(site) { watermark.sites = [site] } else { watermark.lagging[site] = lagging[site] }
        return watermark
    }

    /// Claims the watermark of the shared rows for these sites too.
    package func extended(to further: Set<SiteID>) -> Self {
        var watermark: Self = self
        watermark.sites.formUnion(further)
        watermark.lagging = lagging.filter { !further.contains($0.key) }
        return watermark
    }

    /// Tells apart the watermarks of one view that are the same for the shared rows. All sites that do not lag get one value.
    var siteDigest: UInt32 {
        guard !lagging.isEmpty else { return UInt32(sites.count) }
        var bytes: [UInt8] = []
        append(to: &bytes)
        return UInt32(truncatingIfNeeded: SipHash(key0: 0, key1: 0).hash(bytes))
    }

    // MARK: Encoding

    package func append(to bytes: inout [UInt8]) {
        if !knownSites.isEmpty {
            bytes.append(bigEndian: UInt64.max)
            sites.append(to: &bytes)
            Set(lagging.keys).append(to: &bytes)
            for site in lagging.keys.sorted() { lagging[site]?.append(to: &bytes) }
        }
        bytes.append(bigEndian: time.rawValue)
        rounds.append(to: &bytes)
        stamps.append(to: &bytes)
    }

    /// Reads what `append` has written.
    package init(from reader: inout ByteReader) throws {
        let first: UInt64 = try reader.integer()
        guard first == .max else {
            try readRounds(from: &reader, time: first)
            return
        }
        sites = try Set(from: &reader)
        var earlier: [SiteID: Self] = [:]
        for site in try Set<SiteID>(from: &reader).sorted() {
            let time: UInt64 = try reader.integer()
            try earlier[site, default: Self()].readRounds(from: &reader, time: time)
        }
        lagging = earlier
        let time: UInt64 = try reader.integer()
        try readRounds(from: &reader, time: time)
        let isOrdered: Bool = lagging.allSatisfy { !sites.contains($0) && includesRounds(of: $1) }
        guard isOrdered, !knownSites.isEmpty else { throw RowCodec.Failure.invalid }
    }

    private mutating func readRounds(from reader: inout ByteReader, time rawTime: UInt64) throws {
        time = HybridTime(rawValue: rawTime)
        rounds = try VersionVector(from: &reader)
        stamps = try VersionVector(from: &reader)
        // Creates are stamped after the watermark, so later stamps must exist.
        guard time.milliseconds < Stamp.maxMilliseconds, stamps.mapTimes({ min($0, time) }) == stamps else {
            throw RowCodec.Failure.invalid
        }
    }
}
