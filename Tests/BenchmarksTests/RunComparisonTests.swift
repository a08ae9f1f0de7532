import Foundation
import Testing

@testable import ACSBenchmarks

@Suite("Comparing with an earlier run")
struct RunComparisonTests {
    private func report(rate: Double, seconds: Double, limit: Double, title: String = "t") -> BenchmarkReport {
        var table = BenchmarkReport.Table(title, subject: "", columns: ["a", "limit"], goals: [.more])
        table.add("rate", [rate, limit])
        table.add("time", [seconds, nil], .less)
        var report = BenchmarkReport("cluster", machine: Machine(directory: ".", version: "1"), settings: [])
        report.tables = [table]
        return report
    }

    private func compare(_ new: BenchmarkReport) throws -> RunComparison? {
        let json = try JSONEncoder().encode(report(rate: 100, seconds: 1, limit: 100))
        return RunComparison(
            new, against: try JSONDecoder().decode(RunComparison.Earlier.self, from: json), tolerance: 0.2)
    }

    @Test("A lower rate and a longer time are regressions beyond the tolerance, and a limit is none")
    func regressions() throws {
        #expect(try compare(report(rate: 81, seconds: 1.2, limit: 1))?.regressions == [])
        #expect(try compare(report(rate: 0, seconds: 0, limit: 0))?.regressions == ["t: rate: a"])
        #expect(try compare(report(rate: 500, seconds: 0.1, limit: 100))?.regressions == [])
        #expect(try compare(report(rate: 79, seconds: 2, limit: 100))?.regressions == ["t: time: a", "t: rate: a"])
    }

    @Test("Runs without a common figure cannot be compared")
    func unrelated() throws { #expect(try compare(report(rate: 1, seconds: 1, limit: 1, title: "other")) == nil) }
}
