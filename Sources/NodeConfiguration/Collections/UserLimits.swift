internal import ACSAPIValues

/// What one user without a named role may take of a collection. `nil` stands for no limit.
package struct UserLimits: Sendable, Equatable {
    /// So many writes at once, and so many in each period on average.
    package struct Rate: Sendable, Equatable {
        static let expectation: String = "a rate such as 60/m: 1 to 1000000 for each s, m, h or d"
        private static let seconds: [Substring: Int] = ["s": 1, "m": 60, "h": 3_600, "d": 86_400]

        /// At least 1.
        package let count: Int
        /// From a second to a day.
        package let period: Duration
        /// As a declaration has it.
        package let text: String

        /// `nil` for a text that is not as `expectation` says.
        package init?(_ text: String) {
            let parts: [Substring] = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
            guard parts.count == 2, let count = Int(parts[0]), (1...1_000_000).contains(count),
                let seconds = Self.seconds[parts[1]]
            else { return nil }
            (self.count, period, self.text) = (count, .seconds(seconds), "\(count)/\(parts[1])")
        }
    }

    /// The writer counts an owner's records for each create, which takes some milliseconds for so many.
    static let maximumRecordCount: Int = 100_000
    /// What holds for `public` where a declaration says nothing.
    static let ofPublic: UserLimits = UserLimits(recordBytes: 16 << 10, writes: Rate("60/m"))

    /// The living records of one owner.
    package var recordCount: Int?
    /// The names and values of one record.
    package var recordBytes: Int?
    /// Creates, updates and deletes together.
    package var writes: Rate?

    var json: JSONValue {
        .object(ifAny: [
            "records": recordCount.map { .integer($0) }, "record_size": recordBytes.map { .integer($0) },
            "writes": writes.map { .string($0.text) },
        ])
    }
}
