import ACSCluster
import ACSMembership
import ACSReplicatedData
import ACSReplication
@testable import ACSSimulation
import Testing
import Transport

/// Nodes with `cluster.profile: wan`, alone and beside others.
@Suite("The profile wan in virtual time")
struct ProfileTests {
    private func world(
        _ profiles: [NetworkProfile], _ transport: TransportKind, seed: UInt64 = 1, roundTrip: Int = 300,
        watch: ((String) -> Void)? = nil
    ) -> World {
        var options = WorldOptions()
        (options.nodeCount, options.transport) = (profiles.count, transport)
        options.faults.delay = .milliseconds(roundTrip / 2)...(.milliseconds(roundTrip / 2 + 5))
        let world = World(options, seed: seed, watch: watch)
        for (node, profile) in zip(world.nodes, profiles) { node.profile = profile }
        for index in profiles.indices { world.start(index) }
        world.run(seconds: 45)
        #expect(world.write(.create(text: "x"), key: "todo", on: 0))
        world.run(seconds: 15)
        #expect(world.areSynced && world.areFounded && world.haveAll("todo"))
        return world
    }

    private func replication(_ world: World, _ index: Int) throws -> ReplicationEngine {
        try #require(world.nodes[index].process).core.replication
    }

    /// Whether all running nodes stay synced, and start no walk.
    private func rests(_ world: World, seconds: Int) -> Bool {
        let walks = world.stats.walks
        return !world.reach(within: .seconds(seconds), every: .milliseconds(250)) { !$0.areSynced }
            && world.stats.walks == walks
    }

    @Test("An idle cluster stays synced with under a tenth of the bytes", arguments: TransportKind.allCases)
    func idle(transport: TransportKind) {
        let bytes = [NetworkProfile.lan, .wan].map { profile in
            let world = world([profile, profile, profile], transport, roundTrip: profile == .lan ? 2 : 600)
            world.run(seconds: profile == .lan ? 30 : 300)
            let before = world.stats.packetBytes + world.stats.exchangeBytes
            let seconds = profile == .lan ? 60 : 600
            #expect(rests(world, seconds: seconds) && world.stats.suspicions == 0)
            return (world.stats.packetBytes + world.stats.exchangeBytes - before) / seconds
        }
        #expect(bytes[1] * 10 < bytes[0], "bytes a second: \(bytes)")
    }

    @Test("Tombstones are collected, and expired records are swept", arguments: TransportKind.allCases)
    func upkeep(transport: TransportKind) {
        let world = world([.wan, .wan, .wan], transport)
        #expect(world.write(.delete, key: "todo", on: 1))
        #expect(world.write(.create(text: "x"), keys: ["things/brief"], on: 2, timeToLive: .milliseconds(20_000)))
        world.run(seconds: 35)
        #expect(world.nodes.allSatisfy { $0.replica.rows["things/brief"]?.header.isDeleted == true })
        #expect(world.reach(within: .seconds(200), every: .seconds(1)) { $0.nodes.allSatisfy(\.replica.rows.isEmpty) })
        #expect(world.areSynced)
    }

    @Test("A write that is lost together with its heartbeats arrives within seconds", arguments: 1...5)
    func lostWrite(seed: UInt64) {
        let world = world([.wan, .wan], .udp, seed: seed)
        world.run(seconds: Double(seed) * 2)
        world.cut([0])
        #expect(world.write(.create(text: "x"), key: "lost", on: 0))
        world.run(seconds: 2)
        world.mend([0])
        #expect(world.reach(within: .seconds(2)) { $0.haveAll("lost") })
    }

    @Test("A sale costs each other shop one change and one heartbeat", arguments: TransportKind.allCases)
    func sales(transport: TransportKind) {
        let world = world(Array(repeating: .wan, count: 8), transport, roundTrip: 40)
        world.run(seconds: 120)
        var counts: [Int] = []
        for isSelling in [false, true] {
            let before = world.stats.packets
            for sale in 0..<96 {
                if isSelling { #expect(world.write(.create(text: "x"), key: "sale \(sale)", on: sale % 8)) }
                world.run(seconds: 0.1)
                #expect(!isSelling || world.haveAll("sale \(sale)"))
                #expect(rests(world, seconds: 1))
                world.run(seconds: 0.15)
            }
            counts.append(world.stats.packets - before)
        }
        // The heartbeat after a sale takes the place of an idle one.
        #expect(counts[1] - counts[0] < 96 * 7 * 3 / 2, "packets: \(counts)")
    }

    @Test(
        "Writes cross a new bridge within the idle time, and a known one in seconds", arguments: TransportKind.allCases)
    func bridgedWrites(transport: TransportKind) {
        let world = world([.wan, .wan, .wan], transport, roundTrip: 40)
        world.run(seconds: 30)
        world.network.cut(0, 1)
        world.network.cut(1, 0)
        #expect(world.write(.create(text: "x"), key: "first", on: 0))
        #expect(world.reach(within: .seconds(15)) { $0.haveAll("first") })
        world.run(seconds: 30)
        for sale in 0..<5 {
            #expect(world.write(.create(text: "x"), key: "sale \(sale)", on: 0))
            #expect(world.reach(within: .seconds(6)) { $0.haveAll("sale \(sale)") })
            world.run(seconds: 7)
        }
    }

    @Test("Peers push no rows to a node that opens while it is far behind", arguments: TransportKind.allCases)
    func farBehind(transport: TransportKind) {
        var pushedCount = 0
        let world = world(Array(repeating: .wan, count: 5), transport, roundTrip: 600) { line in
            let words = line.split(separator: " ")
            guard line.contains("walk with"), !line.contains("node-0:"), let place = words.firstIndex(of: "sent,")
            else { return }
            pushedCount += Int(words[place - 1]) ?? 0
        }
        world.kill(0)
        world.run(seconds: 70)
        for number in 0..<5_000 {
            world.write(.create(text: "x"), key: "missed \(number)", on: 1)
            world.run(seconds: 0.002)
        }
        world.run(seconds: 30)
        pushedCount = 0
        world.start(0)
        #expect(world.reach(within: .seconds(5)) { $0.isServing(0) } && !world.areEqual)
        #expect(world.reach(within: .seconds(120)) { $0.areEqual && $0.areSynced })
        world.run(seconds: 30)
        #expect(pushedCount < 1_024)
    }

    @Test("A stop soon after a sale finds the peer that has it, also on a long link", arguments: 1...3)
    func quickStop(seed: UInt64) throws {
        let world = world([.wan, .wan], .udp, seed: seed, roundTrip: 800)
        world.run(seconds: Double(seed) * 3)
        #expect(world.write(.create(text: "x"), key: "sale", on: 0))
        world.run(seconds: 1.5)
        world.order(.leave, on: 0)
        #expect(world.reach(within: .milliseconds(1_200)) { $0.nodes[0].process?.core.replication.unshared.count == 0 })
    }

    @Test("With lan, a long link shows its round trip, and no node that only dials out")
    func longLink() throws {
        let world = world([.lan, .lan, .lan], .udp, roundTrip: 600)
        var shown = 0
        for _ in 0..<60 {
            world.run(seconds: 1)
            let membership = try #require(world.nodes[0].process).core.membership
            #expect(membership.dialOutOnly == [])
            if membership.longLinks.values.contains(where: { $0 >= .milliseconds(600) }) { shown += 1 }
        }
        #expect(shown == 60)
    }

    @Test("A rolling change of the profile, there and back, costs no node its peace", arguments: TransportKind.allCases)
    func rolling(transport: TransportKind) {
        let world = world([.lan, .lan, .lan], transport, roundTrip: 80)
        for profile in [NetworkProfile.wan, .lan] {
            for index in 0..<3 {
                world.kill(index)
                world.nodes[index].profile = profile
                world.start(index)
                let others = world.nodes.filter { $0.index != index }
                #expect(
                    world.holds(seconds: 5) { _ in others.allSatisfy { $0.process?.core.replication.isSynced == true } }
                )
                #expect(rests(world, seconds: 30), "after node \(index) became \(profile)")
            }
        }
        #expect(world.stats.failures == 0)
    }

    @Test("The others stay synced when a node crashes, and fail it within a minute", arguments: TransportKind.allCases)
    func crash(transport: TransportKind) throws {
        let world = world([.wan, .wan, .wan], transport)
        world.kill(2)
        #expect(world.holds(seconds: 60) { $0.nodes[0].process?.core.replication.isSynced == true })
        #expect(try replication(world, 0).peers.count == 1)
    }

    @Test(
        "A node that is cut off counts its writes, and serves soon after a restart", arguments: TransportKind.allCases)
    func cutOff(transport: TransportKind) throws {
        let world = world([.wan, .wan, .wan], transport)
        #expect(try replication(world, 0).unshared.count == 0)
        world.cut([0])
        for key in ["a", "b", "c"] { #expect(world.write(.create(text: "x"), key: key, on: 0)) }
        world.run(seconds: 60)
        #expect(try replication(world, 0).isCutOff && replication(world, 0).unshared.count == 3)
        #expect(try !replication(world, 1).isCutOff && replication(world, 1).absence(of: "node-0") == .down)
        world.kill(0)
        world.start(0)
        #expect(world.reach(within: .milliseconds(2_200)) { $0.isServing(0) })
        #expect(world.holds(seconds: 20) { $0.nodes[0].process?.core.replication.isSynced == false })
        #expect(try replication(world, 0).isCutOff && !replication(world, 0).unshared.hasCompared)
        world.mend([0])
        #expect(world.reach(within: .seconds(20)) { $0.isWhole && $0.areSynced && $0.haveAll("c") })
        world.run(seconds: 2)
        #expect(try !replication(world, 0).isCutOff && replication(world, 0).unshared.hasCompared)
        #expect(world.nodes.allSatisfy { $0.process?.core.membership.dialOutOnly == [] })
    }

    @Test("A restarted node gets the missed writes before it serves, if they come within its start limit")
    func slowRestart() {
        let world = world([.wan, .wan, .wan], .udp, roundTrip: 150)
        world.kill(0)
        #expect(world.write(.create(text: "x"), key: "missed", on: 1))
        world.run(seconds: 5)
        world.start(0)
        #expect(world.reach(within: .seconds(20), every: .milliseconds(10)) { $0.isServing(0) })
        #expect(world.haveAll("missed"))
    }

    @Test(
        "A member with data serves within 5 s, however long its packets take", arguments: TransportKind.allCases,
        [600, 1_200])
    func longLink(transport: TransportKind, roundTrip: Int) {
        let world = world([.wan, .wan, .wan], transport, roundTrip: roundTrip)
        world.kill(0)
        #expect(world.write(.create(text: "x"), key: "missed", on: 1))
        world.run(seconds: 5)
        world.start(0)
        #expect(world.reach(within: .seconds(5)) { $0.isServing(0) })
        #expect(world.write(.create(text: "x"), key: "sale", on: 0))
        #expect(world.reach(within: .seconds(60)) { $0.areSynced && $0.haveAll("missed") && $0.haveAll("sale") })
    }

    @Test("Under steady writes on all nodes, only those of the last seconds count as unshared")
    func steady() throws {
        let world = world([.wan, .wan, .wan], .udp)
        for step in 0..<300 {
            world.write(.create(text: "x"), key: "\(step)", on: step % 3)
            world.run(seconds: 0.05)
        }
        #expect(try (1...15).contains(replication(world, 0).unshared.count))
    }

    @Test("No fault costs data", arguments: TransportKind.allCases, 1...2)
    func chaos(transport: TransportKind, seed: UInt64) throws {
        var plan = Run.Plan()
        plan.useWideAreaProfile()
        (plan.options.transport, plan.options.nodeCount) = (transport, 4)
        plan.options.faults.delay = .milliseconds(80)...(.milliseconds(120))
        (plan.options.faults.loss, plan.options.faults.crashes, plan.options.faults.splits) = (0.02, 2, 1)
        (plan.chaosTime, plan.healTime, plan.writesPerSecond) = (.seconds(120), .seconds(180), 1)
        let result = Run.result(of: plan, seed: seed)
        #expect(result.violations == [] && result.stats.faults > 0 && result.healedAfter != nil)
    }
}
