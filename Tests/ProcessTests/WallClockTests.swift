import ACSTestSupport
import Foundation
import Testing

/// Real nodes whose wall clocks are wrong. `SimulationTests.ClockTests` has the same and more in virtual time.
@Suite("Wall clocks of processes", .serialized, .timeLimit(.minutes(5)))
struct WallClockTests {
    private static let hour: Int64 = 3_600_000

    private struct Scene {
        let cluster: TestCluster
        let clocks: [TestWallClock]

        init(_ count: Int, transport: String) async throws {
            cluster = try TestCluster(count, transport: transport)
            clocks = try (0..<count).map { [directory = cluster.directory] in
                try TestWallClock(in: directory, name: "node-\($0 + 1)")
            }
            for index in 0..<count { cluster.launchers[index] = clocks[index].launcher }
        }

        /// Waits until a todo is on every running node.
        func isEverywhere(_ externID: String, _ text: String) async throws {
            try await cluster.eventually("\(externID) is everywhere") {
                let texts = try await cluster.running.asyncMap { index in
                    try await cluster[index].todos().first { $0.extern_id == externID }?.todo
                }
                return texts.allSatisfy { $0 == text }
            }
        }
    }

    @Test(
        "a clock that is wrong by an hour for one write holds up no write, not even after a restart with the right time",
        arguments: [(2, "udp", hour), (3, "zmq", hour), (3, "udp", -hour)])
    func shortlyWrong(count: Int, transport: String, offset: Int64) async throws {
        let scene = try await Scene(count, transport: transport)
        let cluster = scene.cluster
        try await cluster.startAll()
        try scene.clocks[1].set(milliseconds: offset)
        try await cluster[1].create("wrong", "one")
        try await scene.isEverywhere("wrong", "one")
        try scene.clocks[1].set(milliseconds: 0)
        try await cluster[0].create("right 0", "x")
        try await cluster[1].create("right 1", "x")
        try await scene.isEverywhere("right 0", "x")
        try await scene.isEverywhere("right 1", "x")
        cluster.crash(1)
        try cluster.start(1)
        try await cluster.settled()
        try await cluster[0].update("wrong", ["todo": "two"])
        try await scene.isEverywhere("wrong", "two")
        try await cluster.converged(count: 3)
    }

    @Test(
        "a node that starts with its clock an hour behind has everything, and its new writes win",
        arguments: ["udp", "zmq"])
    func startsBehind(transport: String) async throws {
        let scene = try await Scene(2, transport: transport)
        let cluster = scene.cluster
        try await cluster.startAll()
        try await cluster[0].create("deleted", "x")
        try await scene.isEverywhere("deleted", "x")
        cluster.crash(1)
        try await cluster[0].delete("deleted")
        try scene.clocks[1].set(milliseconds: -Self.hour)
        try cluster.start(1)
        try await cluster.allReady()
        #expect(try await cluster[1].todos().isEmpty)
        try await cluster[1].create("deleted", "again")
        try await scene.isEverywhere("deleted", "again")
        try scene.clocks[1].set(milliseconds: 0)
        try await cluster.converged(count: 1)
        #expect(try await cluster[0].todos().first?.todo == "again")
    }

    @Test("after all clocks were an hour ahead and are right again, no write waits for the hour to pass")
    func allAhead() async throws {
        let scene = try await Scene(3, transport: "udp")
        let cluster = scene.cluster
        for clock in scene.clocks { try clock.set(milliseconds: Self.hour) }
        try await cluster.startAll()
        try await cluster[0].create("ahead", "one")
        try await scene.isEverywhere("ahead", "one")
        for clock in scene.clocks { try clock.set(milliseconds: 0) }
        for index in 0..<3 { try await cluster[index].create("right \(index)", "x") }
        for index in 0..<3 { try await scene.isEverywhere("right \(index)", "x") }
        try await cluster[2].update("ahead", ["todo": "two"])
        try await scene.isEverywhere("ahead", "two")
        try await cluster.converged(count: 4)
    }

    @Test("of three nodes the one with a wrong clock knows that, and another shows by how much")
    func told() async throws {
        let scene = try await Scene(3, transport: "udp")
        let cluster = scene.cluster
        try scene.clocks[2].set(milliseconds: Self.hour)
        try await cluster.startAll()
        try await cluster.eventually("the node knows that its clock is wrong") {
            (3_599...3_601).contains(try await cluster[2].scrape()["acs_replication_clock_error_seconds"] ?? 0)
        }
        try await cluster.eventually("another shows by how much") {
            let info = try await cluster[0].info()
            let offset = info.members.first { $0.name == "node-3" }?.clock_offset ?? 0
            return abs(offset - 3_600) < 1
        }
        // A todo that it creates has the time of the others.
        let todo = try await cluster[2].create("held", "x")
        let created = try #require(Self.date(todo.created_at))
        #expect(abs(created.timeIntervalSinceNow) < Double(Patience.seconds))
    }

    private static func date(_ text: String) -> Date? {
        let formatter = ISO8601DateFormatter()
        formatter.formatOptions = [.withInternetDateTime, .withFractionalSeconds]
        return formatter.date(from: text)
    }
}
