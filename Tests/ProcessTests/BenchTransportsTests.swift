import ACSTestSupport
import Foundation
import Testing

/// Tests the forms of the output. The figures of so short a run do not matter.
@Suite("bench transports")
final class BenchTransportsTests: SingleNode {
    private struct Report: Decodable {
        struct Table: Decodable { var title: String }
        struct Answer: Decodable {
            struct Row: Decodable {
                var measure: String
                var figures: [Double?]
                var rounds: [[Double]]
            }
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
            .drop { !$0.hasPrefix("Measuring") }.dropFirst().filter { !$0.hasPrefix("Warning") }.dropLast()
        #expect((15...22).contains(lines.count) && lines.allSatisfy { $0.count <= 120 }, "\(text)")
        #expect(text.contains(/Three real nodes +udp +zmq +better\n  POST until visible/) && !text.contains("**"))
        let report = try JSONDecoder().decode(Report.self, from: Data(contentsOf: directory.appending(path: "a.json")))
        #expect(report.tables.first?.title == "Against C, 200 bytes, two endpoints" && report.tables.count == 8)
        #expect(report.answer.rows.map { $0.rounds.map(\.count) } == Array(repeating: [1, 1], count: 10))
        #expect(report.answer.advice.count == 2)
        #expect(lines.joined(separator: " ").hasPrefix(report.answer.advice.joined(separator: " ")), "\(text)")
    }

    @Test(
        "An emulated network delays the writes of each transport, and leaves no file",
        .needsNamespaces, .needsDevice("/dev/net/tun"))
    func emulatedNetwork() throws {
        let rows = (0..<200).map { "\($0),\(UUID())\n" }.joined()
        try ("id,name\n" + rows).write(to: directory.appending(path: "a.csv"), atomically: true, encoding: .utf8)
        let text = try directory.command(
            "bench transports --rtt 60ms --loss 1% --congestion reno --records a.csv --seconds 2 --rounds 1 "
                + "--directory . --json a.json")
        #expect(text.contains("60 ms round trip, 1 % loss each way, TCP with reno"), "\(text)")
        #expect(text.split(separator: "\n").count <= 26, "\(text)")
        let report = try JSONDecoder().decode(Report.self, from: Data(contentsOf: directory.appending(path: "a.json")))
        // No machine is faster than the line, and no compression goes below the 15 random bytes of a UUID.
        let least = ["writeTrips": 0.5, "largeWriteTrips": 0.5, "majorityTrips": 1, "firstSyncBytes": 0.003, "idle": 1]
        for (measure, bound) in least {
            let figures = try #require(report.answer.rows.first { $0.measure == measure }).figures
            #expect(figures.count { $0 ?? 0 >= bound } == 2, "\(measure): \(figures)")
        }
        let files = try FileManager.default.contentsOfDirectory(atPath: directory.path)
        #expect(!files.contains { $0.hasPrefix("auto-cluster-sync-bench") })
    }

    @Test("Wrong options are refused before anything is measured")
    func wrongOptions() throws {
        for wrong in [
            "--transports tcp", "--transports udp,udp", "--rounds 0", "--directory /nonexistent", "--rtt 80",
            "--rtt -1ms",
            "--rtt 2.1s", "--loss 0.01", "--loss 21%", "--congestion bbr", "--records . --rtt 1ms",
            "--payloads 64 --loss 1%", "--seconds 0.5 --rtt 1ms",
        ] {
            let flag = wrong.prefix { $0 != " " }
            #expect(try directory.command("bench transports \(wrong)", status: 2).contains("Error: \(flag)"))
        }
    }
}
