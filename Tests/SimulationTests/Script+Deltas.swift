import ACSReplicatedData
@testable import ACSSimulation
import Transport

extension Script {
    static let deltas: [Script] =
        concurrentDeltas + [
            Script(.recentRoots, nodes: 2, "steady writes need no reconciliation") { world in
                world.found(0..<2)
                world.run(seconds: 3)
                let before: Int = world.stats.walks
                for number in 0..<3_000 {
                    world.write(.create(text: "x"), key: "todo-\(number)", on: 0)
                    world.run(seconds: 0.002)
                }
                world.require("equal replicas") { $0.areEqual }
                return world.stats.walks == before
            }
        ]

    private static let concurrentDeltas: [Script] = [(StoreKind.memory, TransportKind.udp), (.sqlite, .zmq)].map {
        store, transport in
        Script(
            .deltas, nodes: 3, store: store, transport: transport,
            "concurrent changes beside 16 kB take a tenth of its bytes over \(transport)"
        ) { world in
            world.found(0..<3)
            world.write(.create(text: String(repeating: "x", count: 16_000)), key: "things/page", on: 0)
            world.run(seconds: 1)
            let before: WorldStats = world.stats
            for round in 0..<20 {
                for index in 0..<3 {
                    world.write(.update(text: nil, completed: round % 2 == 0), key: "things/page", on: index)
                }
                world.run(seconds: 0.01)
            }
            world.require("equal replicas") { $0.areEqual }
            let bytes: Int =
                world.stats.packetBytes + world.stats.exchangeBytes - before.packetBytes - before.exchangeBytes
            return world.stats.commits > before.commits + 60 && bytes < 60 * 2 * 1_600
        }
    }
}
