import Foundation
import Testing

/// Real nodes that are killed, paused or restarted under load.
@Suite("Faults of processes", .serialized, .needsNamespaces)
struct ProcessFaultTests {
    @Test("nodes killed at random moments under load lose no acknowledged write", arguments: Transports.all)
    func kill(transport: String) async throws {
        let scene = try await FaultScene(5, transport: transport)
        let cluster = scene.cluster
        try await scene.underLoad {
            let end = ContinuousClock.now + .seconds(FaultScene.seconds)
            while await scene.goesOn(until: end) {
                let count = Int.random(in: 1...3, using: &scene.generator)
                let victims = scene.nodes.shuffled(using: &scene.generator).prefix(count)
                try await scene.pass(.random(in: 0.05...0.6, using: &scene.generator))
                for index in victims { cluster.crash(index) }
                try await scene.pass(.random(in: 0...0.3, using: &scene.generator))
                for index in victims { try cluster.start(index) }
                // In the rounds without this wait, the next kill may hit a node that still gets what it missed.
                if Bool.random(using: &scene.generator) { try await cluster.ready(victims[0]) }
            }
        }
        try await cluster.settled()
        try await scene.agrees()
    }

    @Test("nodes that are paused again and again miss nothing", arguments: Transports.all)
    func standstill(transport: String) async throws {
        let scene = try await FaultScene(4, transport: transport)
        let cluster = scene.cluster
        try await scene.underLoad {
            let end = ContinuousClock.now + .seconds(FaultScene.seconds)
            while await scene.goesOn(until: end) {
                let index = Int.random(in: scene.nodes, using: &scene.generator)
                try cluster.process(index).signal(SIGSTOP)
                try await scene.pass(.random(in: 0.1...(FaultScene.seconds / 2), using: &scene.generator))
                try cluster.process(index).signal(SIGCONT)
                try await scene.pass(.random(in: 0...0.2, using: &scene.generator))
            }
        }
        try await scene.agrees()
        try await cluster.settled()
    }

    @Test(
        "a new key that is set node by node under load loses no write that was acknowledged on either side",
        arguments: Transports.all)
    func newKey(transport: String) async throws {
        let scene = try await FaultScene(3, transport: transport, key: ClusterTests.key(1))
        let cluster = scene.cluster
        try await scene.underLoad {
            for index in scene.nodes {
                try cluster.stop(index)
                try cluster.configure(index, replacing: ClusterTests.key(1), with: ClusterTests.key(2))
                // The first node finds no other with its key, and waits for the whole join timeout.
                try cluster.configure(index, replacing: "join_timeout: 10.0", with: "join_timeout: 1")
                try cluster.start(index)
                try await cluster.ready(index)
                if index == 0 { #expect(try await cluster[0].info().status(of: "node-2") != "alive") }
            }
        }
        try await scene.agrees()
        try await cluster.settled()
    }
}
