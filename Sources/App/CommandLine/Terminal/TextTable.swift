/// Columns for a terminal, and for `awk`.
struct TextTable {
    struct Cell {
        let text: String
        let style: Terminal.Style

        /// A missing text is shown as a dash.
        init(_ text: String?, _ style: Terminal.Style = .plain) {
            self.text = text ?? "-"
            self.style = text == nil ? .faint : style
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
        widths = zip(widths, cells).map { max($0, $1.text.count) }
        rows.append(cells)
    }

    /// The rows since the last call. Later rows keep the widths if they can, so a long table can be printed in parts.
    mutating func takeLines(for terminal: Terminal) -> [String] {
        defer { rows = [] }
        return rows.map { cells in
            cells.enumerated().map { column, cell in
                let padding = column == cells.count - 1 ? 0 : widths[column] - cell.text.count + 2
                return terminal.paint(cell.text, cell.style) + String(repeating: " ", count: padding)
            }.joined()
        }
    }
}
