/// A chart of any kind.
package enum Chart: Sendable {
    case lines(LineChart)
    case bars(BarChart)
    case ratios(RatioChart)

    /// Width of a column of charts in SVG's pixels.
    package static let columnWidth = 440

    var width: Int { if case .ratios = self { 2 * Self.columnWidth } else { Self.columnWidth } }

    var height: Int {
        switch self {
        case .lines(let chart): chart.height
        case .bars(let chart): chart.height
        case .ratios(let chart): chart.height
        }
    }

    func svg(left: Int, top: Int) -> String {
        let body =
            switch self {
            case .lines(let chart): chart.body
            case .bars(let chart): chart.body
            case .ratios(let chart): chart.body
            }
        return "<g transform=\"translate(\(left) \(top))\">\n\(body)</g>\n"
    }
}

/// Charts in two columns, as one picture.
package struct ChartSheet: Sendable {
    private let charts: [Chart]

    /// Arranges the charts in their order.
    package init(_ charts: [Chart]) { self.charts = charts }

    /// A complete SVG document with its own background, which is light or dark as the reader prefers.
    package var svg: String {
        var body = ""
        var (left, top, width, height) = (0, 0, 0, 0)
        for chart in charts {
            if left + chart.width > 2 * Chart.columnWidth { (left, top) = (0, height) }
            body += chart.svg(left: left, top: top)
            left += chart.width
            (width, height) = (max(width, left), max(height, top + chart.height))
        }
        return """
            <svg xmlns="http://www.w3.org/2000/svg" class="charts" viewBox="0 0 \(width) \(height)" \
            font-family="sans-serif" font-size="12" fill="#1f2328">
            <style>
            .charts .grid { stroke: #d8dee4 } .charts .faint { fill: #59636e }
            @media (prefers-color-scheme: dark) {
              .charts { fill: #e6edf3 } .charts .paper { fill: #0d1117 }
              .charts .grid { stroke: #30363d } .charts .faint { fill: #9198a1 }
            }
            </style>
            <rect class="paper" width="100%" height="100%" fill="white"/>
            \(body)</svg>

            """
    }
}

extension String {
    /// The text with its special characters escaped, for SVG and HTML.
    package var escapedForMarkup: String {
        var text = ""
        for scalar in unicodeScalars {
            switch scalar {
            case "&": text += "&amp;"
            case "<": text += "&lt;"
            case ">": text += "&gt;"
            case "\"": text += "&quot;"
            default: text.unicodeScalars.append(scalar)
            }
        }
        return text
    }
}

/// Colours for light and dark backgrounds. The first ones differ most, also for colour-blind people.
package enum Palette {
    private static let colours = ["#2f81d6", "#d9730d", "#1b9e77", "#cc5fa8", "#8c6fe0", "#a6861d"]

    /// The kind of a bar or a line that is only there for comparison. It is grey.
    package static let baseline = -1

    static func colour(_ index: Int) -> String { index < 0 ? "#8b949e" : colours[index % colours.count] }
}
