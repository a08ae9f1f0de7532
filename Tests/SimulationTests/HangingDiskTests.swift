import ACSCluster
import ACSReplicatedData
import ACSReplication
@testable import ACSSimulation
import Testing
import Transport

@Suite("A hanging disk in virtual time")
struct HangingDiskTests {
    private func cluster(_ store: StoreKind = .memory, without: Set<Mechanism> = []) -> World {
        var options = WorldOptions()
        (options.store, options.without) = (store, without)
        let world = World(options, seed: 1)
        for node in world.nodes { node.files?.declaration.next = .whole }
        for index in world.nodes.indices { world.start(index) }
        #expect(world.reach(within: .seconds(40)) { $0.isWhole && $0.areSynced })
        world.run(until: world.now + .seconds(6))
        return world
    }

    /// A client gives up two writes on the first node after 0.2 s, and writes on at the second. One of them is in the
    /// hanging commit, the other waits behind it.
    private func giveUp(in world: World, hang: Duration) {
        world.write(.create(text: "first"), key: "edited", on: 0)
        world.run(until: world.now + .seconds(1))
        world.hangDisk(of: 0, for: hang)
        world.write(.create(text: "draft"), key: "created", on: 0)
        world.run(until: world.now + .milliseconds(10))
        world.write(.update(text: "second", completed: nil), key: "edited", on: 0)
        world.run(until: world.now + .milliseconds(200))
        world.write(.create(text: "final"), key: "created", on: 1)
        world.write(.update(text: "final", completed: nil), key: "edited", on: 1)
        world.run(until: world.now + hang)
        #expect(world.reach(within: .seconds(20)) { $0.areEqual && $0.isQuiet })
        world.checkData()
    }

    @Test(
        "A write that was given up loses against newer ones", arguments: StoreKind.allCases,
        [Duration.milliseconds(500), .seconds(15)])
    func givenUp(store: StoreKind, hang: Duration) {
        let world = cluster(store)
        giveUp(in: world, hang: hang)
        #expect(world.violations == [])
        for key in ["created", "edited"] {
            #expect(world.nodes[0].replica.visible(ByteString(key))?.text?.value == ByteString("final"))
        }
    }

    @Test("A conflict that a hanging merge finds does not advance the clock", arguments: StoreKind.allCases)
    func behindConflict(store: StoreKind) {
        let world = cluster(store)
        world.write(.create(text: "first"), key: "edited", on: 0)
        world.write(.create(text: "first"), key: "things/one", on: 0)
        world.run(until: world.now + .milliseconds(300))
        world.cut([1])
        for index in 0...1 { world.write(.update(text: "by \(index)", completed: nil), key: "things/one", on: index) }
        world.run(until: world.now + .milliseconds(20))
        world.hangDisk(of: 0, for: .milliseconds(800))
        world.mend([1])
        world.run(until: world.now + .milliseconds(350))
        world.write(.update(text: "second", completed: nil), key: "edited", on: 0)
        world.run(until: world.now + .milliseconds(200))
        world.write(.update(text: "final", completed: nil), key: "edited", on: 1)
        world.run(until: world.now + .seconds(1))
        #expect(world.reach(within: .seconds(20)) { $0.areEqual && $0.isQuiet })
        #expect(world.nodes[0].replica.rows.values.contains { Conflict.isKey($0.key) })
        #expect(world.nodes[0].replica.visible("edited")?.text?.value == ByteString("final"))
    }

    @Test("The checker sees a write that was stamped at its commit and has won", arguments: StoreKind.allCases)
    func checker(store: StoreKind) {
        let world = cluster(store, without: [.arrivalStamps])
        giveUp(in: world, hang: .milliseconds(500))
        #expect(world.violations.map(\.checker) == [.hangingDisk, .hangingDisk])
    }

    @Test(
        "The node blames its store and not its peers, also if its merges wait without failing",
        arguments: [Set<Mechanism>(), [.diskWatch]])
    func blame(without: Set<Mechanism>) {
        let world = cluster(without: without)
        world.hangDisk(of: 0, for: .seconds(31))
        for step in 0..<60 {
            world.write(.create(text: "x"), key: "key \(step)", on: 1 + step % 2)
            world.run(until: world.now + .milliseconds(500))
            #expect(world.nodes[0].process?.core.replication.obstacles[.noAnswer] == nil)
            guard without.isEmpty else { continue }
            for index in 1...2 { #expect(world.nodes[index].process?.core.replication.obstacles == [:]) }
        }
        #expect(world.nodes[0].process?.core.replication.obstacles == [.store: 2])
        #expect(world.reach(within: .seconds(20)) { $0.areEqual && $0.areSynced })
    }
}
