import ACSCluster
import ACSReplicatedData
import ACSReplication
@testable import ACSSimulation
import Testing
import Transport

/// A cluster with a round of GC each second. At first every running node has the todos `kept` and `deleted`.
struct GCScene {
    struct Kind: Sendable, CustomTestStringConvertible {
        let transport: TransportKind
        let store: StoreKind
        var testDescription: String { "\(transport), \(store)" }
    }

    static let kinds = TransportKind.allCases.flatMap { transport in
        StoreKind.allCases.map { Kind(transport: transport, store: $0) }
    }

    let world: World

    /// Only the first three nodes are started.
    init(_ kind: Kind, nodeCount: Int = 3, retention: Duration? = nil) throws {
        var options = WorldOptions()
        (options.nodeCount, options.transport, options.store) = (nodeCount, kind.transport, kind.store)
        options.replication.gcInterval = .seconds(1)
        options.replication.memberRetention = retention
        // Otherwise the checkers would expect every write everywhere within 2 s.
        options.faults.duplication = 0.01
        world = World(options, seed: 1)
        for index in 0..<3 { world.start(index) }
        try until { _ in (0..<3).allSatisfy { roster($0).count == 3 && world.isServing($0) } }
        for key in ["kept", "deleted"] { try write(.create(text: "x"), key, on: 0) }
    }

    func keys(_ index: Int) -> [String] { world.nodes[index].replica.sortedRows.map(\.key.text.string) }
    func floor(_ index: Int) -> Watermark { world.nodes[index].replica.gc.state.watermark }
    func roster(_ index: Int) -> [String] {
        world.nodes[index].replica.gc.state.roster.replicas.map(\.name).sorted()
    }
    func holdups(_ index: Int) -> [Holdup] { world.nodes[index].process?.core.replication.holdups(at: world.now) ?? [] }
    func run(seconds: Double) { world.run(until: world.now + .seconds(seconds)) }
    func evict(_ index: Int, on other: Int) { world.evict(world.nodes[index].nodeID, on: other) }
    func backup(_ index: Int) -> any NodeDatabase { world.nodes[index].replica.copy(seed: 1) }

    /// All wall clocks move on.
    func skip(days: Int64) { for node in world.nodes { node.clock.offsetMilliseconds += days * World.day } }

    func write(_ kind: WriteKind, _ key: String, on index: Int) throws {
        try until { $0.isServing(index) }
        try #require(world.write(kind, key: key, on: index))
        run(seconds: 0.1)
    }

    func until(
        every step: Duration = .milliseconds(10), sourceLocation: SourceLocation = #_sourceLocation,
        _ condition: (World) -> Bool
    ) throws {
        let isReached = world.reach(within: .seconds(60), every: step, condition)
        try #require(isReached, sourceLocation: sourceLocation)
    }

    /// Deletes a todo, and waits until these nodes have collected its tombstone.
    func deleteAndCollect(
        _ key: String = "deleted", on indices: [Int], sourceLocation: SourceLocation = #_sourceLocation
    ) throws {
        try write(.delete, key, on: indices[0])
        try until(sourceLocation: sourceLocation) { _ in indices.allSatisfy { !keys($0).contains(key) } }
    }

    /// All nodes come to have exactly these rows and one floor, and no checker objects.
    func ends(with expected: [String], rescued: Int = 0, sourceLocation: SourceLocation = #_sourceLocation) {
        let isDone = world.reach(within: .seconds(60)) { world in
            world.areEqual && world.areSynced && world.present.allSatisfy { keys($0.index) == expected }
        }
        #expect(isDone, "\(world.nodes.indices.map(keys))", sourceLocation: sourceLocation)
        world.checkData()
        #expect(world.violations == [], sourceLocation: sourceLocation)
        #expect(world.stats.rescued == rescued, sourceLocation: sourceLocation)
    }
}
