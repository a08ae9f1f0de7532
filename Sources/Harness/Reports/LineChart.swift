internal import ACSRuntime
internal import Glibc

/// Lines through points, on two logarithmic axes. Points with a value that is not above 0 are left out.
package struct LineChart: Sendable {
    /// One point of a line.
    package typealias Point = (x: Double, y: Double)

    /// One line, with its name in the legend.
    package struct Series: Sendable {
        /// The name in the legend.
        package var name: String
        /// The points, which are joined in their order.
        package let points: [Point]
        /// Lines of one kind share a colour; `nil`: the line's index is its kind.
        package var kind: Int?
        /// Dashes tell a baseline from the line of the same colour.
        package var isDashed: Bool

        package init(name: String, points: [Point], kind: Int? = nil, isDashed: Bool = false) {
            (self.name, self.points, self.kind, self.isDashed) = (
                name, points.filter { $0.x > 0 && $0.y > 0 }, kind, isDashed
            )
        }
    }

    private static let left = 60.0
    private static let right = 410.0
    private static let top = 40.0
    private static let bottom = 250.0

    private let title: String
    private let horizontal: String
    private let series: [Series]

    /// `title` names the vertical axis and its unit, `horizontal` the horizontal axis and its unit.
    package init(title: String, horizontal: String, series: [Series]) {
        (self.title, self.horizontal, self.series) = (title, horizontal, series)
    }

    var height: Int { 300 + (series.count + 1) / 2 * 20 }

    var body: String {
        var text = "<text x=\"60\" y=\"24\" font-weight=\"bold\">\(title.escapedForMarkup)</text>\n"
        let points = series.flatMap(\.points)
        let (ys, xs) = (points.map(\.y), points.map(\.x))
        guard let least = ys.min(), let most = ys.max(), let first = xs.min(), let last = xs.max() else { return text }
        let (bottom, top) = (log10(least).rounded(.down), log10(most).rounded(.up))
        let vertical = LogarithmicAxis(low: bottom, high: max(top, bottom + 1), start: Self.bottom, end: Self.top)
        let across = LogarithmicAxis(
            low: log10(first) - 0.05, high: log10(last) + 0.05, start: Self.left, end: Self.right)
        for tick in vertical.powersOfTen {
            let y = vertical.place(tick).fixed(1)
            text += "<path class=\"grid\" d=\"M\(Self.left.fixed(0)) \(y)H\(Self.right.fixed(0))\"/>"
            text += "<text x=\"54\" y=\"\(y)\" dy=\"4\" text-anchor=\"end\">\(tick.compact)</text>\n"
        }
        for tick in across.spaced(xs) {
            // A size such as 1024 stays exact.
            let label = (1_000..<100_000).contains(tick) ? tick.fixed(0) : tick.compact
            text +=
                "<text x=\"\(across.place(tick).fixed(1))\" y=\"268\" text-anchor=\"middle\">\(label)</text>\n"
        }
        for (index, line) in series.enumerated() { text += draw(line, index, across, vertical) }
        return text
            + "<text class=\"faint\" x=\"235\" y=\"285\" text-anchor=\"middle\">\(horizontal.escapedForMarkup)</text>\n"
    }

    private func draw(
        _ line: Series, _ index: Int, _ across: LogarithmicAxis, _ vertical: LogarithmicAxis
    ) -> String {
        let colour = Palette.colour(line.kind ?? index)
        let stroke = "stroke=\"\(colour)\" stroke-width=\"2\"" + (line.isDashed ? " stroke-dasharray=\"5 4\"" : "")
        let points = line.points.map { (across.place($0.x).fixed(1), vertical.place($0.y).fixed(1)) }
        let path = points.map { "\($0.0),\($0.1)" }.joined(separator: " ")
        var text = "<polyline points=\"\(path)\" fill=\"none\" \(stroke)/>\n"
        for point in points {
            text += "<circle cx=\"\(point.0)\" cy=\"\(point.1)\" r=\"3\" fill=\"\(colour)\"/>\n"
        }
        let x = 60 + index % 2 * 180
        let y = 308 + index / 2 * 20
        text += "<path d=\"M\(x) \(y - 4)h23\" \(stroke)/>"
        return text + "<text x=\"\(x + 29)\" y=\"\(y)\">\(line.name.escapedForMarkup)</text>\n"
    }
}

/// A logarithmic axis from 10 to the power of `low`, at the place `start`, to 10 to the power of `high`, at `end`.
private struct LogarithmicAxis {
    let low: Double
    let high: Double
    let start: Double
    let end: Double

    /// At most eleven, so that their labels do not overlap.
    var powersOfTen: [Double] {
        let step = max(1, ((high - low) / 10).rounded(.up))
        return stride(from: low, through: high, by: step).map { pow(10, $0) }
    }

    /// Those of `values` whose labels do not overlap, ascending.
    func spaced(_ values: [Double]) -> [Double] {
        values.sorted().reduce(into: []) { kept, value in
            if kept.last.map({ abs(place(value) - place($0)) >= 32 }) ?? true { kept.append(value) }
        }
    }

    func place(_ value: Double) -> Double { start + (end - start) * (log10(value) - low) / (high - low) }
}
