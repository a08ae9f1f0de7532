import Testing

@testable import ACSBenchmarks
@testable import ACSWorkloads

@Suite("An emulated network")
struct LineTests {
    private var generator = SystemRandomNumberGenerator()

    private func packet(_ number: Int, byteCount: Int = 1) -> DelayLine.Packet {
        DelayLine.Packet(bytes: Array(repeating: 0, count: byteCount), destination: number)
    }

    @Test("Packets leave after the delay, in their order")
    mutating func delay() {
        var line = DelayLine()
        line.delay = 4
        for number in 0..<2 { line.add(packet(number), at: Double(number), using: &generator) }
        #expect(line.nextDue == 4 && line.take(at: 3.9) == nil)
        #expect(line.take(at: 4) == packet(0))
        line.add(packet(2), at: 4, using: &generator)
        #expect(line.nextDue == 5 && line.take(at: 4.9) == nil)
        #expect((0..<3).map { _ in line.take(at: 8) } == [packet(1), packet(2), nil])
    }

    @Test("The line loses its share of the packets")
    mutating func loss() {
        var line = DelayLine()
        line.loss = 0.2
        for number in 0..<10_000 { line.add(packet(number), at: 0, using: &generator) }
        // Ten standard deviations.
        #expect((7_600...8_400).contains((0..<10_000).count { _ in line.take(at: 0) != nil }))
    }

    @Test("A full line drops packets until some have left")
    mutating func limit() {
        var line = DelayLine()
        line.add(packet(0, byteCount: DelayLine.maxBytes), at: 0, using: &generator)
        line.add(packet(1), at: 0, using: &generator)
        #expect(line.take(at: 0)?.destination == 0)
        line.add(packet(2), at: 0, using: &generator)
        #expect(line.take(at: 0)?.destination == 2)
    }

    @Test("A short count of idle bytes names no winner", arguments: [(10.0, "unclear"), (60.0, "a, 2.0x")])
    func idleVerdict(seconds: Double, verdict: String) {
        var plan = LinePlan()
        plan.idleSeconds = seconds
        let findings: [LineFindings] = [500.0, 1_000].map { LineFindings(idleRate: $0, wanIdleRate: $0) }
        let rows: [TransportsAnswer.Row] = findings.sections(plan).flatMap(\.rows).filter { $0.unit == "bytes/s" }
        #expect(rows.map { $0.lead.text(["a", "b"]) } == [verdict, verdict])
    }

    @Test("The advice follows from the figures and the congestion control", arguments: ["cubic", "bbr"])
    func advice(congestion: String) throws {
        var plan = LinePlan()
        (plan.transports, plan.roundTripSeconds, plan.loss, plan.congestion) = (["a", "b"], 0.08, 0.01, congestion)
        let findings = [200.0, 50].map { large in
            LineFindings(
                smallWrites: [[44]], largeWrites: [[large]], majorityWrites: [[84]], syncSeconds: [3], syncBytes: [1e6],
                idleRate: 5_000, wanIdleRate: 500)
        }
        let machine = Machine(directory: "/", version: "1")
        let answer = try #require(LineBenchmark.report(of: findings, plan, on: machine, standard: "a").answer)
        #expect(answer[.largeWriteTrips]?.figures == [2.5, 0.625])
        #expect(answer.advice[0] == "For speed take b, which leads on this network in writes of 4 kB (4.0x).")
        #expect(answer.advice[1].contains(/13.0 GB over a .* wan it moves 1.30 GB over a/))
        #expect(answer.advice.contains { $0.contains("--congestion bbr") } == (congestion == "cubic"))
    }
}
