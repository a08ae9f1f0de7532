/// The exposition format, version 0.0.4: https://prometheus.io/docs/instrumenting/exposition_formats.
package enum TextFormat {
    /// For the header `Content-Type`.
    package static let contentType = "text/plain; version=0.0.4; charset=utf-8"

    /// All metrics with their values, in the order of the table.
    package static func text<Figures>(_ metrics: [Metric<Figures>], _ figures: Figures) -> [UInt8] {
        var text: [UInt8] = []
        text.reserveCapacity(64 << 10)
        for metric in metrics {
            text += "# HELP \(metric.name) ".utf8
            text.appendEscaped(metric.help, quotes: false)
            text += "\n# TYPE \(metric.name) \(metric.kind.rawValue)\n".utf8
            for sample in metric.samples(figures) {
                text.append(sample, name: metric.name, labels: labels(zip(metric.labels, sample.labels)))
            }
        }
        return text
    }

    /// The same text without its lines `# HELP`, which the format does not require.
    static func withoutHelp(_ text: [UInt8]) -> [UInt8] {
        let end: UInt8 = UInt8(ascii: "\n")
        let lines: [ArraySlice<UInt8>] = text.split(separator: end).filter { !$0.starts(with: "# HELP ".utf8) }
        return Array(lines.joined(separator: [end])) + [end]
    }

    /// `a="b",c="d"`; empty without labels.
    private static func labels(_ labels: some Sequence<(String, String)>) -> [UInt8] {
        var text: [UInt8] = []
        for (name, value) in labels {
            if !text.isEmpty { text.append(UInt8(ascii: ",")) }
            text += name.utf8
            text += "=\"".utf8
            text.appendEscaped(value, quotes: true)
            text.append(UInt8(ascii: "\""))
        }
        return text
    }
}

extension [UInt8] {
    fileprivate mutating func append(_ sample: Sample, name: String, labels: [UInt8]) {
        switch sample.value {
        case .number(let number): appendLine(name, labels, number)
        case .histogram(let histogram):
            let (counts, sum) = histogram.snapshot
            let separator = labels.isEmpty ? "" : ","
            var total = 0
            for (count, bound) in zip(counts, histogram.bounds + [.infinity]) {
                total += count
                appendLine("\(name)_bucket", labels + "\(separator)le=\"\(Self.number(bound))\"".utf8, Double(total))
            }
            appendLine("\(name)_sum", labels, sum)
            // The sum of the buckets, so both agree even while values are recorded.
            appendLine("\(name)_count", labels, Double(total))
        }
    }

    private mutating func appendLine(_ name: String, _ labels: [UInt8], _ value: Double) {
        self += name.utf8
        if !labels.isEmpty {
            append(UInt8(ascii: "{"))
            self += labels
            append(UInt8(ascii: "}"))
        }
        self += " \(Self.number(value))\n".utf8
    }

    /// A number as Go's `ParseFloat` reads it, which the format demands. Whole numbers have no decimal point.
    private static func number(_ value: Double) -> String {
        if let whole = Int64(exactly: value), whole.magnitude < 1 << 53 { return "\(whole)" }
        if value.isNaN { return "NaN" }
        if value.isInfinite { return value < 0 ? "-Inf" : "+Inf" }
        return "\(value)"
    }

    /// The value of a label escapes `\`, the line feed and `"`. A help text escapes only the first two.
    fileprivate mutating func appendEscaped(_ text: String, quotes: Bool) {
        for byte in text.utf8 {
            switch byte {
            case UInt8(ascii: "\\"): self += #"\\"#.utf8
            case UInt8(ascii: "\n"): self += #"\n"#.utf8
            case UInt8(ascii: "\"") where quotes: self += #"\""#.utf8
            default: append(byte)
            }
        }
    }
}
