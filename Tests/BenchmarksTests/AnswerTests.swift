import Foundation
import FoundationXML
import Testing

@testable import ACSBenchmarks

@Suite("Which transport is better")
struct AnswerTests {
    /// The value of each round, by transport.
    typealias Rounds = [[Double]]

    private static let even: Rounds = [[10, 11, 10], [11, 10, 10]]
    private static let firstHigher: Rounds = [[20, 21, 20], [10, 10, 10]]
    private static let secondHigher: Rounds = [[10, 10, 10], [30, 31, 30]]
    private static let noisy: Rounds = [[10, 40, 20], [30, 10, 12]]

    private static let leads: [(Rounds, BenchmarkReport.Goal, String)] = [
        (firstHigher, .more, "a, 2.0x"), (firstHigher, .less, "b, 2.0x"), (even, .more, "about equal"),
        (noisy, .more, "unclear"),
        // The machine drifts by more than the difference, but each round has the same ratio.
        ([[11, 22, 44], [10, 20, 40]], .more, "a, 1.10x"),
        // The medians differ by a tenth, and the rounds by more.
        ([[11, 9, 12], [10, 11, 10]], .more, "about equal"),
        ([[102, 102, 102], [100, 100, 100]], .more, "about equal"),
        ([[60, 61, 59, 9, 60], [10, 10, 10, 10, 10]], .more, "a, 6.0x"),
        ([[1], [30]], .more, "b, 30x"),
        ([[10, 10], [40, 40], [20, 20]], .more, "b, 2.0x"),
        ([[10, 10], [40, 41], [41, 40]], .more, "b and c, 4.0x"),
        ([[10, 10], [], [20, 20]], .less, "a, 2.0x"),
        ([[10, 10], []], .more, "-"), ([[10, 10], [0, 0]], .less, "-"), ([[10, 10]], .more, "-"),
    ]

    @Test("A transport leads only by more than the spread of the rounds")
    func lead() {
        for (rounds, goal, text) in Self.leads {
            #expect(Lead(rounds.map { Measured($0) }, goal: goal).text(["a", "b", "c"]) == text, "\(rounds)")
        }
    }

    private func answer(
        _ transports: [String] = ["a", "b"], write: Rounds = even, burst: Rounds = even, throughput: Rounds = even,
        roundTrip: Rounds = even
    ) -> TransportsAnswer {
        let all: [(TransportsAnswer.Measure, Rounds)] = [
            (.writeP50, write), (.burst, burst), (.throughput, throughput), (.roundTrip, roundTrip),
        ]
        let rows = all.map { measure, rounds in
            TransportsAnswer.Row(
                measure, measure.rawValue, unit: "u", rounds.prefix(transports.count).map { Measured($0) })
        }
        return TransportsAnswer(
            transports: transports, standard: "a", rounds: write[0].count, sections: [.init(title: "All", rows: rows)])
    }

    private func report(_ answer: TransportsAnswer) -> BenchmarkReport {
        var report = BenchmarkReport("transports", machine: Machine(directory: "/", version: "1"), settings: [])
        report.answer = answer
        report.tables = [BenchmarkReport.Table("Baselines", subject: "", columns: [])]
        return report
    }

    @Test("Real nodes decide the first sentence of the advice")
    func adviceFromNodes() {
        let cases: [(TransportsAnswer, String)] = [
            (answer(throughput: Self.secondHigher), "about equally fast, so keep a, the default."),
            (answer(["b", "c"]), "about equally fast, so take any of them."),
            (
                answer(burst: [[10, 10], [11, 11]]),
                "close, so keep a, the default. By a small margin, b leads in bursts (1.10x)."
            ),
            (answer(burst: Self.noisy), "disagree too much to show a winner"),
            (answer(burst: Self.secondHigher), "take b, which leads on real nodes in bursts (3.0x)."),
            (
                answer(write: Self.secondHigher, burst: Self.firstHigher),
                "take a, which leads on real nodes in write latency (3.0x) and bursts (2.0x)."
            ),
            (
                answer(write: Self.secondHigher, burst: Self.secondHigher),
                "take a for write latency (3.0x), or b for bursts (3.0x)."
            ),
            (answer(["b"]), "Only b was measured"),
        ]
        for (answer, words) in cases { #expect(answer.advice.count == 2 && answer.advice[0].contains(words)) }
    }

    @Test("The second sentence has the transports alone, and their headroom if there is any")
    func adviceFromMessages() {
        #expect(answer().advice[1] == "Without HTTP and database, no transport leads clearly.")
        #expect(
            answer(throughput: [[300, 300, 300], [900, 900, 900]], roundTrip: Self.secondHigher).advice[1] == """
                Without HTTP and database, b leads in throughput (3.0x), a in round trips (3.0x). Even the slowest \
                carries 30 messages while the nodes store one write.
                """)
    }

    @Test("Text and page begin with the answer, and have the tables only with the details")
    func details() throws {
        var report = report(answer(["a", "<b>"], burst: Self.secondHigher))
        #expect(report.text.hasPrefix("For speed take <b>"))
        #expect(report.text.contains("\n  burst (u)        10.0   30.0   <b>, 3.0x\n"))
        let places = try ["For speed take &lt;b&gt;", "<svg", "<table", "Baselines"].map {
            try #require(report.html.firstRange(of: $0)).lowerBound
        }
        #expect(places == places.sorted() && !report.html.contains("<b>") && report.text.contains("\nBaselines\n"))
        #expect(XMLParser(data: Data(report.svg.utf8)).parse() && report.svg.contains("&lt;b&gt;, 3.0x"))
        report.showsDetails = false
        #expect(!report.text.contains("Baselines") && !report.html.contains("Baselines"))
        #expect(String(decoding: try JSONEncoder().encode(report), as: UTF8.self).contains("Baselines"))
    }

    @Test("A single transport has figures and a plot, and no verdicts")
    func single() {
        let report = report(answer(["a"]))
        #expect(report.text.contains("\n  burst (u)        10.0\n") && report.svg.contains("a, p50"))
    }

    @Test("A busy machine and a single round give warnings")
    func warnings() {
        var report = report(answer())
        report.otherProcessesShare = 0.14
        #expect(report.warnings.isEmpty)
        report.otherProcessesShare = 0.15
        #expect([report.text, report.html].allSatisfy { $0.contains("other processes took 15 %") })
        #expect(self.report(answer(write: [[1], [2]])).text.contains("Warning: One round"))
    }

    @Test("The load of other processes is the time of the allowed cores, less our own")
    func load() {
        func share(_ cores: Substring, own: Double) -> Double? {
            func load(_ first: String, _ second: String, own: Double) -> MachineLoad {
                let stat = "cpu  9 9 9 9 9 9 9 9 0 0\ncpu0 \(first) 0 0\ncpu1 \(second) 0 0\nintr 1 2"
                return MachineLoad(stat: stat, ticksPerSecond: 100, allowedCores: cores, ownSeconds: own)
            }
            return load("600 0 300 100 0 0 0 200", "100 0 100 900 100 0 0 0", own: 1 + own)
                .otherProcessesShare(since: load("100 0 0 100 0 0 0 0", "100 0 100 0 0 0 0 0", own: 1))
        }
        #expect(share("0-1", own: 0) == 0.5 && share("", own: 5) == 0.25 && share("0,1", own: 11) == 0)
        #expect(share("0", own: 5) == 0.5 && share("1-3", own: 0) == 0 && share("2", own: 0) == nil)
    }
}
