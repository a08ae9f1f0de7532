import ACSTestSupport
import Foundation
import Testing

/// Tests the forms of the output. The figures of so short a run do not matter.
@Suite("bench transports")
final class BenchTransportsTests: SingleNode {
    private struct Report: Decodable {
        struct Table: Decodable { var title: String }
        struct Answer: Decodable {
            struct Row: Decodable { var rounds: [[Double]] }
            var rows: [Row]
            var advice: [String]
        }
        var tables: [Table]
        var answer: Answer
    }

    @Test("The answer fits on one screen, and the JSON has the detailed tables too")
    func answer() throws {
        let text = try directory.command(
            "bench transports --quick --seconds 0.02 --rounds 1 --directory . --json a.json")
        // Warnings depend on the machine, and the first line names the time that the run takes.
        let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
            .drop { !$0.hasPrefix("auto-cluster-sync") }.filter { !$0.hasPrefix("Warning") }.dropLast()
        #expect((15...22).contains(lines.count) && lines.allSatisfy { $0.count <= 120 }, "\(text)")
        #expect(text.contains(/Three real nodes +udp +zmq +better\n  POST until visible/) && !text.contains("**"))
        let report = try JSONDecoder().decode(Report.self, from: Data(contentsOf: directory.appending(path: "a.json")))
        #expect(report.tables.first?.title == "Against C, 200 bytes, two endpoints" && report.tables.count == 8)
        #expect(report.answer.rows.map { $0.rounds.map(\.count) } == Array(repeating: [1, 1], count: 10))
        #expect(report.answer.advice.count == 2)
    }

    @Test("Wrong options are refused before anything is measured")
    func wrongOptions() throws {
        for wrong in ["--transports tcp", "--transports udp,udp", "--rounds 0", "--directory /nonexistent"] {
            let flag = wrong.prefix { $0 != " " }
            #expect(try directory.command("bench transports \(wrong)", status: 2).contains("Error: \(flag)"))
        }
    }
}
