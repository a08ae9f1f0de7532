@testable import ACSSimulation
import Testing
import Transport

/// What membership promises about failure detection. Engines, gossip and codecs are those of the service.
@Suite("Failure detection in virtual time")
struct DetectionTests {
    @Test(
        "In clusters of 2 to 5 a crashed node, and no other, is suspected within 2 s and failed within 5 s",
        arguments: 2...5, TransportKind.allCases)
    func smallClusterCrash(count: Int, transport: TransportKind) {
        for seed: UInt64 in 1...30 {
            let world = observed(count, transport, seed)
            let crash = world.now
            world.kill(0)
            world.run(until: crash + .seconds(20))
            let suspected = world.suspicions
            #expect(Set(suspected.map(\.observer)) == Set(1..<count), "seed \(seed)")
            #expect(suspected.allSatisfy { $0.member == 0 && $0.at - crash <= .milliseconds(2_000) }, "seed \(seed)")
            let failed = world.failures
            #expect(failed.count == count - 1, "seed \(seed)")
            #expect(failed.allSatisfy { $0.member == 0 && $0.at - crash <= .milliseconds(5_000) }, "seed \(seed)")
        }
    }

    @Test(
        "In clusters of 3 to 5 all survivors declare any number of crashed nodes failed within 5 s",
        arguments: [(3, 2), (4, 2), (4, 3), (5, 2), (5, 3), (5, 4)])
    func crashesAtOnce(count: Int, crashes: Int) {
        for seed: UInt64 in 1...60 {
            let world = observed(count, seed % 2 == 0 ? .udp : .zmq, seed)
            let crash = world.now
            for index in 0..<crashes { world.kill(index) }
            world.run(until: crash + .seconds(20))
            let failed = world.failures
            for observer in crashes..<count {
                #expect(
                    Set(failed.filter { $0.observer == observer }.map(\.member)) == Set(0..<crashes), "seed \(seed)")
            }
            #expect(failed.count == crashes * (count - crashes), "seed \(seed)")
            #expect(failed.allSatisfy { $0.at - crash <= .milliseconds(5_000) }, "seed \(seed)")
        }
    }

    @Test(
        "All survivors declare a crashed node failed within 5 s, even if another node starts at that moment",
        arguments: [3, 4, 5], TransportKind.allCases)
    func crashAndArrival(count: Int, transport: TransportKind) {
        for seed: UInt64 in 1...20 {
            let world = started(count, transport, seed: seed)
            let last = count - 1
            // Away long enough to be known as failed, or only for a moment.
            world.kill(last)
            if seed % 2 == 0 { world.run(until: world.now + .seconds(15)) }
            world.run(until: world.now + .milliseconds(seed * 37))
            world.verdicts = []
            let crash = world.now
            world.perform(in: .milliseconds(seed * 70)) { $0.start(last) }
            world.kill(0)
            world.run(until: crash + .seconds(20))
            let failed = world.failures.filter { $0.member == 0 && $0.observer != last }
            #expect(failed.count == count - 2, "seed \(seed)")
            let latest = failed.map { $0.at - crash }.max() ?? .zero
            #expect(latest <= .milliseconds(5_000), "seed \(seed): \(latest)")
        }
    }

    @Test(
        "A member that is paused for 3 s is never declared failed and accuses no other, even with 2 % loss",
        arguments: 2...5)
    func pausedMember(count: Int) {
        for seed: UInt64 in 1...60 {
            let world = observed(count, seed % 2 == 0 ? .udp : .zmq, seed, loss: 0.02)
            world.pause(0, for: .seconds(3))
            world.run(until: world.now + .seconds(25))
            #expect(world.failures.isEmpty, "seed \(seed)")
            #expect(world.suspicions.allSatisfy { $0.member == 0 || $0.observer != 0 }, "seed \(seed)")
            #expect(world.isWhole, "seed \(seed)")
        }
    }

    @Test("In a cluster of five with 2 % loss no member is declared failed in an hour")
    func lossyHour() {
        let world = observed(5, .udp, 7, loss: 0.02)
        world.run(until: world.now + .seconds(3_600))
        #expect(world.failures.isEmpty)
    }

    /// The bound of 8.1 s is a sum. The other members probe the dead one twice a second in total, and the probability
    /// that none does so in 3 s is e^-6. The probe takes 0.5 s. The suspicion takes 4 x log10(64) x 0.5 s = 3.6 s, and
    /// its two confirmations arrive within that time. The news takes 1 s.
    @Test("In a cluster of 64 with 1 % loss a crashed member, and no other, is failed for all within 8.1 s")
    func largeCluster() {
        let world = observed(64, .udp, 10, loss: 0.01)
        let crash = world.now
        world.kill(0)
        #expect(world.reach(within: .milliseconds(8_100), every: .milliseconds(50)) { $0.failures.count >= 63 })
        #expect(world.failures.count == 63)
        #expect(world.failures.allSatisfy { $0.member == 0 && $0.at - crash <= .milliseconds(8_100) })
        #expect(world.suspicions.allSatisfy { $0.member == 0 })
    }

    /// A cluster that has run for some time, which differs with the seed. Its verdicts are recorded from here on.
    private func observed(_ count: Int, _ transport: TransportKind, _ seed: UInt64, loss: Double = 0) -> World {
        let world = started(count, transport, seed: seed, rate: ["loss": loss])
        world.run(until: world.now + .milliseconds(seed * 37))
        world.verdicts = []
        return world
    }
}

extension World {
    fileprivate var suspicions: [Verdict] { (verdicts ?? []).filter { !$0.hasFailed } }
    fileprivate var failures: [Verdict] { (verdicts ?? []).filter(\.hasFailed) }
}
