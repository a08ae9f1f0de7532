import ACSCluster
import ACSMembership
import ACSReplicatedData
import ACSReplication
@testable import ACSSimulation
import Testing
import Transport

/// Machines whose addresses change while their nodes run.
@Suite("Addresses that change", .timeLimit(.minutes(5)))
struct AddressTests {
    @Test(
        "A node whose address changes is a member again at the new one within 10 s, and no write is lost",
        arguments: TransportKind.allCases, 1...5)
    func change(transport: TransportKind, seed: UInt64) {
        let world = started(4, transport, seed: seed)
        let old = world.nodes[3].address
        world.changeAddress(of: 3)
        for index in 0..<4 { world.write(.create(text: "x"), key: "meanwhile \(index)", on: index) }
        #expect(world.nodes[3].address != old)
        let isThere = world.reach(within: .seconds(10)) { world in
            let views = (0..<3).map { world.nodes[$0].process?.core.membership.member(named: "node-3") }
            return views.allSatisfy { $0?.address == world.nodes[3].address && $0?.status == .alive }
                && world.areEqual && world.nodes[0].replica.rows.count == 4
        }
        #expect(isThere)
        world.run(until: world.now + .seconds(5))
        #expect(world.nodes.allSatisfy { $0.process?.core.replication.isSynced == true })
        #expect(world.nodes.allSatisfy { $0.process?.core.membership.isUnreachable == false })
    }

    @Test(
        "A cluster stays whole while the addresses of all its nodes change, one after the other",
        arguments: TransportKind.allCases)
    func all(transport: TransportKind) {
        let world = started(4, transport)
        for index in 0..<4 {
            world.changeAddress(of: index)
            world.run(until: world.now + .seconds(4))
        }
        world.write(.create(text: "x"), key: "after", on: 0)
        #expect(world.reach(within: .seconds(5)) { $0.isWhole && $0.areEqual })
        #expect(world.stats.failures == 0)
    }

    @Test(
        "A node notices that others cannot reach it at its address, and does not fail and return for ever",
        arguments: TransportKind.allCases)
    func wrong(transport: TransportKind) throws {
        let world = started(3, transport)
        // The machine gets a new address, but the node goes on telling the old one.
        world.nodes[2].changeAddress()
        #expect(
            world.reach(within: .seconds(20)) { world in
                world.nodes[2].process?.core.membership.isUnreachable == true
            })
        // The others do not see it fail and return for ever.
        let failures = world.stats.failures
        world.run(until: world.now + .seconds(60))
        #expect(world.stats.failures - failures <= 4)
        #expect(world.nodes[2].process?.core.membership.isUnreachable == true)
    }
}
