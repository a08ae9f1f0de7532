/// Reads the rows of one table around its damaged pages. For the thread of its connection.
struct ReadableRows {
    /// The search for the end of a damaged range tries each of so many ids. Then its steps grow.
    private static let exactProbeCount: Int64 = 64

    let space: RowSpace

    /// Calls `take` on each row that SQLite can read, in the order of the ids. `take` returns whether the row is sound. One
    /// that is not may come twice. Returns whether all pages could be read.
    func scan(_ connection: borrowing Connection, _ take: (RowScanner) throws(StoreError) -> Bool) throws(StoreError)
        -> Bool
    {
        var first: Int64 = 1
        var isWhole: Bool = true
        while true {
            if let rows = try? RowScanner(space, .fromID(first), on: connection) {
                while let hasRow = try? rows.next() {
                    guard hasRow else { return isWhole }
                    // The id of a damaged row may be any number.
                    if try take(rows) { first = max(first, rows.id &+ 1) }
                }
            }
            isWhole = false
            guard let next = readablePlace(after: first, connection) else { return isWhole }
            first = next
        }
    }

    /// The next id from which rows can be read. A seek by id avoids the pages before it.
    private func readablePlace(after id: Int64, _ connection: borrowing Connection) -> Int64? {
        var start: Int64 = id
        var failed: Int64 = id
        while case let step = 1 + (failed - start) / Self.exactProbeCount, failed < .max - step {
            if (try? RowScanner(space, .fromID(failed + step), on: connection).next()) == nil {
                failed += step
            } else if step == 1 {
                return failed + 1
            } else {
                // The step may have passed readable rows.
                start = failed
            }
        }
        return nil
    }
}
