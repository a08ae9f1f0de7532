import ACSCluster
import ACSReplicatedData
import ACSReplication
@testable import ACSSimulation
import Transport

/// Measures a cost that a mechanism is there to lower.
struct Study: Sendable, CustomStringConvertible {
    let mechanism: Mechanism
    /// What `measure` returns.
    let cost: String
    let nodes: Int
    var transport: TransportKind = .udp
    var setUpCost: Duration = .zero
    /// The costs of the seeds from 1 to this one are added.
    var lastSeed: UInt64 = 1
    var store: StoreKind = .memory
    var hasSmallPages = false
    var delay: ClosedRange<Duration>?
    var loss = 0.0
    let measure: @Sendable (World) -> Double

    var description: String { "\(mechanism): \(cost)" }

    func result(isOff: Bool) -> Double {
        var options = WorldOptions()
        (options.nodeCount, options.transport, options.setUpCost) = (nodes, transport, setUpCost)
        (options.store, options.faults.smallPages) = (store, hasSmallPages ? 1 : 0)
        options.faults.delay = delay ?? options.faults.delay
        options.faults.loss = loss
        options.without = isOff ? [mechanism] : []
        return (1...lastSeed).map { measure(World(options, seed: $0)) }.reduce(0, +)
    }

    static let all: [Study] = [
        Study(mechanism: .lifeguard, cost: "members given up by a node that is cut off for 8 s", nodes: 8) { world in
            world.found(0..<8)
            world.verdicts = []
            world.cut([7])
            world.run(seconds: 8)
            return Double(world.verdicts?.count { $0.hasFailed && $0.member != 7 } ?? 0)
        },
        Study(
            mechanism: .lossProbes, cost: "seconds of 100 writes to all, with 20 ms and 7 % loss", nodes: 3,
            delay: .milliseconds(10) ... .milliseconds(11), loss: 0.07
        ) { world in
            world.found(0..<3)
            return (0..<100).map { world.seconds(until: .all, haveCreateOf: "key-\($0)") }.reduce(0, +)
        },
        Study(
            mechanism: .earlySending, cost: "seconds that 30 writes on slow disks wait for a majority after their sync",
            nodes: 3, store: .sqlite
        ) { world in
            world.found(0..<3)
            for node in world.nodes { node.disk.slowUntil = world.now + .seconds(600) }
            return (0..<30).map { world.seconds(until: .majority, haveCreateOf: "key-\($0)") }.reduce(0, +)
        },
        Study(mechanism: .evictedCallBack, cost: "seconds until an evicted node is back", nodes: 8, lastSeed: 3) {
            world in
            world.found(0..<8)
            world.cut([7])
            world.run(seconds: 7)
            world.evict(world.nodes[7].nodeID, on: 0)
            world.run(seconds: 2)
            world.mend([7])
            let start = world.now
            _ = world.reach(within: .seconds(30)) { $0.isWhole }
            return (world.now - start) / .seconds(1)
        },
        Study(
            mechanism: .storeBackoff, cost: "rows that a distant node with a full disk is sent in a minute", nodes: 2,
            delay: .milliseconds(60) ... .milliseconds(70)
        ) { world in
            world.found(0..<2)
            world.nodes[1].fillDisk(true)
            for number in 0..<200 { world.write(.create(text: "x"), key: "key-\(number)", on: 0) }
            for _ in 0..<60 {
                world.wait(for: .latest, on: 0) { _, _ in }
                world.run(seconds: 1)
            }
            return Double(world.nodes[0].process?.core.replication.stats.reconciledRowsSent ?? 0)
        },
        Study(mechanism: .emptyStart, cost: "round trips of a first sync under writes", nodes: 3) { world in
            world.removedSeeds = [2]
            for index in 0..<2 { world.start(index) }
            _ = world.reach(within: .seconds(40)) { $0.isSynced(1) }
            // The node's later walks are no part of its first sync.
            for number in 0..<20_000 where !world.isServing(2) {
                if number == 500 { world.start(2) }
                world.write(.create(text: "x"), key: "key-\(number)", on: number % 2)
                world.run(until: world.now + .microseconds(500))
            }
            return Double(world.nodes[2].process?.core.replication.stats.reconciliationRoundTrips ?? 0)
        },
        Study(mechanism: .bulkLoad, cost: "kB that a first sync writes", nodes: 3, store: .sqlite, hasSmallPages: true)
        {
            world in
            world.fillTwo(1_500)
            world.start(2)
            _ = world.reach(within: .seconds(10)) { $0.isSynced(2) }
            return Double((world.nodes[2].files?.writtenBytes ?? 0) / 1_000)
        },
        Study(mechanism: .resume, cost: "kB of exchanges after a crash in a first sync", nodes: 3, hasSmallPages: true)
        {
            world in
            world.fillTwo(400)
            world.start(2)
            world.awaitLoad(of: 200)
            world.crash(2, downTime: .zero)
            let before = world.stats.exchangeBytes
            _ = world.reach(within: .seconds(10)) { $0.isSynced(2) }
            return Double((world.stats.exchangeBytes - before) / 1_000)
        },
        Study(
            mechanism: .loneLoad, cost: "rows that a slow node gets from an unsynced donor", nodes: 3,
            hasSmallPages: true
        ) {
            world in
            world.start(0)
            _ = world.reach(within: .seconds(40)) { $0.isServing(0) }
            world.fill(800)
            world.nodes[1].disk.slowUntil = world.now + .seconds(60)
            world.start(1)
            _ = world.reach(within: .seconds(30)) { $0.isServing(1) }
            world.run(seconds: 2)
            return Double(world.nodes[1].process?.core.replication.stats.reconciledRowsReceived ?? 0)
        },
        Study(mechanism: .sortedMerges, cost: "kB that a returning node writes", nodes: 2, store: .sqlite) { world in
            world.kilobytesOfReturn(behindBy: 4_000)
        },
        Study(mechanism: .backfill, cost: "kB that it writes if it is far behind", nodes: 2, store: .sqlite) { world in
            world.kilobytesOfReturn(behindBy: 10_000)
        },
        Study(mechanism: .quietReceivers, cost: "packets of six sites for 12 lone writes", nodes: 6) { world in
            for index in world.nodes.indices {
                world.nodes[index].profile = .wan
                world.start(index)
            }
            world.run(seconds: 60)
            let before = world.stats.packets
            for number in 0..<12 {
                world.write(.create(text: "x"), key: "sale-\(number)", on: number % 6)
                world.run(seconds: 3)
            }
            return Double(world.stats.packets - before)
        },
        Study(mechanism: .batchCommits, cost: "commits of five nodes for a batch of 40 sales", nodes: 5) { world in
            world.foundStar()
            _ = world.sells(on: 3, within: .seconds(5))
            for number in 0..<40 {
                world.write(.create(text: String(repeating: "x", count: 500)), key: "large-\(number)", on: 3)
                world.run(seconds: 0.05)
            }
            let before = world.stats.commits
            world.run(seconds: 5)
            return Double(world.stats.commits - before)
        },
        Study(mechanism: .fragments, cost: "milliseconds until 20 writes of 4 kB have arrived", nodes: 3) { world in
            world.found(0..<3)
            let start = world.now
            for number in 1...20 {
                world.write(.create(text: String(repeating: "x", count: 4_000)), key: "key-\(number)", on: 0)
                for _ in 0..<10_000 where world.nodes[1].replica.rows.count < number {
                    world.run(until: world.now + .microseconds(100))
                }
            }
            return (world.now - start) / .milliseconds(1)
        },
        Study(mechanism: .firstPeer, cost: "seconds until a new cluster is synced, up to 5", nodes: 40) { world in
            world.form(within: .seconds(5))
            return (world.now - .zero) / .seconds(1)
        },
        Study(
            mechanism: .joinRush, cost: "packets in the first 5 s on a busy machine", nodes: 40, transport: .zmq,
            setUpCost: .milliseconds(4)
        ) { world in
            world.form(within: .seconds(5))
            return Double(world.stats.packets)
        },
        Study(
            mechanism: .foundingRest, cost: "packets until all nodes have joined on a busy machine", nodes: 24,
            transport: .zmq, setUpCost: .milliseconds(10), lastSeed: 3
        ) { world in
            world.form(within: .seconds(30), until: \.isWhole)
            return Double(world.stats.packets)
        },
    ]
}

extension World {
    fileprivate func kilobytesOfReturn(behindBy count: Int) -> Double {
        found(0..<2)
        kill(1)
        run(seconds: 10)
        fill(count)
        let before = nodes[1].files?.writtenBytes ?? 0
        start(1)
        _ = reach(within: .seconds(30)) { $0.isSynced(1) }
        return Double(((nodes[1].files?.writtenBytes ?? 0) - before) / 1_000)
    }

    /// Starts all nodes, and runs until `isDone`.
    fileprivate func form(within limit: Duration, until isDone: (World) -> Bool = { $0.areSynced && $0.isWhole }) {
        for index in nodes.indices { perform(in: .milliseconds(index)) { $0.start(index) } }
        _ = reach(within: limit, every: .milliseconds(100), isDone)
    }
}

extension World {
    /// Creates a todo on the first node. Returns the time from its commit until the replicas of the concern have confirmed it.
    func seconds(until concern: WriteConcern, haveCreateOf key: String) -> Double {
        let request = sessions.nextRequest()
        var start = now
        var end: EngineInstant?
        sessions.answers[request] = { world, _ in
            start = world.now
            world.awaitNumber(on: 0) { world, head in
                world.wait(for: .replicas([concern], upTo: head.head), on: 0) { world, _ in end = world.now }
            }
        }
        write(.create(text: "x"), keys: [key], on: 0, timeToLive: nil, request: request)
        _ = reach(within: .seconds(10), every: .milliseconds(1)) { _ in end != nil }
        return ((end ?? now) - start) / .seconds(1)
    }
}
