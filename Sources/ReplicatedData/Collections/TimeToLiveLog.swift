package import Transport

/// The times to live that a node has declared for one collection. It tells which records have their end from a shorter
/// one than the present. See DESIGN.md, "A longer time to live".
package struct TimeToLiveLog: Hashable, Sendable {
    /// A former time to live. All times are milliseconds since 1970.
    package struct Period: Hashable, Sendable {
        /// The life that a write gave its record.
        package let milliseconds: Int64
        package let since: Int64
        package let until: Int64
        /// Since when the declared time to live is longer; `nil`: it is not. A record that had ended by then stays so.
        package var outgrownAt: Int64?

        package init(milliseconds: Int64, since: Int64, until: Int64, outgrownAt: Int64? = nil) {
            self.milliseconds = milliseconds
            self.since = since
            self.until = until
            self.outgrownAt = outgrownAt
        }

        /// Within the period, an import or an undo may have written the rest of a life. Outside of it, only a whole life
        /// shows that the writer had this time to live.
        fileprivate func hasSet(_ end: Int64, at written: Int64) -> Bool {
            guard let outgrownAt, end > outgrownAt else { return false }
            return since <= written && written <= until
                || abs(end - written - milliseconds) <= TimeToLive.tolerance(ofMilliseconds: milliseconds)
        }
    }

    /// A further change makes the log forget its oldest period.
    package static let maxPeriodCount: Int = 32

    /// `never` also stands for a declaration without a time to live.
    package private(set) var present: TimeToLive
    /// When the node took `present`, in milliseconds since 1970.
    package private(set) var since: Int64
    /// The oldest first.
    package private(set) var periods: [Period]

    package init(_ present: TimeToLive, since: Int64, periods: [Period] = []) {
        self.present = present
        self.since = since
        self.periods = periods
    }

    /// No record with an earlier end gets a longer life; `nil`: none does.
    package var earliestEnd: Int64? { periods.compactMap(\.outgrownAt).min() }

    /// Notes a change that was made at `time`, and that the node learns of `now`.
    package mutating func change(to new: TimeToLive, at time: Int64, now: Int64) {
        guard new != present else { return }
        if case .milliseconds(let life) = present {
            periods = periods.suffix(Self.maxPeriodCount - 1) + [Period(milliseconds: life, since: since, until: time)]
        }
        for index in periods.indices {
            let isOutgrown: Bool = periods[index].milliseconds < new.length
            periods[index].outgrownAt = isOutgrown ? periods[index].outgrownAt ?? time : nil
        }
        present = new
        since = now
    }

    /// Extends no life that is as long as `wanted`. A node that only keeps `present` for its own writes has to leave the
    /// records of nodes with the wanted time to live alone.
    package mutating func respect(_ wanted: TimeToLive) {
        for index in periods.indices where periods[index].milliseconds >= wanted.length {
            periods[index].outgrownAt = nil
        }
    }

    /// The amendment that gives the record its life by the present time to live; `nil`: its end stays.
    package func amendment(for record: UserRecord) -> Amendment? {
        guard !periods.isEmpty, let end = record.expiresAtMilliseconds,
            let written = record.fields.shown(UserRecord.expiryName)?.stamp.time.milliseconds,
            periods.contains(where: { $0.hasSet(end, at: written) }), record.expiryNote == nil
        else { return nil }
        guard case .milliseconds(let life) = present else { return Amendment(UserRecord.expiryName, .null) }
        let later: Int64 = min(written + life, Row.createdRange.upperBound)
        return later > end ? Amendment(UserRecord.expiryName, FieldValue(.timestamp(milliseconds: later))) : nil
    }

    /// The record with that amendment. All nodes with this time to live make the same bytes.
    package func extending(_ record: UserRecord, on node: NodeID, _ terms: WriteTerms) -> UserRecord? {
        amendment(for: record).flatMap { try? record.amended(by: $0, on: node, terms) }
    }
}

/// Which records of a store get a longer life. A sweep by another node must not overtake that.
package enum LifeExtension: Hashable, Sendable {
    case ofNoRecords
    /// Those that arrive from a node with a former time to live.
    case ofArrivals
    /// Those too that the store has already, if they end at this time or later.
    case ofStoredRecords(from: Int64)
}
