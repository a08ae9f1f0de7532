internal import ACSReports
internal import ACSRuntime

/// The figures of a run beside those of an earlier run, which `--json` has written.
package struct RunComparison: Sendable {
    /// The part of a report's JSON that a comparison needs.
    package struct Earlier: Decodable, Sendable {
        /// See `BenchmarkReport.benchmark`.
        package let benchmark: String
        let tables: [BenchmarkReport.Table]
    }

    /// Each figure with a goal that both runs have, the worst first.
    package let table: BenchmarkReport.Table
    /// The names of the figures that are worse by more than the tolerance.
    package let regressions: [String]

    /// `tolerance`: the share by which a figure may be worse, such as 0.2. `nil` if the runs have no figure in common.
    package init?(_ report: BenchmarkReport, against earlier: Earlier, tolerance: Double) {
        let before = Dictionary(Self.figures(of: earlier.tables).map { ($0.name, $0.value) }) { first, _ in first }
        let pairs = Self.figures(of: report.tables).compactMap {
            name, value, goal -> (name: String, old: Double, new: Double, ratio: Double)? in
            // A ratio needs a divisor above zero. A rate that has fallen to zero has one.
            guard let old = before[name], old > 0, goal == .more || value > 0 else { return nil }
            return (name, old, value, goal == .more ? value / old : old / value)
        }.sorted { $0.ratio < $1.ratio }
        guard !pairs.isEmpty else { return nil }
        var table = BenchmarkReport.Table(
            "Against the earlier run", subject: "figure", columns: ["earlier", "now", "ratio"],
            note: """
                A ratio below 1 is worse, also for times and sizes. A ratio below \((1 - tolerance).short) counts as a \
                regression. The speed of a machine changes from run to run; `bench compare` measures two programs in turn.
                """)
        for pair in pairs { table.add(pair.name, [pair.old, pair.new, pair.ratio]) }
        self.table = table
        regressions = pairs.filter { $0.ratio < 1 - tolerance }.map(\.name)
    }

    private static func figures(
        of tables: [BenchmarkReport.Table]
    ) -> [(name: String, value: Double, goal: BenchmarkReport.Goal)] {
        tables.flatMap { table in
            table.rows.flatMap { row in
                zip(table.columns, row.figures).enumerated().compactMap { index, cell in
                    guard let value = cell.1, value.isFinite,
                        let goal = row.goal ?? table.goals?.dropFirst(index).first ?? nil
                    else { return nil }
                    return ("\(table.title): \(row.name): \(cell.0)", value, goal)
                }
            }
        }
    }
}
