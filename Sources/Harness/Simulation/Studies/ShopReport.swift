/// The figures of a `ShopStudy`, and the goals that they miss.
package struct ShopReport: Sendable {
    /// The office's database at the end of a day, and the counts of all sites up to then.
    package struct Night: Sendable {
        /// The encoded records, also the expired ones, without tombstones.
        package var dataBytes: Int = 0
        /// The part of `dataBytes` that nodes with a replaced disk have left in counters and sets.
        package var formerBytes: Int = 0
        /// Disks that were replaced by an empty one or by a backup.
        package var formerCount: Int = 0
        /// Records that clients see.
        package var livingCount: Int = 0
        /// Records that wait for a sweep.
        package var expiredCount: Int = 0
        /// Listed conflicts, which are records too.
        package var conflictCount: Int = 0
        /// Deleted and swept records.
        package var tombstoneCount: Int = 0
        /// Those that are `graceDays` beyond their retention.
        package var overdueCount: Int = 0
        /// The receipts of sales, also the expired ones. They are no part of `dataBytes`.
        package var receiptCount: Int = 0
        /// Entries of the set.
        package var elementCount: Int = 0
        /// Entries of all counters.
        package var shareCount: Int = 0
        /// Packets and exchanges, without the headers of the network.
        package var sentBytes: Int = 0
        /// Writes that clients have sent.
        package var writeCount: Int = 0
        /// Requests that a running node has not carried out.
        package var refusalCount: Int = 0
        /// Days on which the office has met every shop, and was not synced at the end.
        package var unsyncedDayCount: Int = 0
        /// The rescued records that the sites had when they last ran.
        package var rescuedCount: Int = 0
    }

    /// The day with which `growth` compares the last one.
    package static let baseDay: Int = 100
    /// Three rounds of visits, if no link is down.
    static let graceDays: Int64 = 3
    private static let maxGrowth: Double = 1.2
    /// A replaced disk may still return with its running totals, so they stay: 350 bytes in each of the three counters,
    /// 40 in the set, and a mark of 16 in each of the four records.
    private static let maxFormerBytes: Int = 1_154
    private static let maxFaultCount: Int = 20

    /// From day 1 on.
    package internal(set) var nights: [Night] = []
    private var faults: [(day: Int, text: String)] = []

    /// The data for each living record now, as a multiple of that on `baseDay`; `nil` up to that day. Both are means
    /// over the month before, since the size rises and falls with each compaction and accident.
    package var growth: Double? { growth { $0.dataBytes } }

    /// The same without `Night.formerBytes`.
    package var growthWithoutFormerNodes: Double? { growth { $0.dataBytes - $0.formerBytes } }

    /// The tombstones and receipts of the last 100 days, as a multiple of those of the second 100; `nil` before day 300.
    package var tombstoneGrowth: Double? {
        func sum(_ nights: ArraySlice<Night>) -> Double {
            Double(nights.reduce(0) { $0 + $1.tombstoneCount + $1.receiptCount })
        }
        guard nights.count >= 3 * Self.baseDay else { return nil }
        return sum(nights.suffix(Self.baseDay)) / max(sum(nights[Self.baseDay..<2 * Self.baseDay]), 1)
    }

    private func growth(of bytes: (Night) -> Int) -> Double? {
        func size(_ nights: ArraySlice<Night>) -> Double {
            let month: ArraySlice<Night> = nights.suffix(ShopStudy.monthDays)
            let living: Int = month.reduce(0) { $0 + $1.livingCount }
            return Double(month.reduce(0) { $0 + bytes($1) }) / Double(max(living, 1))
        }
        return nights.count > Self.baseDay ? size(nights[...]) / max(size(nights.prefix(Self.baseDay)), 1) : nil
    }

    /// The first broken promises, and all missed goals.
    package var misses: [String] {
        var misses: [String] = faults.map { "day \($0.day): \($0.text)" }
        guard let last = nights.last else { return misses }
        if last.refusalCount > 0 { misses.append("refused writes: \(last.refusalCount)") }
        if last.unsyncedDayCount > 0 {
            misses.append("days on which the office was not synced: \(last.unsyncedDayCount)")
        }
        if let growth = growthWithoutFormerNodes, growth > Self.maxGrowth {
            misses.append("apart from replaced disks, the data has grown more than \(Self.maxGrowth) times")
        }
        if let tombstoneGrowth, tombstoneGrowth > Self.maxGrowth {
            misses.append("tombstones and receipts have grown more than \(Self.maxGrowth) times")
        }
        if nights.count > Self.baseDay, last.formerBytes > Self.maxFormerBytes * last.formerCount {
            misses.append("a replaced disk leaves more than \(Self.maxFormerBytes) bytes")
        }
        return misses
    }

    mutating func note(_ found: [String], on day: Int) {
        for text in found where faults.count < Self.maxFaultCount && !faults.contains(where: { $0.text == text }) {
            faults.append((day, text))
        }
    }
}
