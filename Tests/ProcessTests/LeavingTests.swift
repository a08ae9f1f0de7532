import Foundation
import Testing

/// Real nodes that leave while other nodes may lack their last writes. `SimulationTests` has the same in virtual time.
@Suite("Leaving of processes", .serialized, .timeLimit(.minutes(5)))
struct LeavingTests {
    /// Too long for a broadcast, so that a paused peer gets none of it.
    private static let text = String(repeating: "\u{1f600}", count: 500)

    @Test(
        "a node that leaves logs in time that its paused peer lacks writes; beside a running peer it hands over everything",
        arguments: Transports.all)
    func stoppedPeer(transport: String) async throws {
        for count in [2, 3] {
            let cluster = try TestCluster(count, transport: transport)
            try await cluster.startAll()
            let (stopped, leaver) = (try cluster.process(0), try cluster.process(1))
            stopped.signal(SIGSTOP)
            for number in 0..<50 { _ = try await cluster[1].create("todo \(number)", Self.text) }
            leaver.stop()
            #expect(leaver.hasLogged("Leaving", "keep the database") == (count == 2), "\(count) nodes")
            stopped.signal(SIGCONT)
            if count == 3 { try await cluster.converged(count: 50) }
        }
    }
}
