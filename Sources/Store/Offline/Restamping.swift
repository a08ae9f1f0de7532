package import ACSReplicatedData
internal import Transport

/// Moves stamps from the future back into the past, in the same way in all files of a cluster.
///
/// Every stamp later than `cut` becomes an earlier one, which depends only on the old stamp and `cut`. So the same row
/// gets the same stamps in every file. The order of all stamps stays, and so do their origins.
/// Stamps up to `cut` do not change.
///
/// In the first 99 days after `cut`, 256 steps of a millisecond's counter become one. Later, a whole millisecond does.
/// That keeps a write apart from the future stamp it follows, since it is stamped a millisecond after that. Stamps that
/// become equal are ordered by origin and value, as any equal stamps are.
package struct Restamping: Sendable {
    /// `cut` must lie at least this far back. That is room for the stamps of a century. A file with
    /// later ones needs an earlier `cut`.
    package static let leastAgeMilliseconds: Int64 = 24 * 3_600_000

    /// The span after `cut` that is 2^`width` units of `HybridTime` long. Its times are divided by 2^`shift`.
    private static let near = (width: UInt64(49), shift: UInt64(8))
    /// Times after that span are divided by 2 to the power of this.
    private static let farShift: UInt64 = 16

    /// The last time that stays.
    let cut: HybridTime

    /// `milliseconds`: the last millisecond whose stamps stay, since 1970.
    package init(after milliseconds: Int64) {
        cut = HybridTime(milliseconds: milliseconds, counter: .max)
    }

    /// Whether this time changes.
    package func moves(_ time: HybridTime) -> Bool { self.time(time) != time }

    /// The new time. It keeps the order of all times.
    package func time(_ time: HybridTime) -> HybridTime {
        guard time > cut else { return time }
        // The beginning of the next millisecond. So only times of the same millisecond become equal.
        let start = cut.rawValue + 1
        let distance = time.rawValue - start
        let nearEnd = UInt64(1) << Self.near.width
        let moved =
            distance < nearEnd
            ? distance >> Self.near.shift
            : nearEnd >> Self.near.shift + (distance - nearEnd) >> Self.farShift
        return HybridTime(rawValue: start + moved)
    }

    /// The row with its new stamps. A register may not be stamped earlier than its row's presence. If their times
    /// become equal and their origins are in the wrong order, the register gets the stamp of the presence.
    package func row(_ row: Row) -> Row {
        let presence = stamp(row.presence.stamp)
        var moved = row
        moved.presence = Register(row.presence.value, presence)
        moved.text = row.text.map { Register($0.value, max(stamp($0.stamp), presence)) }
        moved.completed = row.completed.map { Register($0.value, max(stamp($0.stamp), presence)) }
        return moved
    }

    func stamp(_ stamp: Stamp) -> Stamp { Stamp(time: time(stamp.time), origin: stamp.origin) }
}
