import ACSWorkloads
import Testing
import Transport
import TransportInMemory

@testable import ACSBenchmarks

@Suite("Measuring between two hosts", .timeLimit(.minutes(5)))
struct HostsBenchmarkTests {
    @Test("Another plugin is measured, against a listener of another version that lacks a transport")
    func otherPlugin() async throws {
        let network = InMemoryNetwork()
        let theirs: any Transport = try network.bind()
        let listener = HostListener([HostEndpoint(kind: "memory", transport: theirs, otherPorts: [])], version: "1")
        let kinds: [String] = ["memory", "newer"]
        let ours: [HostEndpoint] = try kinds.map {
            HostEndpoint(kind: $0, transport: try network.bind(), otherPorts: [])
        }
        async let served: Void = listener.serve(within: 90, onStart: {})
        let benchmark = HostsBenchmark(kinds: kinds, seconds: 0.02, rounds: 1, progress: { _ in })
        let report: BenchmarkReport = try await benchmark.report(
            from: ours, to: theirs.boundAddress, on: Machine(directory: "/", version: "2"))
        try await served
        let answer: TransportsAnswer = try #require(report.answer)
        #expect(answer.network.name.hasSuffix("(version 1)"))
        #expect(answer.advice.first == "newer does not get through: one of the hosts does not offer it.")
        #expect(answer.advice.last == "Take memory: no other transport gets through.")
    }
}
