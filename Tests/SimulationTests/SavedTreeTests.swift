import ACSCluster
import ACSReplicatedData
import Testing
import Transport

@testable import ACSSimulation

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
        world.end(1, .closed, lastCommit: .whole)
        #expect(world.nodes[1].files?.flipBit(ofText: "key 7") == true)
        (world.nodes[1].disk.isDamaged, world.ledger.allowsDamage) = (true, true)
        world.start(1)
        // The scrub begins after the proof.
        #expect(world.reach(within: .seconds(1), every: .milliseconds(1)) { $0.nodes[1].process?.isProving == false })
        #expect((world.nodes[1].replica.damageCount > 0) == isProved)
        let isMended = world.reach(within: .seconds(15), every: .milliseconds(100)) { world in
            world.nodes[1].replica.read("key 7")?.row?.row.text?.value == "text of 7."
        }
        #expect(isMended == isProved)
    }

    @Test("A node that has found damage is not synced until it has the row back", arguments: [[1], [0, 1, 2]])
    func unsynced(damaged: [Int]) {
        let world = filled(seed: 1)
        world.ledger.allowsDamage = true
        for index in damaged {
            // A clean end moves all rows from the log into the file.
            world.end(index, .closed, lastCommit: .whole)
            world.start(index)
            #expect(world.reach(within: .seconds(15)) { $0.isWhole && $0.areSynced })
        }
        for index in damaged {
            #expect(world.nodes[index].files?.flipBit(ofText: ByteString("key \(index + 7)")) == true)
            world.nodes[index].disk.isDamaged = true
            world.scrub(world.nodes[index])
        }
        func isSynced(_ index: Int) -> Bool {
            world.nodes[index].process?.core.isSynced(at: world.moment(world.nodes[index])) == true
        }
        func hasRow(_ index: Int) -> Bool {
            world.nodes[index].replica.read(ByteString("key \(index + 7)"))?.row?.row.text?.value
                == "text of \(index + 7)."
        }
        #expect(!damaged.contains(where: hasRow))
        let isMended = world.reach(within: .seconds(15), every: .milliseconds(5)) { _ in
            #expect(damaged.allSatisfy { hasRow($0) || !isSynced($0) })
            return damaged.allSatisfy(isSynced)
        }
        #expect(isMended)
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
            // Only a start from a saved tree has anything to prove.
            #expect(world.nodes[1].process?.isProving == true)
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
