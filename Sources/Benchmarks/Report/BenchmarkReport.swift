package import Reports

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
        package var text: String { "\n**\(title)**\n\n\(markdown)" + (note.isEmpty ? "" : "\n\(note)\n") }

        var markdown: String {
            var table = MarkdownTable([subject] + columns)
            for row in rows { table.add([row.name] + row.figures.map { $0?.short ?? "-" }) }
            return table.text
        }
    }

    private enum CodingKeys: CodingKey { case benchmark, machine, settings, tables }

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

    /// A report without tables and plots. `benchmark`: `transports`, `cluster` or `compare`.
    package init(_ benchmark: String, machine: Machine, settings: [Setting]) {
        (self.benchmark, self.machine, self.settings) = (benchmark, machine, settings)
    }

    /// The report as Markdown, which is also readable on a terminal.
    package var text: String {
        let facts = machine.facts + settings.map { ($0.name, $0.value) }
        return facts.map { "- \($0): \($1)\n" }.joined() + tables.map(\.text).joined()
    }

    /// All plots as one picture.
    package var svg: String { ChartSheet(charts).svg }

    /// The report as one self-contained page.
    package var html: String {
        func cell(_ text: String, _ tag: String = "td") -> String { "<\(tag)>\(text.escapedForMarkup)</\(tag)>" }
        let facts = (machine.facts + settings.map { ($0.name, $0.value) }).map {
            "<tr>\(cell($0, "th"))\(cell($1))</tr>"
        }
        let tables = tables.map { table in
            let head = ([table.subject] + table.columns).map { cell($0, "th") }.joined()
            let rows = table.rows.map { row in
                "<tr>\(cell(row.name, "th"))\(row.figures.map { cell($0?.short ?? "-") }.joined())</tr>\n"
            }
            return """
                <h2>\(table.title.escapedForMarkup)</h2>
                <table><tr>\(head)</tr>
                \(rows.joined())</table>
                <p>\(table.note.escapedForMarkup)</p>

                """
        }
        return """
            <!DOCTYPE html>
            <html lang="en"><head><meta charset="utf-8"><title>auto-cluster-sync bench \(benchmark)</title>
            <style>
            body { font: 15px/1.45 system-ui, sans-serif; margin: 2em auto; max-width: 64em; padding: 0 1em; color: #222;
              background: #fff }
            table { border-collapse: collapse; display: block; overflow-x: auto }
            th, td { padding: .25em .7em; border-bottom: 1px solid #ddd; text-align: right; white-space: nowrap }
            tr > :first-child { text-align: left }
            .facts td { text-align: left; white-space: normal }
            svg { width: 100%; height: auto }
            </style></head><body>
            <h1>auto-cluster-sync bench \(benchmark)</h1>
            <table class="facts">\(facts.joined())</table>
            \(tables.joined())
            \(charts.isEmpty ? "" : svg)
            </body></html>

            """
    }

    /// Encodes everything except the plots.
    package func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encode(benchmark, forKey: .benchmark)
        try container.encode(machine, forKey: .machine)
        try container.encode(settings, forKey: .settings)
        try container.encode(tables, forKey: .tables)
    }
}
