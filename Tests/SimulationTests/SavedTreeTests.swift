import Replication
import Testing
import Transport

@testable import Simulation

@Suite("The saved tree in a cluster")
struct SavedTreeTests {
    /// Three nodes with 200 todos: every database has saved its tree by then.
    private func filled(seed: UInt64, without: Set<Mechanism> = []) -> World {
        var options = WorldOptions()
        (options.store, options.without) = (.sqlite, without)
        let world = World(options, seed: seed)
        for index in 0..<3 { world.start(index) }
        #expect(world.reach(within: .seconds(10)) { $0.isWhole && $0.areReady })
        for number in 0..<200 { world.write(.create(text: "text of \(number)."), key: "key \(number)", on: number % 3) }
        #expect(
            world.reach(within: .seconds(10)) { $0.areEqual && $0.isQuiet && $0.nodes[0].replica.rows.count == 200 })
        return world
    }

    @Test("A bit that flips while the node is down is found by the proof, and only by it", arguments: [true, false])
    func flippedBit(isProved: Bool) {
        let world = filled(seed: 1, without: isProved ? [] : [.scrub])
        world.end(1, .closed)
        #expect(world.nodes[1].replica.flipBit(ofText: "key 7"))
        (world.nodes[1].disk.isDamaged, world.ledger.allowsDamage) = (true, true)
        world.start(1)
        let isMended = world.reach(within: .seconds(15), every: .milliseconds(100)) { world in
            world.nodes[1].replica.read("key 7")?.row?.row.text?.value == "text of 7."
        }
        #expect(isMended == isProved)
    }

    @Test("After power cuts between changes of saved rows, the tree is that of the rows", arguments: 1...5)
    func powerCuts(seed: UInt64) {
        let world = filled(seed: seed)
        for round in 0..<10 {
            for number in round * 20..<round * 20 + 20 {
                world.write(
                    number % 2 == 0 ? .delete : .update(text: "new", completed: nil), key: "key \(number)", on: 1)
                world.run(until: world.now + .microseconds(700))
            }
            world.end(1, .powerCut)
            world.start(1)
            var tree = HashTree()
            for row in world.nodes[1].replica.rows.values {
                tree.insert(world.nodes[1].replica.cluster.hasher.digest(row))
            }
            #expect(world.nodes[1].replica.summary == tree.summary)
            #expect(world.reach(within: .seconds(20)) { $0.areReady && $0.areEqual })
        }
        #expect(world.violations.isEmpty)
    }
}
