package import ACSWorkloads

/// The latencies and failures of some requests.
package struct RequestOutcomes: Sendable {
    /// The headings of `figures`.
    package static let columns: [String] = ["p50 ms", "p99 ms", "requests", "errors"]

    /// Includes the failed requests, each until its failure.
    private var milliseconds: [Double] = []
    private var failures: [String: Int] = [:]

    /// Has no request yet.
    package init() {}

    /// All requests, failed or not.
    package var count: Int { milliseconds.count }
    /// The failed requests, of all causes.
    package var errorCount: Int { failures.values.reduce(0, +) }
    /// Of the latencies in milliseconds. Each call sorts them.
    package var percentiles: Percentiles { Percentiles(milliseconds) }

    /// One for each of `columns`.
    package var figures: [Double?] {
        let percentiles: Percentiles = percentiles
        return [percentiles.p50, percentiles.p99, Double(count), Double(errorCount)]
    }

    /// Any status but 2xx is a failure.
    package mutating func add(seconds: Double, status: Int) {
        add(seconds: seconds, failure: (200...299).contains(status) ? nil : "status \(status)")
    }

    /// `failure`: the cause as `note` names it; `nil` for a success.
    package mutating func add(seconds: Double, failure: String?) {
        milliseconds.append(seconds * 1_000)
        if let failure { failures[failure, default: 0] += 1 }
    }

    /// Takes over all latencies and failures of `other`.
    package mutating func add(_ other: Self) {
        milliseconds += other.milliseconds
        failures.merge(other.failures, uniquingKeysWith: +)
    }

    /// A sentence to append to a table's note; empty without failures.
    package func note(_ name: String) -> String {
        let causes: [String] = failures.sorted { $0.key < $1.key }.map { "\($0.key) (\($0.value))" }
        return causes.isEmpty ? "" : " Errors of \(name): \(causes.joined(separator: ", "))."
    }
}
