internal import ACSReports
internal import ACSRuntime

extension TransportsAnswer {
    /// For each section, its heading and its rows as cells: the name, the figures, and with several transports the
    /// verdict.
    var cells: [[[String]]] {
        let hasVerdicts = transports.count > 1
        return sections.map { section in
            let heading = [section.title] + transports + (hasVerdicts ? ["better"] : [])
            let rows = section.rows.map { row -> [String] in
                let figures = row.figures.map { $0?.grouped ?? "-" }
                return ["\(row.name) (\(row.unit))"] + figures + (hasVerdicts ? [row.lead.text(transports)] : [])
            }
            return [heading] + rows
        }
    }

    /// The advice and then the table, as plain text. Up to four transports fit into 120 columns.
    func text(on machine: Machine) -> String {
        let sections = cells.map { section in
            section.enumerated().map { index, row in [(index == 0 ? "" : "  ") + row[0]] + row.dropFirst() }
        }
        func line(_ row: [String]) -> String {
            row.enumerated().map { column, cell in
                let width = sections.joined().map { $0[column].count }.max() ?? 0
                let space = String(repeating: " ", count: width - cell.count)
                return column == 0 ? cell + space : column <= transports.count ? space + cell : cell
            }.joined(separator: "   ") + "\n"
        }
        let run = """
            auto-cluster-sync \(machine.version) on \(machine.cores) cores (\(machine.processor)), \
            \(machine.fileSystem), \(network.name); \(rounds) round\(rounds == 1 ? "" : "s")
            """
        let verdict: String = advice.map { $0.wrapped() }.joined() + (otherReasons?.wrapped() ?? "")
        let tables: [String] = sections.map { $0.map(line).joined() }
        return ([verdict] + tables + [run.wrapped()]).joined(separator: "\n")
    }

    /// The leads of all measures. A single transport has none, and shows its latency.
    var chart: Chart {
        guard transports.count > 1 else {
            let percentiles: [(name: String, measure: Measure)] = [
                ("p50", .writeP50), ("p90", .writeP90), ("p99", .writeP99), ("p50", .linkTripP50),
                ("p99", .linkTripP99),
            ]
            let bars: [BarChart.Bar] = percentiles.compactMap { name, measure in
                self[measure].map { BarChart.Bar("\(transports.listed()), \(name)", $0.measured.first?.figure ?? 0) }
            }
            let title: String = self[.writeP50] == nil ? "round trip" : "POST until visible on three nodes"
            return .bars(BarChart(title: "\(title), ms", bars: bars))
        }
        func bar(_ row: Row) -> RatioChart.Bar {
            let label = row.lead.text(transports)
            guard case .ahead(let best, let factor) = row.lead else { return (row.name, lead: nil, label: label) }
            return (row.name, lead: (best[0], factor), label: label)
        }
        return .ratios(
            RatioChart(
                title: "Which transport is better, and by how much", candidates: transports,
                groups: sections.map { ($0.title, $0.rows.map(bar)) }))
    }
}
