internal import ACSReplicatedData

/// Aggregates over groups of records. The result has one row for each group, and one row if there are no groups.
package struct Totals: Sendable {
    /// The raw value is the name in a request, and in SQL.
    package enum Function: String, CaseIterable, Sendable { case count, sum, avg, min, max }

    /// A span of time in UTC, by which timestamps are grouped.
    package enum Period: String, CaseIterable, Sendable {
        case day, month, year

        /// The length of the part of a timestamp that names the period.
        fileprivate var length: Int { self == .day ? 10 : self == .month ? 7 : 4 }
    }

    /// A column of the result.
    package struct Term: Sendable {
        /// Its name and type.
        package let column: CollectionLayout.Column
        /// The column that it is computed from.
        let source: CollectionLayout.Column?
        let sql: String

        /// The value that the records of a group share.
        package init(group source: CollectionLayout.Column, by period: Period?) {
            column = period == nil ? source : CollectionLayout.Column(result: source.name, .string)
            let name: String = source.quoted
            // Computed values such as `2026-03`, 2026, 202603 and 20260301 are no times, but begin with their year.
            let ranges: [String] = ["1900 AND 2199", "190001 AND 219912", "19000101 AND 21991231"]
            let isDate: String = ranges.map { "+\(name) BETWEEN \($0)" }.joined(separator: " OR ")
            let time: String = source.isTyped ? name : "iif(\(isDate), \(name), coalesce(acs_time(\(name)), \(name)))"
            (self.source, sql) = (source, period.map { "substr(\(time), 1, \($0.length))" } ?? name)
        }

        /// An aggregate. Without `source`, the function is `count`.
        package init(_ function: Function, of source: CollectionLayout.Column?) {
            let own: FieldType? = source?.isTyped == true ? source?.type : nil
            column = CollectionLayout.Column(
                result: function.rawValue + (source.map { "_" + $0.name } ?? ""),
                function == .count ? .integer : function == .avg ? .number : own)
            (self.source, sql) = (source, "\(function.rawValue)(\(source?.quoted ?? "*"))")
        }
    }

    /// What tells the rows apart.
    package let groups: [Term]
    /// What is computed for each row.
    package let aggregates: [Term]

    /// The names of all terms differ.
    package init(groups: [Term], aggregates: [Term]) { (self.groups, self.aggregates) = (groups, aggregates) }

    /// The columns of the result.
    package var columns: [CollectionLayout.Column] { (groups + aggregates).map(\.column) }
}
