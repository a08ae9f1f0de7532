@testable import ACSReplicatedData
@testable import ACSSimulation
import Testing
import Transport

@Suite("Requests that are repeated with a key")
struct RepeatTests {
    private static func world(nodes: Int, _ store: StoreKind) -> World {
        Script(.replay, nodes: nodes, store: store, "") { _ in true }.world(isOff: false, seed: 1)
    }

    @Test("The store of the service keeps the promise of each script", arguments: Script.repeats)
    func realStore(_ script: Script) {
        let world = Self.world(nodes: script.nodeCount, .sqlite)
        #expect(script.play(world))
        #expect(world.violations == [])
    }

    @Test("A node that has the delete of an order, and no receipt, creates none", arguments: StoreKind.allCases)
    func tombstoneFirst(store: StoreKind) {
        let world = Self.world(nodes: 2, store)
        world.openShop(cutting: [1])
        world.play(.sale, on: 0)
        world.play(.delete, World.order, on: 0)
        world.hand(World.order, from: 0, to: 1)
        world.play(.sale, on: 1)
        #expect(world.closesShop(), "\(world.violations)")
        #expect(world.orderText == nil && world.count(on: 0) == 9)
    }

    @Test("A collected delete does not end the receipt of an evicted node", arguments: StoreKind.allCases)
    func evicted(store: StoreKind) {
        let world = Self.world(nodes: 3, store)
        let sale = KeyedRequest(number: 2, increments: KeyedRequest.sale.increments)
        world.openShop(cutting: [2])
        world.play(sale, on: 2)
        world.run(seconds: 10)
        world.evict(world.nodes[2].nodeID, on: 0)
        world.play(.create(text: "x"), "short-lived", on: 0)
        world.play(.delete, "short-lived", on: 0)
        world.require("a round") { $0.nodes[0].replica.rows["short-lived"] == nil }
        // A new process does not know which keys were collected.
        world.kill(0)
        world.start(0)
        world.play(sale, on: 0)
        #expect(world.closesShop(), "\(world.violations)")
        #expect(world.count(on: 0) == 9)
    }

    @Test(
        "Random clients make many repeats, and the checker notices a missing correction",
        arguments: [nil, Mechanism.corrections, .keptEdits, .repeatedConflicts])
    func randomClients(without: Mechanism?) throws {
        var plan = Run.Plan()
        plan.options.faults = try #require(Faults.presets["repeats"])
        plan.options.without = Set([without].compactMap(\.self))
        // Otherwise only one node may declare the collection.
        plan.options.faults.records = 0
        plan.writesPerSecond = 1
        let isNoticed = (1...5 as ClosedRange<UInt64>).contains { seed in
            let result = Run.result(of: plan, seed: seed)
            #expect(result.stats.repeatedExecutions > 10)
            #expect(without != nil || result.violations == [], "seed \(seed)")
            return result.violations.contains { $0.checker == .repeats }
        }
        #expect(isNoticed == (without != nil))
    }

    @Test("A compacted counter takes nothing from an old copy of a concurrent create")
    func concurrentCreates() throws {
        func sell(_ number: UInt64, on replica: inout MemoryReplica) throws -> UserRecord {
            let request = KeyedRequest(number: number, increments: KeyedRequest.sale.increments)
            let wall = WallReading(milliseconds: Int64(number) * 10_000)
            _ = replica.restart(wall, shareWriter: 100 + number)
            _ = replica.write(request.writes, key: request.key, at: wall)
            return try #require(replica.rows[World.till]?.record)
        }
        var (first, second) = (MemoryReplica(nodeID: NodeID(1)), MemoryReplica(nodeID: NodeID(2)))
        let old = try sell(1, on: &first)
        _ = try sell(2, on: &second)
        let both = try sell(3, on: &second).merged(with: old)
        let stamp = Stamp(time: HybridTime(milliseconds: 40_000), origin: NodeID(2))
        let changes = FieldChanges([(Things.count, FieldValue(.integer(5)))])
        let assigned = try #require(try both.applying(changes, at: stamp, WriteTerms(writer: 103)))
        let compacted = try #require(assigned.compacted(upTo: stamp.time, .eager))
        #expect(compacted.merged(with: old) == compacted)
    }

    @Test("Executions of different requests have different names, even if their receipts have one stamp")
    func namesOfExecutions() throws {
        let names = try (1...2 as ClosedRange<UInt64>).map { number in
            var replica = MemoryReplica(nodeID: NodeID(1))
            let request = KeyedRequest(number: number, increments: KeyedRequest.sale.increments)
            let wall = WallReading(milliseconds: 10_000)
            _ = replica.restart(wall, shareWriter: 100)
            _ = replica.write(request.writes, key: request.key, at: wall)
            let receipt = Receipt(replica.rows[request.key.receipt.text]?.record)
            return try #require(receipt.effects.first).header.execution
        }
        #expect(names[0] != names[1])
    }

    @Test("An order that comes before its receipt is not made again, even if its writer's time was a day slow")
    func slowWriter() throws {
        let sale = KeyedRequest.sale
        let order = try #require(sale.orderKey)
        var (slow, right) = (MemoryReplica(nodeID: NodeID(1)), MemoryReplica(nodeID: NodeID(2)))
        let yesterday = WallReading(milliseconds: 10_000)
        let today = WallReading(milliseconds: 40_000 + 86_400_000)
        _ = slow.restart(yesterday, shareWriter: 101)
        _ = right.restart(today, shareWriter: 102)
        _ = slow.write(sale.writes, key: sale.key, at: yesterday)
        _ = right.merge([try #require(slow.rows[order])], at: today)
        try #require(right.rows[order] != nil)
        _ = right.write(sale.writes, key: sale.key, at: today)
        #expect(Set(right.rows.keys) == Set(slow.rows.keys))
    }

    @Test("The digits of a counter tell how often each amount has counted")
    func digits() {
        let amounts = [0, 1, 2, RepeatLedger.digitCount - 1].map(RepeatLedger.amount(ofDigit:))
        let counts = [-1, 2, 0, 1]
        let sum = zip(amounts, counts).reduce(0) { $0 + $1.0 * Int64($1.1) }
        #expect(amounts.map { RepeatLedger.count(of: $0, in: sum) } == counts)
    }
}
