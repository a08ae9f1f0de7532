import ACSCluster
import ACSReplicatedData
import ACSReplication
@testable import ACSSimulation
import Transport

extension Script {
    static let edits: [Script] = [
        Script(.editBarrier, nodes: 3, store: .sqlite, "a stop hands over an edit that waits behind many") { world in
            world.foundWithLease()
            world.editText(on: 0)
            world.leave(0)
            world.require("the stop") { $0.nodes[0].process == nil }
            return world.nodes[0].handOver == .safe && world.reach(within: .seconds(5)) { $0.hasEditedText(1) }
        },
        Script(.editBarrier, nodes: 3, store: .sqlite, "a stop warns if the disk holds an edit up") { world in
            world.foundWithLease()
            world.editText(on: 0, holdingUpFor: .seconds(3))
            world.leave(0)
            world.require("the stop") { $0.nodes[0].process == nil }
            return world.nodes[0].handOver == .unsure
        },
        Script(.editBarrier, nodes: 3, store: .sqlite, "a node leaves for good only after its edits") { world in
            world.foundWithLease()
            world.editText(on: 0, behind: 60_000)
            world.nodes[0].files?.editStepTime = .seconds(1)
            world.retire(0)
            world.require("the end of the retirement") { $0.nodes[0].process?.isLeaving != false }
            return world.hasEditedText(1) || world.hasEditedText(2)
        },
        Script(.editBarrier, nodes: 3, store: .sqlite, "a catch-up brings an edit, or names its node") { world in
            world.foundWithLease()
            world.editText(on: 0, holdingUpFor: .seconds(12))
            return [0, 1].allSatisfy { world.end(of: .caughtUp, on: $0)?.notAsked == [world.nodes[0].name] }
                && world.end(of: .caughtUp, on: 1) == Wait.End(.met) && world.hasEditedText(1)
        },
        Script(.editBarrier, nodes: 3, store: .sqlite, "a sweep waits for a renewal, but not for later edits") {
            world in
            world.foundWithLease(milliseconds: 5_000)
            world.write(.create(text: "x"), keys: ["things/other"], on: 0, timeToLive: .milliseconds(2_000))
            world.require("the other record") { $0.haveAll("things/other") }
            guard let last = world.nodes.max(by: { $0.nodeID < $1.nodeID }) else { return false }
            // As under steady edits, this node never has those from before a walk in time for that walk.
            last.files?.editStepTime = .seconds(4)
            world.edit("expires_at = NULL", on: last.index, behind: 0, holdingUpFor: .seconds(15))
            world.run(seconds: 30)
            return world.haveAll("things/lease") && world.nodes.allSatisfy { $0.replica.visible("things/other") == nil }
        },
    ]
}

extension World {
    fileprivate func foundWithLease(milliseconds: Int64 = 600_000) {
        leaseRecord(milliseconds: milliseconds, declaring: .leases)
        run(seconds: 2.5)
    }

    /// Updates the lease by SQL, behind so many entries of the log that change nothing.
    fileprivate func edit(_ assignment: String, on index: Int, behind count: Int, holdingUpFor time: Duration) {
        let sql = """
            WITH n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT \(count))
            INSERT INTO acs_edits SELECT 'things', 'absent' FROM n;
            UPDATE things SET \(assignment) WHERE id = 'lease'
            """
        require("the edit") { $0.nodes[index].files?.runOutside(sql, making: []) == true }
        nodes[index].disk.hangsUntil = now + time
    }

    fileprivate func editText(on index: Int, behind count: Int = 12_000, holdingUpFor time: Duration = .zero) {
        let key = ByteString("things/lease")
        let before = nodes[index].replica.visible(key)
        ledger.allow(
            OutsideWrite(key: key, kind: .update(text: "sql", completed: nil), before: before, at: now),
            by: nodes[index].nodeID)
        edit("text = 'sql'", on: index, behind: count, holdingUpFor: time)
    }

    fileprivate func hasEditedText(_ index: Int) -> Bool {
        nodes[index].replica.visible("things/lease")?.text?.value == ByteString("sql")
    }
}
