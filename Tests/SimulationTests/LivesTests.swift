import ACSReplicatedData
@testable import ACSSimulation
import Testing
import Transport

@Suite("A field belongs to a life of its record")
struct LivesTests {
    private let world: World = {
        var options = WorldOptions()
        (options.nodeCount, options.faults.duplication) = (2, 0.01)
        return World(options, seed: 1)
    }()

    @Test("an update of a deleted record stays out of the record that follows it")
    func successor() {
        world.found(0..<2)
        world.require("the create") { $0.write(.create(text: "old"), key: "things/one", on: 0) }
        world.run(seconds: 1)
        world.cut([1])
        for kind in [WriteKind.delete, .create(text: "new")] {
            world.write(kind, key: "things/one", on: 0)
            world.run(seconds: 1)
        }
        world.write(.update(text: nil, completed: true), key: "things/one", on: 1)
        world.run(seconds: 1)
        world.require("the update") { $0.nodes[1].replica.visible("things/one")?.completed?.value == true }
        world.mend([1])
        world.require("equal replicas") { $0.isWhole && $0.areEqual }
        #expect(world.nodes[1].replica.visible("things/one")?.completed?.value == false)
        #expect(world.violations == [])
    }

    @Test("two creates behind a cut merge by field")
    func creates() {
        world.found(0..<2)
        world.require("a first record") { $0.write(.create(text: "x"), key: "things/first", on: 0) }
        world.run(seconds: 1)
        world.cut([1])
        for kind in [WriteKind.create(text: "earlier"), .update(text: nil, completed: true)] {
            world.write(kind, key: "things/one", on: 0)
            world.run(seconds: 1)
        }
        world.write(.create(text: "later"), key: "things/one", on: 1)
        world.run(seconds: 1)
        world.mend([1])
        world.require("equal replicas") { $0.isWhole && $0.areEqual }
        let merged = world.nodes[1].replica.visible("things/one")
        #expect(merged?.text?.value == ByteString("later") && merged?.completed?.value == true)
        #expect(world.violations == [])
    }
}
