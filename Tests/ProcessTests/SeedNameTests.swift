import Testing

/// Real nodes whose only seed is a name that leads to all of them, as the name of a headless service does.
/// `SimulationTests` has the same and more in virtual time.
@Suite("A seed name with several addresses", .serialized, .timeLimit(.minutes(5)), .needsNamespaces)
struct SeedNameTests {
    @Test(
        "two halves that started during a cut, and have never met, become one cluster when the cut ends",
        arguments: Transports.all)
    func halves(transport: String) async throws {
        let network = try TestNetwork(4)
        let cluster = try TestCluster(4, transport: transport, seedName: "cluster.test", network: network)
        // With collections, neither half would serve.
        let halves = [[0, 1], [2, 3]]
        try network.split(halves[0], from: halves[1])
        for index in 0..<4 { try cluster.start(index) }
        for half in halves {
            for index in half {
                try await cluster.ready(index)
                try await cluster.eventually("node \(index + 1) sees its half") {
                    try await cluster[index].info().members.count { $0.status == "alive" } == 2
                }
            }
            try await cluster.write("of \(half[0])", on: half[0])
        }
        // Neither half knows of the other.
        for index in 0..<4 { #expect(try await cluster[index].info().members.count == 2) }
        try network.heal()
        try await cluster.settled()
        try await cluster.converged(count: 2)
    }

    @Test("one living node is enough to join, though the name has three addresses", arguments: Transports.all)
    func oneOfThree(transport: String) async throws {
        let network = try TestNetwork(3)
        let cluster = try TestCluster(3, transport: transport, seedName: "cluster.test", network: network)
        try cluster.addRecordLoad()
        // A new database with collections would wait for all three.
        try cluster.configure(0, replacing: "bootstrap: false", with: "bootstrap: true")
        for index in [0, 2] {
            try cluster.start(index)
            if index == 0 { try await cluster.ready(0) }
        }
        try await cluster.settled(isSynced: false)
        try await cluster.write("a", on: 2)
        try await cluster.converged(count: 1)
        try cluster.start(1)
        try await cluster.settled()
        try await cluster.converged(count: 1)
    }
}
