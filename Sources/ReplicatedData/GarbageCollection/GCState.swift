package import Transport

/// All that a replica keeps on its disk for the collection of tombstones.
package struct GCState: Hashable, Sendable {
    /// The parts, in the order of their encoding. A store writes each one only when it has changed.
    package enum Part: String, CaseIterable, Sendable {
        case roster
        case watermark = "floor"
        case superseded = "buried"
        case absences, proposed
    }

    /// Whether a database that began empty has met its cluster.
    package enum Meeting: Sendable {
        /// No member has run on it while it was empty, or only one of release 0.8.0 or earlier.
        case unknown
        case pending
        /// It has had the data of a member, or has founded the cluster.
        case done
    }

    /// The values that hold references. Each request of a client copies the state some twenty times.
    private struct Large: Hashable, Sendable {
        var roster = Roster()
        var keptNames = KeptNames()
        var watermark = Watermark()
        var superseded = VersionVector()
        var absences = VersionVector()
        var comparisons = SavedComparisons()
        var delays = DeleteDelays()
        var fetchedSites = FetchedSites()
        var prepared: Watermark?
        var round: Round?
        var offlineStarts: OfflineStarts?
        var offlineWrites = OfflineWrites()
    }

    private var large: CopyOnWrite<Large> = CopyOnWrite(Large())

    /// The replicas that a garbage collection waits for.
    package var roster: Roster {
        get { large.value.roster }
        set {
            guard newValue != roster else { return }
            large.value.roster = newValue
            rehash()
        }
    }
    /// Reconciliations do not carry them.
    package var keptNames: KeptNames {
        get { large.value.keptNames }
        _modify { yield &large.value.keptNames }
    }
    /// What was collected.
    package internal(set) var watermark: Watermark {
        get { large.value.watermark }
        set {
            guard newValue != watermark else { return }
            large.value.watermark = newValue
            rehash()
        }
    }
    /// Covers every create that a delete or a later create has ended. A tombstone does not name the create that it ends.
    package var superseded: VersionVector {
        get { large.value.superseded }
        _modify { yield &large.value.superseded }
    }
    /// Since when each absent replica is away, by this node's wall clock. A peer takes over the times of replicas that
    /// are new to it.
    package var absences: VersionVector {
        get { large.value.absences }
        _modify { yield &large.value.absences }
    }
    /// The time of the watermark in the last proposal. Creates follow it, since this node may miss the end of that round.
    /// Other nodes ignore this part.
    package internal(set) var proposed = HybridTime.zero
    /// Whether this node has served with a roster that names all replicas. Reconciliations carry neither this nor the next three.
    package internal(set) var hasKnownCluster: Bool = false
    /// What the comparisons of the last process have proved.
    package internal(set) var comparisons: SavedComparisons {
        get { large.value.comparisons }
        _modify { yield &large.value.comparisons }
    }
    var delays: DeleteDelays {
        get { large.value.delays }
        _modify { yield &large.value.delays }
    }
    /// What the last process knew of the time.
    package var time = SavedTime()
    /// Reconciliations do not carry it.
    package var meeting: Meeting = .unknown
    /// Only the hub of separate sites has any. Reconciliations do not carry them.
    package internal(set) var fetchedSites: FetchedSites {
        get { large.value.fetchedSites }
        _modify { yield &large.value.fetchedSites }
    }
    /// The watermark of the last proposal, for as long as this replica has all of that round's tombstones.
    var prepared: Watermark? {
        get { large.value.prepared }
        _modify { yield &large.value.prepared }
    }
    /// The last round that this node has led.
    package internal(set) var round: Round? {
        get { large.value.round }
        _modify { yield &large.value.round }
    }
    /// `nil` in a message that has no such list, and in a file that has never had a start to list.
    package var offlineStarts: OfflineStarts? {
        get { large.value.offlineStarts }
        set {
            guard newValue != offlineStarts else { return }
            large.value.offlineStarts = newValue
            rehash()
        }
    }
    var offlineWrites: OfflineWrites {
        get { large.value.offlineWrites }
        _modify { yield &large.value.offlineWrites }
    }
    /// Whether this process has learnt the watermark of a peer. It is neither stored nor sent.
    package internal(set) var knowsWatermark: Bool = false
    /// Whether the last look has found a tombstone beyond its retention. It is neither stored nor sent.
    package internal(set) var hasOverdueTombstones: Bool = false
    /// Whether the disk was nearly full at the last request. It is neither stored nor sent.
    package internal(set) var isDiskNearlyFull: Bool = false
    /// A hash of roster and watermark.
    package private(set) var base: UInt64 = 0
    /// A hash of these and the offline starts. Reconciliations exchange the states only if their digests differ.
    package var digest: UInt64 { listedDigest ^ offlineWrites.salt }
    private var listedDigest: UInt64 = 0
    /// A hash of the watermark and the roster's amendments, for heartbeats; 0: there are none.
    package private(set) var shortDigest: UInt32 = 0
    /// The same without the watermarks of sites.
    private var sharedDigest: UInt32 = 0

    /// The state of a new database.
    package init() {}

    /// The last name that a node is known to have had.
    package func name(of node: NodeID) -> String? { roster.name(of: node) ?? keptNames[node] }

    /// The age from which a tombstone has been on all replicas for `retention`: see `DeleteDelays`.
    package func dueAge(retention: Duration, at wallMilliseconds: Int64) -> Duration {
        delays.dueAge(retention: retention, at: wallMilliseconds)
    }

    /// Whether so many nodes are named that no round can add more. Garbage collection has stopped then.
    package var isFull: Bool { roster.isFull || superseded.isFull }

    /// Whether this node has created rows without peers, and has yet to tell one of them.
    package var awaitsMeeting: Bool { offlineWrites.awaitsMeeting }

    /// Whether no peer may get this row before a meeting, which lists the start that has created it.
    package func withholds(_ row: EncodedRow) -> Bool { offlineWrites.contains(row) }

    /// The file may have lost rows that comparisons and rounds have brought.
    package mutating func forgetProofs() {
        (comparisons, prepared, round, fetchedSites) = (SavedComparisons(), nil, nil, FetchedSites())
    }

    /// The state that the replicas of one site are shown.
    package func restricted(to site: SiteID) -> Self {
        var state: Self = self
        state.watermark = watermark.restricted(to: site)
        return state
    }

    /// The `shortDigest` of that state; `nil` stands for all sites.
    package func shortDigest(for view: SiteID?) -> UInt32 {
        view.map { sharedDigest ^ watermark.restricted(to: $0).siteDigest } ?? shortDigest
    }

    /// For a file whose stamps were all moved in the same way.
    package mutating func moveTimes(_ move: (HybridTime) -> HybridTime) {
        watermark.moveTimes(move)
        (superseded, proposed) = (superseded.mapTimes(move), move(proposed))
        (time, offlineWrites) = (SavedTime(), OfflineWrites())
        forgetProofs()
    }

    /// Whether this part is another in `other`. The answer costs nothing for a copy that has not changed.
    package func differs(from other: Self, in part: Part) -> Bool {
        if large.isIdentical(to: other.large), part != .absences, part != .proposed { return false }
        return switch part {
        case .roster: roster != other.roster || keptNames != other.keptNames
        case .watermark: watermark != other.watermark
        case .superseded: superseded != other.superseded
        case .absences:
            absences != other.absences || hasKnownCluster != other.hasKnownCluster || comparisons != other.comparisons
        case .proposed:
            proposed != other.proposed || delays != other.delays || time != other.time || prepared != other.prepared
                || round != other.round || offlineStarts != other.offlineStarts
                || offlineWrites != other.offlineWrites || meeting != other.meeting
                || fetchedSites != other.fetchedSites
        }
    }

    /// The bytes of one part.
    package func encoded(_ part: Part) -> [UInt8] {
        var bytes: [UInt8] = []
        switch part {
        case .roster: roster.append(to: &bytes)
        case .watermark: watermark.append(to: &bytes)
        case .superseded: superseded.append(to: &bytes)
        case .absences: absences.append(to: &bytes)
        case .proposed: bytes.append(bigEndian: proposed.rawValue)
        }
        return bytes
    }

    /// The bytes of one part on disk. `keptNames` follow the roster, `hasKnownCluster` and `comparisons` the absences, and
    /// all else the proposed time. In the files of earlier releases, a part may end before any of these.
    package func stored(_ part: Part) -> [UInt8] {
        switch part {
        case .roster: encoded(part) + keptNames.encoded
        case .watermark, .superseded: encoded(part)
        case .absences: encoded(part) + encodedKnowledge + comparisons.encoded
        case .proposed: encoded(part) + delays.encoded + time.encoded + encodedProgress
        }
    }

    /// The wire version u8 with which the node has known its cluster, or 0, and an empty list: count u16. The files of 0.6.0
    /// to 0.8.0 have nine bytes for each replica in that list, and those of 0.4.0 and 0.5.0 end before it.
    private var encodedKnowledge: [UInt8] { [hasKnownCluster ? WireVersion.current : 0, 0, 0] }

    private mutating func decodeKnowledge(from reader: inout ByteReader) throws {
        hasKnownCluster = try reader.integer(UInt8.self) > 0
        if !reader.isAtEnd { _ = try reader.slice(9 * Int(try reader.integer(UInt16.self))) }
    }

    /// Flags u8 for the three optional values and for `meeting`, these values, the offline writes, and any fetched sites.
    private var encodedProgress: [UInt8] {
        var bytes: [UInt8] = [
            UInt8(bits: prepared != nil, round != nil, offlineStarts != nil, meeting == .pending, meeting == .done)
        ]
        prepared?.append(to: &bytes)
        round?.append(to: &bytes)
        offlineStarts?.append(to: &bytes)
        offlineWrites.append(to: &bytes)
        if fetchedSites != FetchedSites() { fetchedSites.append(to: &bytes) }
        return bytes
    }

    private mutating func decodeProgress(from reader: inout ByteReader) throws {
        let flags: UInt8 = try reader.integer()
        prepared = flags & 1 == 0 ? nil : try Watermark(from: &reader)
        round = flags & 2 == 0 ? nil : try Round(from: &reader)
        offlineStarts = flags & 4 == 0 ? nil : try OfflineStarts(from: &reader)
        offlineWrites = try OfflineWrites(from: &reader)
        fetchedSites = reader.isAtEnd ? FetchedSites() : try FetchedSites(from: &reader)
        meeting = flags & 8 != 0 ? .pending : flags & 16 != 0 ? .done : .unknown
    }

    /// Replaces one part. Throws for bytes that neither `encoded` nor `stored` has made.
    package mutating func decode(_ part: Part, from bytes: [UInt8]) throws {
        var reader = ByteReader(bytes)
        try decode(part, from: &reader)
        if part == .roster { keptNames = try KeptNames(from: &reader) }
        if part == .proposed, !reader.isAtEnd { delays = try DeleteDelays(from: &reader) }
        if part == .proposed, !reader.isAtEnd { time = try SavedTime(from: &reader) }
        if part == .proposed, !reader.isAtEnd { try decodeProgress(from: &reader) }
        if part == .absences, !reader.isAtEnd { try decodeKnowledge(from: &reader) }
        if part == .absences, !reader.isAtEnd { comparisons = try SavedComparisons(from: &reader) }
    }

    /// Replaces one part by the next one of a message.
    package mutating func decode(_ part: Part, from reader: inout ByteReader) throws {
        switch part {
        case .roster: roster = try Roster(from: &reader)
        case .watermark: watermark = try Watermark(from: &reader)
        case .superseded: superseded = try VersionVector(from: &reader)
        case .absences: absences = try VersionVector(from: &reader)
        case .proposed:
            proposed = HybridTime(rawValue: try reader.integer())
            guard proposed.milliseconds < Stamp.maxMilliseconds else { throw RowCodec.Failure.invalid }
        }
    }

    private mutating func rehash() {
        func hash(_ roster: Roster, _ watermark: Watermark) -> UInt64 {
            guard roster != Roster() || watermark != Watermark() else { return 0 }
            var bytes: [UInt8] = []
            watermark.append(to: &bytes)
            roster.append(to: &bytes)
            return UInt64(truncatingIfNeeded: SipHash(key0: 0, key1: 0).hash(bytes)) | 1
        }
        base = hash(roster, watermark)
        sharedDigest = UInt32(truncatingIfNeeded: hash(roster.amendments, watermark.shared))
        shortDigest = sharedDigest ^ watermark.siteDigest
        listedDigest = base
        guard let offlineStarts, !offlineStarts.isEmpty else { return }
        var bytes: [UInt8] = []
        offlineStarts.append(to: &bytes)
        listedDigest = UInt64(truncatingIfNeeded: SipHash(key0: base, key1: 0).hash(bytes)) | 1
    }
}
