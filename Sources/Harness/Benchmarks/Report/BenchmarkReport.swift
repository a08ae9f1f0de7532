package import ACSReports
internal import ACSRuntime

/// The result of a benchmark: the machine, the settings, tables and plots.
package struct BenchmarkReport: Encodable, Sendable {
    /// A choice made before the run that influences the figures.
    package struct Setting: Encodable, Sendable {
        /// The name shown to the reader.
        package var name: String
        /// The value with its unit.
        package var value: String

        /// The name and the value.
        package init(_ name: String, _ value: String) { (self.name, self.value) = (name, value) }
    }

    /// Which way a figure should move. Limits and counts that only describe a run have no goal.
    package enum Goal: String, Codable, Sendable { case more, less }

    /// A table of figures. Each row has a name and one figure per column; `nil` where there is none.
    package struct Table: Codable, Sendable {
        /// One line of the table.
        package struct Row: Codable, Sendable {
            /// The text in the first column.
            package var name: String
            /// One figure per column; `nil` where there is none.
            package var figures: [Double?]
            /// The goal of all figures in the row; `nil`: that of each column.
            package var goal: Goal?
        }

        /// The heading above the table.
        package var title: String
        /// The heading of the first column.
        package var subject: String
        /// The headings of the other columns, each with its unit.
        package var columns: [String]
        /// The goals of the first columns.
        package var goals: [Goal?]?
        /// The rows in the order of `add`.
        package private(set) var rows: [Row] = []
        /// What a reader needs to know to interpret the table; shown below it.
        package var note = ""

        /// A table without rows.
        package init(_ title: String, subject: String, columns: [String], goals: [Goal?]? = nil, note: String = "") {
            (self.title, self.subject, self.columns, self.goals, self.note) = (title, subject, columns, goals, note)
        }

        /// Adds a row. There must be as many figures as columns.
        package mutating func add(_ name: String, _ figures: [Double?], _ goal: Goal? = nil) {
            precondition(figures.count == columns.count, "\(figures.count) figures for \(columns.count) columns")
            rows.append(Row(name: name, figures: figures, goal: goal))
        }

        /// Title, table and note as Markdown.
        package var text: String { "\n**\(title)**\n\n\(markdown)" + noteText }

        /// `text` without marks around the title.
        package var plainText: String { "\n\(title)\n\n\(markdown)" + noteText }

        private var noteText: String { note.isEmpty ? "" : "\n" + note.wrapped() }

        var markdown: String {
            var table = MarkdownTable([subject] + columns)
            for row in rows { table.add([row.name] + row.figures.map { $0?.short ?? "-" }) }
            return table.text
        }
    }

    private enum CodingKeys: CodingKey {
        case benchmark, machine, settings, tables, answer, warnings, otherProcessesShare
    }

    /// `transports`, `cluster` or `compare`.
    package let benchmark: String
    /// The machine that was measured.
    package let machine: Machine
    /// The settings of the run.
    package var settings: [Setting]
    /// All tables, in the order of the report.
    package var tables: [Table] = []
    /// All plots. The JSON form does not contain them.
    package var charts: [Chart] = []
    /// The comparison with which a report of `transports` begins.
    package var answer: TransportsAnswer?
    /// Whether text, page and picture have the tables and their plots. The JSON form always has the tables.
    package var showsDetails = true
    /// The share of the processors that other processes took during the run, 0 to 1.
    package var otherProcessesShare: Double?

    /// A report without tables and plots. `benchmark`: `transports`, `cluster` or `compare`.
    package init(_ benchmark: String, machine: Machine, settings: [Setting]) {
        (self.benchmark, self.machine, self.settings) = (benchmark, machine, settings)
    }

    /// Reasons to distrust the figures.
    package var warnings: [String] {
        var warnings: [String] = []
        if let share = otherProcessesShare, share >= MachineLoad.busyShare {
            warnings.append(
                "The machine was busy: other processes took \((share * 100).fixed(0)) % of the CPU time. "
                    + "Measure again when it is idle.")
        }
        if let answer, answer.rounds == 1, answer.transports.count > 1 {
            warnings.append("One round shows no spread, so any difference may be chance.")
        }
        if case .emulated(let line) = answer?.network, line.idleSeconds < LinePlan.settlingSeconds {
            warnings.append("The idle bytes of so short a run include traffic of the start, and are too high.")
        }
        return warnings
    }

    var facts: [(String, String)] { machine.facts + settings.map { ($0.name, $0.value) } }

    /// The report for a terminal: plain text if it has an answer, and Markdown otherwise.
    package var text: String {
        let list = facts.map { "- \($0): \($1)\n" }.joined()
        guard let answer else { return list + tables.map(\.text).joined() }
        let screen = answer.text(on: machine) + warnings.map { "Warning: \($0)".wrapped() }.joined()
        let details: String = "\n" + list + "\n" + answer.method.wrapped()
        // The only table of another network repeats the answer.
        guard case .loopback = answer.network else { return screen + (showsDetails ? details : "") }
        guard showsDetails else { return screen + "--details adds more sizes, the baselines in C and the method.\n" }
        return screen + details + tables.map(\.plainText).joined()
    }

    /// All plots as one picture.
    package var svg: String { ChartSheet([answer?.chart].compactMap(\.self) + (showsDetails ? charts : [])).svg }

    /// Encodes everything except the plots.
    package func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encode(benchmark, forKey: .benchmark)
        try container.encode(machine, forKey: .machine)
        try container.encode(settings, forKey: .settings)
        try container.encode(tables, forKey: .tables)
        try container.encodeIfPresent(answer, forKey: .answer)
        try container.encode(warnings, forKey: .warnings)
        try container.encodeIfPresent(otherProcessesShare, forKey: .otherProcessesShare)
    }
}
