import Foundation
import Testing

/// Real nodes over bad networks. As long as some packets get through, nodes agree before the fault ends.
@Suite("Bad network", .serialized, .needsNamespaces)
struct NetworkFaultTests {
    @Test("five nodes agree though one packet in five is lost", arguments: Transports.all)
    func loss(transport: String) async throws {
        let scene = try await FaultScene(5, transport: transport)
        try await scene.underLoad {
            try scene.network.lose(percent: 20)
            try await scene.pass()
        }
        try await scene.agrees()
        #expect(try scene.network.lostCount() > 100)
        try await healed(scene)
    }

    @Test("four nodes agree though each packet takes 200 ms", arguments: Transports.all)
    func delay(transport: String) async throws {
        let scene = try await FaultScene(4, transport: transport)
        try await scene.underLoad {
            try scene.network.delay(milliseconds: 200)
            try await scene.pass()
        }
        try await scene.agrees()
        try await takesLong(scene)
        try await healed(scene)
    }

    @Test("three nodes agree though each receives only 256 kbit/s", arguments: Transports.all)
    func thinLine(transport: String) async throws {
        let scene = try await FaultScene(3, transport: transport)
        try await scene.underLoad {
            try scene.network.makeThin(kilobitsPerSecond: 256)
            try await scene.pass()
        }
        try await scene.agrees()
        #expect(try scene.network.heldUpCount() > 100)
        try await healed(scene)
    }

    @Test(
        "two nodes of which only one hears the other agree by way of the third", arguments: Transports.all
    )
    func oneWayCut(transport: String) async throws {
        let scene = try await FaultScene(3, transport: transport)
        try await scene.underLoad {
            try scene.network.block(from: 0, to: 1)
            try await scene.pass()
        }
        try await scene.agrees()
        #expect(try scene.network.lostCount() > 10)
        try await healed(scene)
    }

    @Test(
        "seven nodes that are cut into two sides twice take writes on both, and agree after the last cut",
        arguments: Transports.all)
    func split(transport: String) async throws {
        let scene = try await FaultScene(7, transport: transport)
        try await scene.underLoad {
            // The second cut lasts long enough for members to be declared failed.
            for seconds in [FaultScene.seconds, FaultScene.seconds * 2] {
                let nodes = scene.nodes.shuffled(using: &scene.generator)
                try scene.network.split(Array(nodes[..<3]), from: Array(nodes[3...]))
                try await scene.pass(seconds)
                #expect(try scene.network.lostCount() > 10)
                try scene.network.heal()
                try await scene.pass(1)
            }
        }
        try await scene.agrees()
        try await healed(scene)
    }

    /// Checks that the delay is real: a write takes longer than the 200 ms of its packet.
    private func takesLong(_ scene: FaultScene) async throws {
        let begin = ContinuousClock.now
        let todo: Todo = try await scene.write(to: 0).value()
        try await scene.cluster.eventually("the write has arrived") {
            try await scene.cluster[1].todo(todo.extern_id)?.todo == todo.todo
        }
        #expect(ContinuousClock.now - begin > .milliseconds(200))
    }

    private func healed(_ scene: FaultScene) async throws {
        #expect(await scene.unknownCount == 0, "the network between clients and nodes is good")
        try scene.network.heal()
        try await scene.cluster.settled()
    }
}
