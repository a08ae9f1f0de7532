import ACSRuntime
@testable import AutoClusterSync
import Foundation
import Testing
import Transport

/// A cluster on a network of its own. Clients write to it while faults happen; their ledgers say what the nodes may
/// show afterwards.
///
/// A scene lasts at least 4 s, or `AUTO_CLUSTER_SYNC_FAULT_SECONDS`. A seed determines its random choices. A failure reports the
/// seed, and `AUTO_CLUSTER_SYNC_FAULT_SEED` sets it.
final class FaultScene {
    static let seconds = Double(setting("SECONDS") ?? "") ?? 4

    let cluster: TestCluster
    let network: TestNetwork
    var generator: SeededGenerator
    private let seed: UInt64
    private var ledger = WriteLedger()
    private let records: RecordLoad
    private let acknowledged = AtomicCount()
    private var writeCount = 0
    /// Writes whose outcome the clients do not know.
    var unknownCount: Int {
        get async { await ledger.unknownCount + records.unknownCount }
    }

    /// Starts a cluster whose nodes share `key`. `disks` gives nodes a disk of their own, by index.
    init(_ count: Int, transport: String, key: String = "", disks: [Int: TestDisk] = [:]) async throws {
        seed = Self.setting("SEED").flatMap { UInt64($0) } ?? .random(in: 0...UInt64(UInt32.max))
        generator = SeededGenerator(seed: seed)
        network = try TestNetwork(count)
        cluster = try TestCluster(count, transport: transport, keys: { _ in key }, network: network, disks: disks)
        records = try cluster.addRecordLoad()
        try await cluster.startAll()
    }

    private static func setting(_ name: String) -> String? {
        ProcessInfo.processInfo.environment["AUTO_CLUSTER_SYNC_FAULT_\(name)"]
    }

    var nodes: Range<Int> { cluster.members.indices }

    /// Two clients write todos to each node, and one writes records, while `body` runs.
    func underLoad(_ body: () async throws -> Void) async throws {
        try await telling {
            try await makeSharedKeys()
            let stop = AtomicFlag()
            let clients = nodes.flatMap { node in
                ["a", "b"].map { letter in
                    LoadClient(name: "n\(node + 1)\(letter)", node: cluster[node].client, seed: generator.next())
                }
            }
            ledger.add(
                try await withThrowingTaskGroup(of: WriteLedger.self) { group in
                    for var client in clients {
                        group.addTask { [acknowledged] in await client.run(until: stop, counting: acknowledged) }
                    }
                    for node in nodes {
                        group.addTask { [records, client = cluster[node].client] in
                            await records.run(on: node, client, until: stop)
                            return WriteLedger()
                        }
                    }
                    // Stops the clients also when `body` throws: the group waits for them.
                    defer { stop.set() }
                    try await body()
                    let now = ContinuousClock.now
                    while await goesOn(until: now) { try await pass(0.1) }
                    stop.set()
                    return try await group.reduce(into: WriteLedger()) { $0.add($1) }
                })
        }
    }

    /// A busy machine needs longer than `end` for the writes that `agrees` demands.
    func goesOn(until end: ContinuousClock.Instant) async -> Bool {
        let hasLoad = await records.acknowledgedCount > 5 * nodes.count && acknowledged.value > 20 * nodes.count
        return .now < end + .seconds(hasLoad ? 0 : 90)
    }

    /// Writes to a node for the scene itself. The ledger judges this write like those of the clients.
    func write(to node: Int) async throws -> HTTPAnswer {
        writeCount += 1
        let (key, text) = (LoadClient.sharedKeys[1], "scene wrote \(writeCount)")
        let begin = ContinuousClock.now
        let answer = try await cluster[node].client.send(
            "PUT", "/todos/by-extern-id/\(key)", #"{"todo":"\#(text)"}"#)
        ledger.note(
            LoadClient.outcome(of: answer), of: .update(text: text, isCompleted: nil), toShared: key, begin: begin,
            end: .now)
        return answer
    }

    private func makeSharedKeys() async throws {
        for key in LoadClient.sharedKeys {
            let begin = ContinuousClock.now
            try await cluster[0].create(key, "at first")
            ledger.note(.acknowledged, of: .create("at first"), toShared: key, begin: begin, end: .now)
        }
        try await cluster.writeRecord(on: 0)
        try await cluster.converged(count: LoadClient.sharedKeys.count)
    }

    /// Lets the current faults and load go on for this time. Not for waiting on a condition.
    func pass(_ seconds: Double = FaultScene.seconds) async throws { try await Task.sleep(for: .seconds(seconds)) }

    /// Checks that all nodes run, agree, and show only what the ledger allows.
    func agrees() async throws {
        try await telling {
            let begin = ContinuousClock.now
            #expect(cluster.running.count == nodes.count, "a node has died")
            try await cluster.converged()
            for index in nodes {
                let faults = ledger.faults(in: try await cluster[index].todos())
                if !faults.isEmpty {
                    Issue.record("node-\(index + 1), seed \(seed): \(faults.prefix(10).joined(separator: "\n"))")
                }
            }
            #expect(ledger.acknowledgedCount > 20 * nodes.count, "no load, no test: seed \(seed)")
            let recordCount = await records.acknowledgedCount
            #expect(recordCount > 5 * nodes.count, "no load of records: seed \(seed)")
            print(
                "\(ledger.acknowledgedCount) writes acknowledged, \(ledger.unknownCount) unknown,",
                "\(ledger.refusedCount) refused; \(recordCount) writes of records acknowledged;",
                "agreed after \(ContinuousClock.now - begin)")
        }
    }

    /// Runs `body`, and reports the seed if it throws.
    private func telling(_ body: () async throws -> Void) async throws {
        do {
            try await body()
        } catch {
            Issue.record("seed \(seed): \(error)")
            throw error
        }
    }
}
