import ACSCluster
import ACSReplicatedData
import ACSReplication
@testable import ACSSimulation
import Transport

extension Script {
    static let sessions: [Script] = [
        Script(.tokenWalks, nodes: 3, "a restarted node takes the token of a node that is down") { world in
            world.found(0..<3)
            let token = world.token(afterWriteOn: 0)
            world.run(seconds: 1)
            for index in [0, 2] { world.kill(index) }
            world.run(seconds: 20)
            world.start(2)
            world.require("an open node") { $0.isServing(2) }
            return world.end(of: .token(token), on: 2)?.cause == .met
        },
        Script(.tokenWalks, nodes: 3, "a token of many starts stays small, and holds on every node") { world in
            world.found(0..<3)
            var token = SyncToken()
            for _ in 0...SyncToken.maxHeads {
                world.kill(0)
                world.start(0)
                world.require("an open node") { $0.isServing(0) }
                guard world.end(of: .token(token), on: 0)?.cause == .met else { return false }
                token = world.token(afterWriteOn: 0, adding: token)
            }
            guard token.heads.count == 1, world.end(of: .token(token), on: 1)?.cause == .met else { return false }
            world.kill(0)
            return world.end(of: .token(token), on: 2)?.cause == .met
        },
        Script(.catchUp, nodes: 3, "a node catches up with the running replicas, and names the other one") { world in
            world.found(0..<3)
            guard world.end(of: .caughtUp, on: 2) == Wait.End(.met) else { return false }
            world.cut([2])
            _ = world.token(afterWriteOn: 0)
            world.kill(0)
            world.mend([2])
            return world.end(of: .caughtUp, on: 2)?.notAsked.count == 1
                && world.nodes[2].replica.rows["written-1"] != nil
        },
        Script(.catchUp, nodes: 2, "a node on a new disk does not wait for its former one") { world in
            world.found(0..<2)
            world.discardDatabase(of: 1, for: nil)
            // Neither node can store that the former disk is out.
            world.nodes[0].fillDisk(true)
            world.start(1)
            guard world.reach(within: .seconds(30), every: .milliseconds(1), { $0.isSynced(1) }) else { return false }
            world.nodes[1].fillDisk(true)
            return world.end(of: .caughtUp, on: 1) == Wait.End(.met)
        },
        Script(.confirmations, nodes: 3, "a write that has reached a majority survives the loss of its disk") { world in
            world.found(0..<3)
            world.cut([0])
            let wait = Wait.replicas([.majority], upTo: world.token(afterWriteOn: 0).heads[0].head)
            guard world.end(of: wait, on: 0) == Wait.End(.timedOut, replicaCount: 1) else { return false }
            world.mend([0])
            world.require("a whole cluster") { $0.isWhole }
            guard world.end(of: wait, on: 0)?.cause == .met else { return false }
            world.discardDatabase(of: 0, for: nil)
            world.start(0)
            return world.reach(within: .seconds(30)) { $0.haveAll("written-1") }
        },
        Script(.sweep, nodes: 3, store: .sqlite, "the rows of an expired record go") { world in
            world.leaseRecord()
            return world.reach(within: .seconds(40), every: .milliseconds(200)) { world in
                world.nodes.allSatisfy { $0.replica.rows["things/lease"] == nil }
            }
        },
        Script(.sweepProof, nodes: 3, "a renewal behind a cut wins over the expiry") { world in
            world.leaseRecord()
            world.cut([2])
            world.write(
                .update(text: "y", completed: nil), keys: ["things/lease"], on: 2, timeToLive: .milliseconds(600_000))
            world.run(seconds: 40)
            world.mend([2])
            world.require("equal replicas") { $0.isWhole && $0.areEqual }
            return world.holds(seconds: 10) { $0.haveAll("things/lease") }
        },
        Script(.clockHold, nodes: 3, "a clock that jumps ahead hides and deletes nothing") { world in
            world.leaseRecord(milliseconds: 600_000)
            world.nodes.min { $0.nodeID < $1.nodeID }?.clock.offsetMilliseconds += World.day
            return world.holds(seconds: 20) { world in
                world.nodes.allSatisfy {
                    $0.replica.rows["things/lease"]?.record?.isAlive(at: world.reading($0).milliseconds) == true
                }
            }
        },
        Script(.clockHold, nodes: 3, "two tills in 1970 cost the office's record nothing") { world in
            world.found(0..<3)
            for index in 1..<3 {
                world.kill(index)
                world.nodes[index].clock.bootMilliseconds = 0
                world.start(index)
            }
            world.require("one cluster") { $0.isWhole && $0.areSynced }
            world.run(seconds: 5)
            for index in 0..<3 {
                world.write(
                    .create(text: "x"), keys: ["things/\(index)"], on: index, timeToLive: .milliseconds(600_000))
            }
            world.require("the records") { $0.haveAll("things/0") && $0.haveAll("things/1") && $0.haveAll("things/2") }
            for node in world.nodes { node.clock.offsetMilliseconds = 0 }
            return world.holds(seconds: 30) { world in (0..<3).allSatisfy { world.haveAll(ByteString("things/\($0)")) }
            }
        },
        Script(.expiryShift, nodes: 2, store: .sqlite, "a cart from last night's time has its whole life") { world in
            for node in world.nodes { node.files?.declaration.next = .whole }
            world.found(0..<2)
            world.kill(1)
            world.nodes[1].clock.bootMilliseconds = world.trueMilliseconds
            world.cut([1])
            world.run(seconds: 90)
            world.start(1)
            world.require("an open till") { $0.isServing(1) }
            world.write(.create(text: "x"), keys: ["things/cart"], on: 1, timeToLive: .milliseconds(80_000))
            world.run(seconds: 2)
            world.mend([1])
            world.nodes[1].clock.offsetMilliseconds = 0
            world.run(seconds: 40)
            return world.haveAll("things/cart") && world.reach(within: .seconds(70)) { !$0.haveAll("things/cart") }
        },
    ]
}

extension World {
    /// A cluster in which each node has the record `things/lease`.
    func leaseRecord(milliseconds: Int64 = 3_000, declaring declaration: Things.Declaration = .whole) {
        for node in nodes { node.files?.declaration.next = declaration }
        found(0..<3)
        write(.create(text: "x"), keys: ["things/lease"], on: 0, timeToLive: .milliseconds(milliseconds))
        require("the record") { $0.haveAll("things/lease") }
    }

    func token(afterWriteOn index: Int, adding earlier: SyncToken = SyncToken()) -> SyncToken {
        writeCount += 1
        write(.create(text: "x"), key: "written-\(writeCount)", on: index)
        run(seconds: 0.1)
        var token = earlier
        if let head = nodes[index].process?.core.replication.ownHead { token.add(head, at: now) }
        return token
    }

    func end(of wait: Wait, on index: Int) -> Wait.End? {
        var end: Wait.End?
        self.wait(for: wait, on: index) { end = $1 }
        _ = reach(within: .seconds(6)) { _ in end != nil }
        return end
    }
}
