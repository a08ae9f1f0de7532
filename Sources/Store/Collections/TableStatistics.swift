/// Keeps the statistics of one table current. SQLite needs them to choose among indexes.
struct TableStatistics {
    /// Any plan is fast on a smaller table.
    static let minRowCount: Int = 64
    /// A small table with many writes is analysed once in so many.
    private static let maxPause: Int = 1 << 16

    /// The rows written since the table was opened.
    var changeCount: Int = 0
    private var dueCount: Int = 0

    var isDue: Bool { changeCount >= dueCount }

    /// Samples each index, which takes milliseconds at any size. Returns whether a figure has changed by about a factor of
    /// two, so that other connections should read the statistics again.
    mutating func gather(for layout: CollectionLayout, _ connection: borrowing Connection) throws(StoreError) -> Bool {
        dueCount = changeCount + Self.minRowCount
        guard try connection.integer("SELECT 1 FROM \(layout.quoted) LIMIT 1 OFFSET \(Self.minRowCount - 1)") == 1
        else { return false }
        let old: [Int] = Self.figures(of: layout, connection)
        try connection.execute("PRAGMA analysis_limit = 1000; ANALYZE main.\(layout.quoted)")
        let new: [Int] = Self.figures(of: layout, connection)
        dueCount += max((new.first ?? 0) / 2, min(changeCount, Self.maxPause))
        return old.map(\.leadingZeroBitCount) != new.map(\.leadingZeroBitCount)
    }

    /// The first is the number of rows. A file has no `sqlite_stat1` before its first analysis.
    private static func figures(of layout: CollectionLayout, _ connection: borrowing Connection) -> [Int] {
        let select: String = "SELECT stat FROM sqlite_stat1 WHERE tbl = '\(layout.name)' ORDER BY idx DESC"
        return ((try? connection.texts(select)) ?? []).flatMap { $0.split(separator: " ").compactMap { Int($0) } }
    }
}
