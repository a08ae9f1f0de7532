import ACSReplicatedData
import ACSReplication
@testable import ACSSimulation
import ACSStore
import Transport

extension Script {
    static let earlySending: [Script] = [
        Script(.storedHead, nodes: 2, store: .sqlite, "no peer confirms a write that it has missed during its sync") {
            world in
            world.foundAndWrite()
            world.cut([1])
            var hasMet: Bool?
            let request = world.sessions.nextRequest()
            world.sessions.answers[request] = { world, _ in
                world.awaitNumber(on: 0) { world, head in
                    world.wait(for: .replicas([.all], upTo: head.head), on: 0) { world, end in
                        hasMet = end.cause == .met && world.nodes[1].replica.visible("missed") != nil
                    }
                }
            }
            world.write(.create(text: "x"), keys: ["missed"], on: 0, timeToLive: nil, request: request)
            _ = world.reach(within: .milliseconds(10), every: .microseconds(20)) { $0.nodes[0].isSyncing }
            world.hangDisk(of: 0, for: .seconds(1))
            world.run(seconds: 0.05)
            world.mend([1])
            world.run(seconds: 7)
            return hasMet == true
        },
        Script(.lateRefusals, nodes: 2, store: .sqlite, "a create that a peer has confirmed by 409 leaves a conflict") {
            world in
            world.foundAndWrite()
            world.loseCommit { world.createPlain("first", on: 0) }
            world.createPlain("first", on: 1)
            world.restartApart()
            world.createPlain("second", on: 0)
            world.run(seconds: 1)
            world.mend([0])
            world.require("equal replicas") { $0.isWhole && $0.areEqual }
            return world.nodes[0].replica.sortedRows.contains { Conflict.isKey($0.key) }
        },
        Script(.lateStamps, nodes: 2, store: .sqlite, "a forgotten write does not beat a later one of its node") {
            world in
            world.foundAndWrite()
            world.run(seconds: 60)
            world.loseCommit { world.write(.update(text: "forgotten", completed: nil), key: "todo", on: 0) }
            world.astray.insert(0)
            // The clock is still behind the forgotten write when the node has waited for its seeds.
            world.nodes[0].clock.offsetMilliseconds -= 55_000
            world.restartApart()
            world.write(.update(text: "later", completed: nil), key: "todo", on: 0)
            world.run(seconds: 1)
            world.mend([0])
            world.require("equal replicas") { $0.isWhole && $0.areEqual }
            return world.nodes[0].replica.visible("todo")?.text?.value == "later"
        },
        Script(.lateEntries, nodes: 3, store: .sqlite, "an evicted node's count holds beside a sum of shares") {
            world in
            func sell() { world.write(.update(text: "y", completed: nil), key: "things/one", on: 0) }
            world.foundAndWrite()
            world.write(.create(text: "x"), key: "things/one", on: 0)
            world.run(seconds: 0.1)
            world.network.cut(0, 2)
            world.loseCommit(sell)
            world.cut([1])
            world.network.mend(0, 2, at: world.now)
            let count = RecordWrite(.patch, Things.key("things/one"), [(Things.count, FieldValue(.integer(1_000)))])
            world.write(count, on: 1) { _ in }
            world.run(seconds: 15)
            world.evict(world.nodes[1].nodeID, on: 2)
            for _ in 0..<12 {
                world.kill(0)
                world.start(0)
                world.require("an open node") { $0.isServing(0) }
                sell()
                world.run(seconds: 1)
            }
            world.require("a sum") { $0.record(on: 0)?.hasNotes == true }
            world.mend([1])
            _ = world.reach(within: .seconds(90)) { $0.isWhole && $0.areEqual }
            let sold = (world.tallies.entries["things/one"] ?? [:]).keys.sorted().suffix(12).reduce(0, +)
            return world.record(on: 1)?[Things.count].count == 1_000 + sold
        },
        Script(.unknownOutcome, nodes: 2, store: .sqlite, "no node has a write that a full disk has refused") { world in
            world.foundAndWrite()
            world.nodes[0].fillDisk(true)
            var refused: [String] = []
            for key in (0..<300).map({ "key-\($0)" }) where refused.isEmpty {
                let request = world.sessions.nextRequest()
                world.sessions.answers[request] = { _, outcome in
                    if case .failed(.diskFull) = outcome { refused.append(key) }
                }
                let text = String(repeating: "x", count: 8_000)
                world.write(.create(text: text), keys: [key], on: 0, timeToLive: nil, request: request)
                world.run(seconds: 0.02)
            }
            world.run(seconds: 1)
            return !refused.isEmpty && refused.allSatisfy { world.nodes[1].replica.visible(ByteString($0)) == nil }
        },
    ]
}

extension World {
    /// The write raises the bound of the first node's clock, so its commits of the next second may leave early.
    fileprivate func foundAndWrite() {
        for node in nodes { node.files?.declaration.next = .whole }
        found(nodes.indices)
        write(.create(text: "x"), key: "bound", on: 0)
        run(seconds: 0.1)
    }

    /// The first node cannot store this write, and then loses its power.
    fileprivate func loseCommit(_ write: () -> Void) {
        nodes[0].setFaults { $0.failedWrites = 1 }
        write()
        run(seconds: 0.03)
        end(0, .powerCut)
        nodes[0].setFaults { $0.failedWrites = 0 }
    }

    fileprivate func restartApart() {
        cut([0])
        start(0)
        require("an open node") { $0.isServing(0) }
    }

    /// A create with the client's id, and without a counter.
    fileprivate func createPlain(_ text: String, on index: Int) {
        let write = ClientWrite(key: "things/one", kind: .create(text: text), isConditional: false, askedAt: now)
        commit(.write(write), on: index)
    }
}
