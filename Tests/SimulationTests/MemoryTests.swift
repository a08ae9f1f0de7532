import ACSCluster
import ACSMembership
import ACSReplicatedData
import ACSReplication
@testable import ACSSimulation
import Testing
import Transport

/// A node still looks for members that it has not heard of for a long time.
@Suite("Members that are remembered", .timeLimit(.minutes(5)))
struct MemoryTests {
    /// Two nodes that have only each other: the three seeds of their cluster are gone for good.
    private func withoutSeeds() -> World {
        var membership = MembershipConfiguration()
        // The default is a day. It applies only to members without data.
        membership.failedRetention = .seconds(20)
        let world = started(5, .udp, membership: membership)
        for index in 0..<3 { world.kill(index) }
        world.run(until: world.now + .seconds(10))
        return world
    }

    private func meet(_ world: World) -> Bool {
        world.write(.create(text: "x"), key: "over there", on: 3)
        return world.reach(within: .seconds(60)) { $0.nodes[4].replica.visible("over there") != nil }
    }

    @Test("Two nodes find each other after a cut longer than all retention times, without any seed")
    func longCut() {
        let world = withoutSeeds()
        world.cut([3])
        world.run(until: world.now + .seconds(120))
        #expect(world.nodes[4].process?.core.membership.member(named: "node-3")?.status == .failed)
        world.mend([3])
        #expect(meet(world))
    }

    @Test("Nodes that were stopped together know each other at the next start", arguments: [0, 20, 300])
    func stoppedTogether(milliseconds: Int) {
        let world = withoutSeeds()
        world.leave(3)
        world.run(until: world.now + .milliseconds(milliseconds))
        world.leave(4)
        world.run(until: world.now + .seconds(5))
        #expect(world.nodes[3].process == nil && world.nodes[4].process == nil)
        for index in 3...4 { world.start(index) }
        #expect(world.reach(within: .seconds(30)) { $0.nodes[3].process?.core.replication.isReady == true })
        #expect(meet(world))
    }

    @Test("A start that meets no other node keeps the known members, so that the next start finds them")
    func lonelyStarts() {
        let world = withoutSeeds()
        world.kill(4)
        for _ in 0..<2 {
            world.kill(3)
            world.run(until: world.now + .seconds(1))
            world.start(3)
            world.run(until: world.now + .seconds(30))
            #expect(world.nodes[3].replica.knownMembers().contains { $0.name == "node-4" })
        }
        // Node 4 itself remembers no member.
        _ = world.nodes[4].replica.submit(.save([]))
        world.start(4)
        #expect(
            world.reach(within: .seconds(60)) { world in
                world.nodes[3].process?.core.membership.member(named: "node-4")?.status == .alive
            })
        #expect(meet(world))
    }
}
