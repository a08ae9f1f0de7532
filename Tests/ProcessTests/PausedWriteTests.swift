import Foundation
import Testing

@Suite("Writes that wait in the socket of a stopped process", .timeLimit(.minutes(5)))
struct PausedWriteTests {
    @Test("a write that its client has given up is dropped, and one whose client waits is carried out")
    func givenUp() async throws {
        let cluster = try TestCluster(2, transport: Transports.all[0])
        try await cluster.startAll()
        try await cluster[0].create("a", "first")
        try await cluster.converged(count: 1)
        try cluster.process(0).signal(SIGSTOP)
        let paused = cluster[0]
        let patient = Task { try await paused.create("b", "waited").todo }
        let url = "http://\(paused.client.host):\(paused.client.port)/todos/by-extern-id/a"
        let answer = try await Curl.get(url, ["-X", "PUT", "--json", #"{"todo":"second"}"#, "--max-time", "1"])
        #expect(answer.status == 0)
        for text in ["second", "third"] { try await cluster[1].update("a", ["todo": text]) }
        try cluster.process(0).signal(SIGCONT)
        #expect(try await patient.value == "waited")
        try await cluster.converged(count: 2)
        #expect(try await cluster[0].todo("a")?.todo == "third")
    }
}
