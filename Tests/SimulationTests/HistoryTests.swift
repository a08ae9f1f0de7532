import ACSCluster
import ACSMembership
import ACSReplicatedData
import ACSReplication
@testable import ACSSimulation
import Testing
import Transport

@Suite("Twelve histories that the collection of tombstones survives")
struct HistoryTests {
    typealias Kind = GCScene.Kind

    @Test(
        "H1: a member is down for a month, and nothing is collected until it is back", arguments: GCScene.kinds)
    func h1DownForAMonth(kind: Kind) throws {
        let scene = try GCScene(kind)
        scene.world.kill(2)
        try scene.write(.delete, "deleted", on: 0)
        scene.run(seconds: 10)
        let holdups = scene.holdups(0)
        #expect(holdups.map(\.replica.name) == ["node-2"] && holdups.first?.cause == .down)
        for index in 0...1 { scene.world.crash(index, .powerCut, downTime: .seconds(1)) }
        scene.skip(days: 30)
        scene.run(seconds: 30)
        #expect(scene.world.stats.rounds == 0 && scene.holdups(0) == holdups)
        scene.world.start(2)
        scene.ends(with: ["kept"])
    }

    @Test(
        "H2: an evicted member comes back with a deleted todo, and with writes of its own",
        arguments: GCScene.kinds)
    func h2EvictedComesBack(kind: Kind) throws {
        let scene = try GCScene(kind)
        for key in ["its deleted", "deleted by it"] { try scene.write(.create(text: "x"), key, on: 2) }
        scene.world.cut([2])
        try scene.write(.create(text: "x"), "its own", on: 2)
        try scene.write(.delete, "deleted by it", on: 2)
        try scene.write(.update(text: "new", completed: nil), "kept", on: 2)
        scene.run(seconds: 10)
        scene.evict(2, on: 0)
        for key in ["deleted", "its deleted"] { try scene.deleteAndCollect(key, on: [0, 1]) }
        #expect(scene.world.nodes[1].process?.core.membership.failedMembers == [])
        scene.world.mend([2])
        try scene.until(every: .microseconds(200)) { !$0.isServing(2) }
        scene.ends(with: ["its own", "kept"], rescued: 2)
        #expect(scene.world.nodes[0].replica.visible("kept")?.text?.value == "new" && scene.roster(0).count == 3)
    }

    @Test("H3: an old file of a member is put back, after all its todos were deleted", arguments: GCScene.kinds)
    func h3OldFile(kind: Kind) throws {
        let scene = try GCScene(kind)
        let backup = scene.backup(2)
        for key in ["deleted", "kept"] { try scene.deleteAndCollect(key, on: [0, 1, 2]) }
        scene.world.discardDatabase(of: 2, for: backup)
        scene.world.start(2)
        try scene.until(every: .microseconds(200)) { $0.isServing(2) }
        #expect(scene.keys(2) == [])
        scene.ends(with: [], rescued: 2)
    }

    @Test("H3 without a link at first: the node serves on while it gives those todos up", arguments: GCScene.kinds)
    func h3OldFileServesOn(kind: Kind) throws {
        let scene = try GCScene(kind)
        let backup = scene.backup(2)
        for key in ["deleted", "kept"] { try scene.deleteAndCollect(key, on: [0, 1, 2]) }
        scene.world.discardDatabase(of: 2, for: backup)
        scene.world.cut([2])
        scene.world.start(2)
        try scene.until { $0.isServing(2) }
        try scene.write(.create(text: "x"), "sale", on: 2)
        scene.world.mend([2])
        try scene.until(every: .microseconds(200)) { !$0.isServing(2) || $0.areEqual && $0.areSynced }
        #expect(scene.world.isServing(2))
        scene.ends(with: ["sale"], rescued: 2)
    }

    @Test("H4: a message with a deleted todo comes a day late", arguments: GCScene.kinds)
    func h4LateMessage(kind: Kind) throws {
        let scene = try GCScene(kind)
        let writer = scene.world.nodes[0]
        let row = try #require(writer.replica.rows["deleted"])
        try scene.deleteAndCollect(on: [0, 1, 2])
        scene.skip(days: 1)
        let header = ReplicationMessage.changesHeader(
            stream: StreamID(origin: writer.nodeID, start: 1), sequence: 1, cluster: writer.replica.cluster.shortHash)
        scene.world.deliver(changes: header + row.bytes, from: writer.address, to: 1)
        try scene.until { $0.nodes[1].process?.core.replication.stats.fencedRows == 1 }
        scene.ends(with: ["kept"])
    }

    @Test("H5: the power fails when only some nodes have collected", arguments: GCScene.kinds, [1, 2])
    func h5CrashHalfWay(kind: Kind, count: Int) throws {
        let scene = try GCScene(kind)
        try scene.write(.delete, "deleted", on: 0)
        try scene.until(every: .microseconds(50)) { _ in (0..<3).count { !scene.floor($0).isEmpty } == count }
        for index in 0..<3 { scene.world.crash(index, .powerCut, downTime: .seconds(1)) }
        scene.ends(with: ["kept"])
    }

    @Test("H6: an update that has not seen the delete arrives after the collection", arguments: GCScene.kinds)
    func h6UpdateInFlight(kind: Kind) throws {
        let scene = try GCScene(kind)
        let writer = scene.world.nodes[2]
        scene.world.cut([2])
        try scene.write(.delete, "deleted", on: 0)
        try scene.write(.update(text: "late", completed: nil), "deleted", on: 2)
        let row = try #require(writer.replica.rows["deleted"])
        scene.run(seconds: 2)
        scene.world.mend([2])
        scene.ends(with: ["kept"])
        let header = ReplicationMessage.changesHeader(
            stream: StreamID(origin: writer.nodeID, start: 1), sequence: 1, cluster: writer.replica.cluster.shortHash)
        scene.world.deliver(changes: header + row.bytes, from: writer.address, to: 1)
        try scene.until { $0.nodes[1].process?.core.replication.stats.fencedRows == 1 }
        scene.ends(with: ["kept"])
    }

    @Test(
        "H7: each clock in turn is a day ahead, a day behind, or in 1970", arguments: GCScene.kinds,
        [World.day, -World.day, -NodeClock.epochMilliseconds])
    func h7WrongClock(kind: Kind, offset: Int64) throws {
        let scene = try GCScene(kind)
        for index in 0..<3 {
            scene.world.nodes[index].clock.offsetMilliseconds = offset
            scene.run(seconds: 5)
            try scene.deleteAndCollect(on: [index, (index + 1) % 3, (index + 2) % 3])
            #expect(abs(scene.floor(0).time.milliseconds - NodeClock().milliseconds(at: scene.world.now)) < 20_000)
            try scene.write(.create(text: "again"), "deleted", on: index)
            scene.world.nodes[index].clock.offsetMilliseconds = 0
            scene.run(seconds: 5)
        }
        scene.ends(with: ["deleted", "kept"])
    }

    @Test("H8: a node joins while the floor moves, and its donor dies and is evicted", arguments: GCScene.kinds)
    func h8JoinerAndDonor(kind: Kind) throws {
        let scene = try GCScene(kind, nodeCount: 4)
        // Only the donor ever hears of the joiner.
        scene.world.cut([3])
        for (from, to) in [(3, 2), (2, 3)] { scene.world.network.mend(from, to, at: scene.world.now) }
        try scene.write(.delete, "kept", on: 0)
        scene.world.start(3)
        try scene.write(.create(text: "x"), "first", on: 3)
        scene.world.kill(2)
        try scene.write(.create(text: "x"), "second", on: 3)
        scene.evict(2, on: 0)
        try scene.write(.delete, "deleted", on: 0)
        scene.run(seconds: 10)
        let wasAwaited = scene.roster(0).contains("node-3")
        #expect(scene.keys(0).contains("deleted") == wasAwaited)
        scene.world.nodes[2].isGone = true
        scene.world.mend([3])
        if !wasAwaited {
            // The joiner was synced and never out, so it waits for the operator.
            scene.run(seconds: 20)
            #expect(scene.keys(3).contains("deleted"))
            scene.evict(3, on: 0)
        }
        scene.ends(with: ["first", "second"], rescued: wasAwaited ? 0 : 1)
    }

    @Test("H9: a power cut takes the last commits, and with them the floor", arguments: GCScene.kinds, 0..<3)
    func h9LostFloor(kind: Kind, index: Int) throws {
        let scene = try GCScene(kind)
        try scene.write(.delete, "deleted", on: 0)
        let synced = scene.backup(index)
        scene.ends(with: ["kept"])
        scene.world.discardDatabase(of: index, for: synced)
        scene.world.start(index)
        scene.ends(with: ["kept"])
        #expect(scene.world.stats.entries == 1 && scene.world.stats.rounds == 1)
    }

    @Test("H10: two parts meet, of which only the one with the seeds has collected", arguments: GCScene.kinds)
    func h10TwoClusters(kind: Kind) throws {
        let scene = try GCScene(kind, nodeCount: 5)
        // The other two nodes find each other by a member list, since all their seeds are silent.
        scene.world.cut([3, 4])
        scene.world.start(3)
        scene.world.commit(.save([KnownMember(name: "node-4", address: scene.world.nodes[4].address)]), on: 3)
        scene.run(seconds: 0.1)
        scene.world.crash(3, downTime: .zero)
        scene.world.start(4)
        for key in ["deleted", "theirs", "their deleted"] { try scene.write(.create(text: "x"), key, on: 3) }
        try scene.write(.delete, "their deleted", on: 3)
        scene.run(seconds: 20)
        try scene.deleteAndCollect(on: [0, 1, 2])
        #expect(scene.floor(3).isEmpty && scene.keys(4).contains("their deleted"))
        scene.world.mend([3, 4])
        scene.ends(with: ["deleted", "kept", "theirs"])
    }

    @Test("H11: a store fails, so its walks prove nothing", arguments: GCScene.kinds)
    func h11FailingStore(kind: Kind) throws {
        let scene = try GCScene(kind)
        scene.world.nodes[2].fillDisk(true)
        scene.world.nodes[2].setFaults { $0.failedWrites = 1 }
        try scene.write(.delete, "deleted", on: 0)
        scene.run(seconds: 40)
        let holdups = scene.holdups(0) + scene.holdups(1)
        #expect(scene.world.stats.rounds == 0 && !holdups.isEmpty)
        #expect(holdups.allSatisfy { $0.replica.name == "node-2" && $0.cause == .behind })
        scene.world.mend()
        scene.ends(with: ["kept"])
    }

    @Test(
        "H12: a copy of a database opens alone, is not waited for, and stops serving", arguments: GCScene.kinds)
    func h12Copy(kind: Kind) throws {
        let scene = try GCScene(kind, nodeCount: 4)
        scene.world.discardDatabase(of: 3, for: scene.backup(2))
        scene.world.nodes[3].isCopy = true
        scene.world.cut([3])
        scene.world.start(3)
        try scene.write(.update(text: "of the copy", completed: nil), "deleted", on: 3)
        try scene.deleteAndCollect(on: [0, 1, 2])
        scene.world.mend([3])
        try scene.until { $0.nodes[3].process?.core.replication.suspension == .copy }
        scene.run(seconds: 20)
        #expect(!scene.world.isServing(3) && scene.world.isServing(2))
        scene.world.replaceCopy(3)
        scene.ends(with: ["kept"], rescued: 1)
    }
}
