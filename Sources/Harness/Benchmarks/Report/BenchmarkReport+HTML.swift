internal import ACSReports
internal import ACSRuntime

extension BenchmarkReport {
    /// The report as one self-contained page, light or dark as the reader prefers.
    package var html: String {
        let title = "auto-cluster-sync bench \(benchmark)"
        var body = element("h1", answer == nil ? title : "Which transport?")
        if let answer {
            body += element("p", answer.advice.joined(separator: " "), "advice")
        }
        body += warnings.map { element("p", $0, "warning") }.joined()
        if let answer { body += html(of: answer) + element("h2", "The run") }
        body += "<table class=\"facts\">\(facts.map { row($0, [$1]) }.joined())</table>\n"
        if showsDetails {
            if !charts.isEmpty { body += figure(charts) }
            for table in tables {
                let rows = table.rows.map { row($0.name, $0.figures.map { $0?.short ?? "-" }) }
                body += element("h2", table.title)
                body += "<table>\(head([table.subject] + table.columns))\(rows.joined())</table>\n"
                body += element("p", table.note)
            }
        }
        return """
            <!DOCTYPE html>
            <html lang="en"><head><meta charset="utf-8">\(element("title", title))
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <style>
            :root { color-scheme: light dark; color: #1f2328; background: #fff; --rule: #d8dee4 }
            @media (prefers-color-scheme: dark) { :root { color: #e6edf3; background: #0d1117; --rule: #30363d } }
            body { font: 15px/1.45 system-ui, sans-serif; margin: 1.5em auto; max-width: 59em; padding: 0 1em }
            table { border-collapse: collapse; display: block; overflow-x: auto; font-variant-numeric: tabular-nums }
            th, td { padding: .25em .7em; border-bottom: 1px solid var(--rule); text-align: right; white-space: nowrap }
            tr > :first-child { text-align: left }
            th[scope=row] { font-weight: normal }
            th[scope=col] { padding-top: 1em }
            .facts td { text-align: left; white-space: normal }
            .advice { font-size: 1.2em }
            .warning { border-left: 4px solid #d4a72c; background: #d4a72c22; padding: .5em .8em }
            figure { margin: 1em 0; overflow-x: auto }
            svg { width: 100%; min-width: 40em; max-height: 60em }
            </style></head><body>
            \(body)</body></html>

            """
    }

    private func html(of answer: TransportsAnswer) -> String {
        let rows = answer.cells.map { section in
            head(section[0]) + section.dropFirst().map { row($0[0], Array($0.dropFirst())) }.joined()
        }
        return figure([answer.chart]) + "<table>\(rows.joined())</table>\n"
            + (answer.otherReasons.map { element("p", $0) } ?? "") + element("h2", "Method")
            + element("p", answer.method)
    }

    private func element(_ tag: String, _ text: String, _ style: String? = nil) -> String {
        "<\(tag)\(style.map { " class=\"\($0)\"" } ?? "")>\(text.escapedForMarkup)</\(tag)>"
    }

    private func head(_ cells: [String]) -> String {
        "<tr>\(cells.map { "<th scope=\"col\">\($0.escapedForMarkup)</th>" }.joined())</tr>\n"
    }

    private func row(_ name: String, _ cells: [String]) -> String {
        "<tr><th scope=\"row\">\(name.escapedForMarkup)</th>\(cells.map { element("td", $0) }.joined())</tr>\n"
    }

    private func figure(_ charts: [Chart]) -> String { "<figure>\(ChartSheet(charts).svg)</figure>\n" }
}
