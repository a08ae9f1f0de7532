package import Transport

/// What a replica keeps in place of the tombstones that it has collected.
///
/// A replica with a watermark has every covered row that is still alive. So a covered row that it lacks was deleted, or has
/// never reached the cluster. Watermarks form a lattice. Parts of a cluster that collect apart get watermarks of which
/// neither includes the other.
///
///     time u64, rounds, stamps (two `VersionVector`s)
package struct Watermark: Hashable, Sendable {
    /// The latest time in any collected tombstone.
    package private(set) var time = HybridTime.zero
    /// A value for each leader that grows with each of its rounds.
    private var rounds = VersionVector()
    /// Covers the collected deletes, and the creates that they ended.
    private(set) var stamps = VersionVector()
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

    /// Whether a replica with this watermark has applied every delete that `other` stands for.
    package func includes(_ other: Self) -> Bool {
        time >= other.time && rounds.includes(other.rounds) && stamps.includes(other.stamps)
    }

    /// Whether the row may be a collected tombstone, or a todo that one of them ended. A damaged row has lost its stamps,
    /// so it may be either.
    package func covers(_ row: RowHeader) -> Bool {
        guard !isEmpty, stamps.covers(row.presenceStamp) || row.presenceStamp == .least else { return false }
        return !row.isDeleted || row.latestStamp.time <= time
    }

    /// Whether a todo that was created at this stamp is covered.
    package func covers(_ create: Stamp) -> Bool { stamps.covers(create) }

    /// Whether a collected delete may have seen this write.
    func covers(_ field: UserRecord.Field) -> Bool { field.stamp.time <= time && covers(field.life) }

    mutating func join(_ other: Self) {
        time = max(time, other.time)
        rounds.join(other.rounds)
        stamps.join(other.stamps)
    }

    /// The watermark after a round of `leader` that collects `tombstones`; `nil`: it would name too many nodes.
    /// `now` tells the round from one that its leader has given up.
    func collecting(
        _ tombstones: [EncodedRow], superseded: VersionVector, by leader: NodeID, at now: HybridTime = .zero
    )
        -> Self?
    {
        let latest = tombstones.reduce(HybridTime.zero) { max($0, $1.header.latestStamp.time) }
        var watermark = self
        watermark.time = max(time, latest)
        watermark.rounds.raise(to: Stamp(time: max(latest, now, rounds[leader]?.successor ?? .zero), origin: leader))
        watermark.stamps.join(superseded.mapTimes { min($0, latest) })
        for tombstone in tombstones { watermark.stamps.raise(to: tombstone.header.presenceStamp) }
        return watermark.rounds.isFull || watermark.stamps.isFull ? nil : watermark
    }

    /// For a file whose stamps were all moved in the same way.
    mutating func moveTimes(_ move: (HybridTime) -> HybridTime) { (time, stamps) = (move(time), stamps.mapTimes(move)) }

    package func append(to bytes: inout [UInt8]) {
        bytes.append(bigEndian: time.rawValue)
        rounds.append(to: &bytes)
        stamps.append(to: &bytes)
    }

    /// Reads what `append` has written.
    package init(from reader: inout ByteReader) throws {
        time = HybridTime(rawValue: try reader.integer())
        rounds = try VersionVector(from: &reader)
        stamps = try VersionVector(from: &reader)
        // Creates are stamped after the watermark, so later stamps must exist.
        guard time.milliseconds < Stamp.maxMilliseconds, stamps.mapTimes({ min($0, time) }) == stamps else {
            throw RowCodec.Failure.invalid
        }
    }
}
