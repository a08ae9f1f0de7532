internal import ACSCluster
internal import ACSReplicatedData
internal import Transport

/// Three nodes on which clients create and delete todos, day after day.
///
/// Idle hours are left out: the writes of a day come in batches, and the wall clocks then move on to the next day. The
/// checkers are off, since their ledger would grow with each write.
package final class ChurnStudy {
    /// The state after some days. Each figure is that of the node with the greatest one.
    package struct Finding: Sendable {
        /// Creates and deletes so far, on all nodes together.
        package let writeCount: Int
        /// The most tombstones at any batch.
        package let mostTombstones: Int
        /// Todos and tombstones now.
        package let rowCount: Int
        /// The size of roster and floor.
        package let stateBytes: Int
        /// All nodes have the same root and the same floor.
        package let areEqual: Bool
    }

    /// Todos of one batch. A batch takes 4 s.
    private static let batchSize = 500

    private let world: World
    private var (writeCount, mostTombstones) = (0, 0)

    /// Starts the nodes.
    package init(transport: TransportKind, seed: UInt64) {
        var options = WorldOptions()
        (options.transport, options.hasCheckers) = (transport, false)
        world = World(options, seed: seed)
        for index in world.nodes.indices { world.start(index) }
        world.run(until: .zero + .seconds(5))
    }

    /// Runs one day on which `todoCount` todos are created on one node, and deleted on the next.
    package func runDay(todoCount: Int) -> Finding {
        let start = world.now
        for first in stride(from: 0, to: todoCount, by: Self.batchSize) {
            let keys = (0..<min(Self.batchSize, todoCount - first)).map { "t\(writeCount + $0)" }
            let index = world.pick(0..<world.nodes.count)
            for (kind, node) in [(WriteKind.create(text: "text"), index), (.delete, (index + 1) % world.nodes.count)] {
                writeCount += keys.count { world.write(kind, key: $0, on: node) }
                world.run(until: world.now + .seconds(2))
            }
            mostTombstones = max(mostTombstones, most { $0.gc.tombstoneCount })
        }
        world.run(until: world.now + .seconds(30))
        for node in world.nodes {
            node.clock.offsetMilliseconds += World.day - (world.now - start).wholeNanoseconds / 1_000_000
        }
        world.run(until: world.now + .seconds(5))
        return Finding(
            writeCount: writeCount, mostTombstones: mostTombstones, rowCount: most { Int($0.summary.count) },
            stateBytes: most { GCState.Part.allCases.flatMap($0.gc.state.encoded).count },
            areEqual: world.areEqual)
    }

    private func most(_ figure: (any NodeDatabase) -> Int) -> Int { world.nodes.map { figure($0.replica) }.max() ?? 0 }
}
