/// One metric: its declaration, and how its values are read from `Figures` at a scrape.
///
/// Names follow https://prometheus.io/docs/practices/naming: a counter ends in `_total`, a metric with a unit in
/// `_seconds` or `_bytes`.
package struct Metric<Figures: Sendable>: Sendable {
    /// The types of the text format.
    package enum Kind: String, Sendable {
        /// Grows until the process ends.
        case counter
        /// Rises and falls.
        case gauge
        /// Counts values by size.
        case histogram
    }

    /// Unique in a table.
    package let name: String
    /// The type that the text format declares.
    package let kind: Kind
    /// One sentence or two.
    package let help: String
    /// The names of its labels.
    package let labels: [String]
    let samples: @Sendable (Figures) -> [Sample]
}

/// The value of a metric for one combination of label values.
package struct Sample: Sendable {
    enum Value: Sendable {
        case number(Double)
        case histogram(Histogram)
    }

    /// The values of the labels, in the order of `Metric.labels`.
    let labels: [String]
    let value: Value

    package init(_ labels: [String], _ number: Double) {
        self.labels = labels
        value = .number(number)
    }

    /// All values that `histogram` has recorded.
    package init(_ labels: [String], _ histogram: Histogram) {
        self.labels = labels
        value = .histogram(histogram)
    }
}

// One function for each kind of line in a table. The compiler would take long to read a table of overloaded functions.
extension Metric {
    /// A counter without labels.
    package static func counter(
        _ name: String, _ help: String, read: @escaping @Sendable (Figures) -> Int
    ) -> Self {
        Self(name: name, kind: .counter, help: help, labels: []) { [Sample([], Double(read($0)))] }
    }

    /// A counter with one label. `read` gives pairs of a label's value and a count.
    package static func counters(
        _ name: String, by label: String, _ help: String, read: @escaping @Sendable (Figures) -> [(String, Int)]
    ) -> Self {
        Self(name: name, kind: .counter, help: help, labels: [label]) { figures in
            read(figures).map { Sample([$0.0], Double($0.1)) }
        }
    }

    /// A gauge without labels.
    package static func gauge(
        _ name: String, _ help: String, read: @escaping @Sendable (Figures) -> Int
    ) -> Self {
        Self(name: name, kind: .gauge, help: help, labels: []) { [Sample([], Double(read($0)))] }
    }

    /// A gauge with one label. `read` gives pairs of a label's value and a number.
    package static func gauges(
        _ name: String, by label: String, _ help: String, read: @escaping @Sendable (Figures) -> [(String, Int)]
    ) -> Self {
        Self(name: name, kind: .gauge, help: help, labels: [label]) { figures in
            read(figures).map { Sample([$0.0], Double($0.1)) }
        }
    }

    /// A metric of any kind, with any labels.
    package static func metric(
        _ name: String, _ kind: Kind, by labels: [String] = [], _ help: String,
        read: @escaping @Sendable (Figures) -> [Sample]
    ) -> Self {
        Self(name: name, kind: kind, help: help, labels: labels, samples: read)
    }
}
