/// The result of a merge.
package struct MergeOutcome: Hashable, Sendable {
    /// The result for one row.
    package enum Step: Equatable, Sendable {
        /// The row has changed something. `over`: the greatest stamp of the row that it replaced.
        case news(over: Stamp?)
        case known, passedOver, refused, postponed
        /// The row is merged, but see `ResurrectionFilter.isOutlived`.
        case outlived(isNews: Bool)
        /// The row is news and no delete, and the disk is nearly full.
        case lacksRoom
    }

    /// For each row, in the given order: whether it changed anything here.
    package var isNews: [Bool]
    /// Rows that were news, and whose stamps are further ahead of the wall than right clocks make them.
    package var aheadCount: Int
    /// The greatest stamp among those. Its origin is the node whose clock was ahead.
    package var furthestAhead: Stamp?
    /// Rows left out, since they break a rule of the table or another program has spoilt the row here.
    package var passedOverCount: Int
    /// Rows that the `ResurrectionFilter` has kept out.
    package var refused: [RowHeader] = []
    /// Rows that a later reconciliation has to bring again: see `ResurrectionFilter.Verdict.postpone`.
    package var postponedCount: Int = 0
    /// Rows whose sender needs the stored version: see `ResurrectionFilter.isOutlived`.
    package var outlivedCount: Int = 0

    /// Creates a result, by default without rows that are ahead or were left out.
    package init(isNews: [Bool], aheadCount: Int = 0, furthestAhead: Stamp? = nil, passedOverCount: Int = 0) {
        self.isNews = isNews
        self.aheadCount = aheadCount
        self.furthestAhead = furthestAhead
        self.passedOverCount = passedOverCount
    }

    /// Adds the result for the next row.
    package mutating func note(_ step: Step, of row: RowHeader, at wall: WallReading) {
        switch step {
        case .news(let stored):
            noteNews(row.latestStamp, over: stored, at: wall)
            return isNews.append(true)
        case .outlived(let hasChanged):
            outlivedCount += 1
            return isNews.append(hasChanged)
        case .refused: refused.append(row)
        case .postponed: postponedCount += 1
        case .passedOver: passedOverCount += 1
        case .known, .lacksRoom: break
        }
        isNews.append(false)
    }

    /// Counts a row with the greatest stamp `stamp` that was news, if the clock of its writer was ahead. `stored`: the
    /// greatest stamp of the row that it replaced. A write over a row that is ahead must itself be ahead, and is not
    /// counted. Nothing is counted while the wall time is unconfirmed, since this node's clock may be the wrong one.
    private mutating func noteNews(_ stamp: Stamp, over stored: Stamp?, at wall: WallReading) {
        guard wall.isAgreed, wall.isAhead(stamp.time), !(stored.map { wall.isAhead($0.time) } ?? false) else {
            return
        }
        aheadCount += 1
        furthestAhead = max(furthestAhead ?? stamp, stamp)
    }
}
