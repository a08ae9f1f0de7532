import ACSCluster
import ACSReplicatedData
import ACSReplication
@testable import ACSSimulation
import Testing
import Transport

/// An undo trusts `ageOfCompleteData`. If that is too small, the undo takes back a write that arrived late.
@Suite("The age of complete data")
struct CompleteDataTests {
    @Test(
        "A node has each write that is older than it says, across a cut and a restart",
        arguments: TransportKind.allCases, [1, 4, 20])
    func coversNoMissingWrite(transport: TransportKind, secondsAway: Int) {
        var options = WorldOptions()
        (options.nodeCount, options.transport) = (3, transport)
        options.faults.loss = 0.05
        let world = World(options, seed: UInt64(secondsAway))
        world.found(0..<3)
        var writes: [(key: ByteString, at: EngineInstant)] = []
        func age() -> Duration? {
            world.nodes[2].process?.core.replication.ageOfCompleteData(at: world.moment(world.nodes[2]).time)
        }
        func writeAndCheck(seconds: Int) {
            for _ in 0..<seconds * 5 {
                let key = "todo-\(writes.count)"
                #expect(world.write(.create(text: "x"), key: key, on: writes.count % 2))
                writes.append((ByteString(key), world.now))
                world.run(seconds: 0.2)
                guard let age = age() else { continue }
                let rows = world.nodes[2].replica.rows
                #expect(writes.filter { world.now - $0.at >= age && rows[$0.key] == nil }.map(\.key) == [])
            }
        }
        for isCut in [true, false] {
            if isCut { world.cut([2]) } else { world.kill(2) }
            writeAndCheck(seconds: secondsAway)
            if isCut { world.mend([2]) } else { world.start(2) }
            writeAndCheck(seconds: 15)
            #expect(world.reach(within: .seconds(30)) { _ in age().map { $0 <= .seconds(5) } == true })
        }
    }
}
