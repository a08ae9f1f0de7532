import ACSSimulation
import Testing

/// Whole clusters under faults, judged by checkers that know nothing of the implementation.
@Suite("Simulated clusters")
struct CampaignTests {
    private static func plan(_ faults: String, _ transport: TransportKind) throws -> Run.Plan {
        var plan = Run.Plan()
        plan.options.faults = try #require(Faults.presets[faults])
        plan.options.transport = transport
        plan.chaosTime = .seconds(30)
        return plan
    }

    @Test("Under chaos no acknowledged write is lost, and all replicas end equal", arguments: TransportKind.allCases)
    func chaos(transport: TransportKind) throws {
        for seed: UInt64 in 1...4 {
            var plan = try Self.plan("chaos", transport)
            (plan.options.nodeCount, plan.chaosTime) = (3 + Int(seed % 3), .seconds(60))
            let result = Run.result(of: plan, seed: seed)
            #expect(result.violations.isEmpty, "seed \(seed): \(result.violations)")
            #expect(result.acknowledgedCount > 200 && result.stats.faults > 0)
            #expect(result.healedAfter != nil)
        }
    }

    @Test(
        "One seed always gives the same trace, and another seed gives another trace", arguments: TransportKind.allCases)
    func repeats(transport: TransportKind) throws {
        let plan = try Self.plan("chaos", transport)
        let (first, second) = (Run.result(of: plan, seed: 7), Run.result(of: plan, seed: 7))
        #expect(first.fingerprint == second.fingerprint && first.stats == second.stats)
        #expect(Run.result(of: plan, seed: 8).fingerprint != first.fingerprint)
    }

    @Test("Rival changes of keys cut no member off under loss, cuts and crashes", arguments: TransportKind.allCases)
    func keys(transport: TransportKind) throws {
        var plan = try Self.plan("loss", transport)
        (plan.options.faults.keyRotations, plan.options.faults.splits, plan.options.faults.crashes) = (20, 2, 6)
        plan.writesPerSecond = 1
        let results = (1...3).map { Run.result(of: plan, seed: $0) }
        #expect(results.flatMap(\.violations) == [])
        #expect(results.allSatisfy { $0.stats.keyChanges > 20 })
    }

    @Test("Without walks the checkers notice lost writes and different replicas")
    func withoutWalks() throws {
        var plan = try Self.plan("crashes", .udp)
        plan.options.without = [.walks]
        plan.healTime = .seconds(10)
        let checkers = (1...5).flatMap { seed in
            Run.result(of: plan, seed: UInt64(seed)).violations.map(\.checker)
        }
        #expect(checkers.contains(.lostWrite) && checkers.contains(.notEqual))
    }
}
