/// Columns for a terminal, and for `awk`.
struct TextTable {
    struct Cell {
        let text: String
        let style: Terminal.Style
        let width: Int

        /// A missing text is shown as a dash.
        init(_ text: String?, _ style: Terminal.Style = .plain) {
            self.text = text ?? "-"
            self.style = text == nil ? .faint : style
            width = self.text.count
        }
    }

    private var rows: [[Cell]] = []
    private var widths: [Int]

    init(_ header: String...) { self.init(header) }

    init(_ header: [String]) {
        widths = header.map { _ in 0 }
        add(header.map { Cell($0, .strong) })
    }

    /// `cells`: one for each column.
    mutating func add(_ cells: [Cell]) {
        precondition(cells.count == widths.count, "\(cells.count) cells in a table of \(widths.count)")
        for column in cells.indices { widths[column] = max(widths[column], cells[column].width) }
        rows.append(cells)
    }

    /// The rows since the last call. Later rows keep the widths if they can, so a long table can be printed in parts.
    mutating func takeLines(for terminal: Terminal) -> [String] {
        defer { rows = [] }
        return rows.map { cells in
            var line: String = ""
            for column in cells.indices {
                if column > 0 {
                    line += String(repeating: " ", count: widths[column - 1] - cells[column - 1].width + 2)
                }
                line += terminal.paint(cells[column].text, cells[column].style)
            }
            return line
        }
    }
}
