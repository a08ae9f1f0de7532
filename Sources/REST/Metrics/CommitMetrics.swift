internal import ACSStore

/// Records the size and the time of commits.
struct CommitMetrics: Sendable {
    /// A group commit has at most 1,024 local requests and 2,000 merged rows (`WriteQueue`).
    let rows = Histogram(bounds: [1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1_024, 2_048], scale: 1)
    /// In seconds.
    let duration = Histogram(
        bounds: [0.000_1, 0.000_25, 0.000_5, 0.001, 0.002_5, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1])

    func record(_ report: CommitReport) {
        rows.record(Double(report.rowCount))
        duration.record(report.duration)
    }
}
