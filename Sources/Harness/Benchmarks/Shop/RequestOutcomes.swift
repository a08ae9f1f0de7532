/// The latencies and failures of some requests.
struct RequestOutcomes: Sendable {
    static let columns: [String] = ["p50 ms", "p99 ms", "requests", "errors"]

    /// Includes the failed requests, each until its failure.
    private var milliseconds: [Double] = []
    private var failures: [String: Int] = [:]

    var count: Int { milliseconds.count }
    var errorCount: Int { failures.values.reduce(0, +) }
    var percentiles: Percentiles { Percentiles(milliseconds) }

    /// One for each of `columns`.
    var figures: [Double?] {
        let percentiles: Percentiles = percentiles
        return [percentiles.p50, percentiles.p99, Double(count), Double(errorCount)]
    }

    /// Any status but 2xx is a failure.
    mutating func add(seconds: Double, status: Int) {
        add(seconds: seconds, failure: (200...299).contains(status) ? nil : "status \(status)")
    }

    mutating func add(seconds: Double, failure: String?) {
        milliseconds.append(seconds * 1_000)
        if let failure { failures[failure, default: 0] += 1 }
    }

    mutating func add(_ other: Self) {
        milliseconds += other.milliseconds
        failures.merge(other.failures, uniquingKeysWith: +)
    }

    /// A sentence to append to a table's note; empty without failures.
    func note(_ name: String) -> String {
        let causes: [String] = failures.sorted { $0.key < $1.key }.map { "\($0.key) (\($0.value))" }
        return causes.isEmpty ? "" : " Errors of \(name): \(causes.joined(separator: ", "))."
    }
}
