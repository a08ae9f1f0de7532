internal import ACSRuntime
internal import Glibc

/// One bar for each measure: the factor by which the best candidate leads. The axis is logarithmic and begins at 1, so
/// measures of any unit and direction stand in one picture.
///
/// With two candidates, the bars of the first point left and those of the second point right.
package struct RatioChart: Sendable {
    /// One measure. `name` stands on the left, and `label` at the end of the bar. `lead`: the index of the leading
    /// candidate, and its factor; `nil`: none leads.
    package typealias Bar = (name: String, lead: (candidate: Int, factor: Double)?, label: String)

    /// A heading and its bars.
    package typealias Group = (title: String, bars: [Bar])

    private static let top = 64
    private static let rowHeight = 26

    private let title: String
    private let candidates: [String]
    private let groups: [Group]

    /// A candidate has the colour of its index, as the kind of a bar in a `BarChart`.
    package init(title: String, candidates: [String], groups: [Group]) {
        (self.title, self.candidates, self.groups) = (title, candidates, groups)
    }

    var height: Int { Self.top + groups.reduce(0) { $0 + 1 + $1.bars.count } * Self.rowHeight + 30 }

    private var isTwoSided: Bool { candidates.count == 2 }
    /// The place of the factor 1.
    private var origin: Double { isTwoSided ? 590 : 320 }
    /// The axis ends at 2 to the power of this.
    private var doublings: Double {
        let factors = groups.flatMap(\.bars).compactMap { $0.lead?.factor }.filter(\.isFinite)
        return max(1, log2(factors.max() ?? 1).rounded(.up))
    }

    private func length(_ factor: Double) -> Double {
        min(max(0, log2(factor) / doublings), 1) * (isTwoSided ? 190 : 380)
    }

    var body: String {
        var text = "<g font-size=\"14\">\n" + label(title, x: 16, y: 26, "font-weight=\"bold\" font-size=\"16\"") + axis
        var y = Self.top
        for group in groups {
            text += label(group.title, x: 16, y: y + 18, "font-weight=\"bold\"")
            y += Self.rowHeight
            for bar in group.bars {
                text += draw(bar, top: y)
                y += Self.rowHeight
            }
        }
        return text + "</g>\n"
    }

    private var axis: String {
        let bottom = height - 26
        var text = ""
        for power in stride(from: 0, through: doublings, by: (doublings / 4).rounded(.up)) {
            let factor = pow(2, power)
            for side in isTwoSided && power > 0 ? [-1.0, 1] : [1] {
                let x = origin + side * length(factor)
                text += "<path class=\"grid\" d=\"M\(x.fixed(1)) \(Self.top)V\(bottom)\"/>"
                text += label("\(factor.compact)x", x: x, y: bottom + 16, "class=\"faint\" text-anchor=\"middle\"")
            }
        }
        guard isTwoSided else { return text }
        for (index, heading) in ["← \(candidates[0]) is better", "\(candidates[1]) is better →"].enumerated() {
            text += label(
                heading, x: origin + (index == 0 ? -12 : 12), y: Self.top - 10,
                "font-weight=\"bold\" fill=\"\(Palette.colour(index))\"" + (index == 0 ? " text-anchor=\"end\"" : ""))
        }
        return text
    }

    private func draw(_ bar: Bar, top: Int) -> String {
        let name = label(bar.name, x: 28, y: top + 18)
        guard let (candidate, factor) = bar.lead else {
            return name + "<circle class=\"faint\" cx=\"\(origin.fixed(1))\" cy=\"\(top + 13)\" r=\"4\"/>"
                + label(bar.label, x: origin + 10, y: top + 18, "class=\"faint\"")
        }
        let width = max(2, length(factor))
        let isLeft = isTwoSided && candidate == 0
        return name + "<rect x=\"\((isLeft ? origin - width : origin).fixed(1))\" y=\"\(top + 4)\" "
            + "width=\"\(width.fixed(1))\" height=\"18\" fill=\"\(Palette.colour(candidate))\"/>"
            + label(
                bar.label, x: isLeft ? origin - width - 6 : origin + width + 6, y: top + 18,
                isLeft ? "text-anchor=\"end\"" : "")
    }

    private func label(_ text: String, x: Double, y: Int, _ attributes: String = "") -> String {
        "<text x=\"\(x.fixed(1))\" y=\"\(y)\" \(attributes)>\(text.escapedForMarkup)</text>\n"
    }
}
