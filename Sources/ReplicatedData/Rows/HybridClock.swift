/// A hybrid logical clock. It stays close to wall time and later than every time that this node has issued or merged,
/// and does not go back with the wall clock.
///
/// A wrong clock misleads other nodes no longer than it is wrong. Rows with stamps ahead of the wall are merged, but
/// this clock does not follow those stamps. Only a write to the same row gets a later stamp than they have
/// (`next(_:after:)`). If this clock itself was led ahead, it goes back as soon as the clocks of the cluster confirm
/// the wall time. So the stamps of one row always grow, while writes to two different rows may get the same stamp.
///
/// The owner passes wall time in, and keeps `bound` durable across restarts: see `reserve`.
package struct HybridClock: Sendable {
    /// How far ahead of the wall clock `reserve` moves the durable bound. Less than the allowed skew (2 s), since a
    /// restarted node continues from the bound. Long enough that the bound costs only one small write a second.
    package static let reservationMilliseconds: Int64 = 1_000
    /// The least time that `reserve` adds when the clock is ahead of the wall already. Each of many crashes in a row
    /// then adds only this, not a whole second.
    package static let leastReservationMilliseconds: Int64 = 20
    /// The most that other nodes' clocks and the reservation put this clock ahead of the wall. With a
    /// larger lead it was led astray.
    private static let maxLeadMilliseconds =
        2 * (WallReading.allowedSkewMilliseconds + reservationMilliseconds)

    /// The latest time issued or observed, not counting times that were ahead of the wall.
    package private(set) var latest: HybridTime
    /// No later time may be issued before a later bound is durable.
    package private(set) var bound: HybridTime
    private var wallMilliseconds: Int64 = 0

    /// `bound`: the durable bound from before the restart.
    package init(bound: HybridTime) {
        latest = bound
        self.bound = bound
    }

    /// A time for a write. It is later than the times issued before, and later than `stored`, the greatest stamp of the
    /// written row. When the counter of a millisecond is used up, the clock runs ahead of the wall.
    /// With a `tag`, the time has it, however far this clock or `stored` is ahead.
    package mutating func next(_ wall: WallReading, after stored: HybridTime = .zero, tag: StartTag? = nil)
        -> HybridTime
    {
        let wallTime = HybridTime(milliseconds: min(wall.stampMilliseconds, Stamp.maxMilliseconds))
        if wall.isAgreed, wall.lead(of: latest) > Self.maxLeadMilliseconds { latest = .zero }
        observe(stored, at: wall)
        latest = wallTime > latest ? wallTime : latest.successor
        if let tag { latest = tag.first(from: latest) }
        guard stored >= latest else { return latest }
        let untagged: HybridTime = Self.time(after: stored, wall)
        guard let tag, untagged.milliseconds < Stamp.maxMilliseconds else { return untagged }
        // Earlier writes after `stored` have any counter in that millisecond, so they could pass for tagged ones.
        return tag.first(from: HybridTime(milliseconds: untagged.milliseconds + 1))
    }

    /// A time after a stored one that is ahead of the wall. Its counter comes from the wall clock: if this write is
    /// lost with the last moments of the disk, the next write gets another stamp.
    private static func time(after stored: HybridTime, _ wall: WallReading) -> HybridTime {
        guard stored.milliseconds < HybridTime.maxMilliseconds else { return stored.successor }
        return HybridTime(
            milliseconds: stored.milliseconds + 1, counter: UInt16(truncatingIfNeeded: wall.milliseconds))
    }

    /// Notes a time from another node: times issued from now on are later. A time that is ahead of the wall is ignored.
    package mutating func observe(_ time: HybridTime, at wall: WallReading) {
        wallMilliseconds = wall.milliseconds
        if !wall.isAhead(time) { latest = max(latest, time) }
    }

    /// The new bound, if the latest time has passed the old one or has gone far back. The caller makes it durable in
    /// the transaction that writes the stamps. `nil`: the old bound holds.
    package mutating func reserve() -> HybridTime? {
        let isFar = bound.milliseconds - latest.milliseconds > Self.maxLeadMilliseconds
        guard latest > bound || isFar else { return nil }
        let (ahead, overflow) = latest.milliseconds.subtractingReportingOverflow(wallMilliseconds)
        let room = overflow ? 0 : Self.reservationMilliseconds - min(max(ahead, 0), Self.reservationMilliseconds)
        bound = HybridTime(milliseconds: latest.milliseconds + max(room, Self.leastReservationMilliseconds))
        return bound
    }
}
