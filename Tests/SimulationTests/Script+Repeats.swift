import ACSCluster
import ACSReplicatedData
@testable import ACSSimulation
import Transport

extension Script {
    static let repeats: [Script] = [
        Script(.replay, nodes: 2, "a repeat on a node that has the first write changes nothing") { world in
            world.openShop()
            var request = KeyedRequest(number: 9)
            request.other = RecordWrite(.patch, Things.key(World.till), [(Things.text, FieldValue(.string("old")))])
            world.play(request, on: 0)
            world.play(.update(text: "new", completed: nil), World.till, on: 0)
            let before = world.nodes[0].replica.rows[World.till]
            world.play(request, on: 1)
            return world.nodes.allSatisfy { $0.replica.rows[World.till] == before }
        },
        Script(.completion, nodes: 2, "a node that has only the receipt of a sale executes the repeat") { world in
            world.openShop(cutting: [1])
            world.play(.sale, on: 0)
            world.hand(KeyedRequest.sale.key.receipt.text, from: 0, to: 1)
            world.play(.sale, on: 1)
            return world.count(on: 1) == 9 && world.closesShop() && world.count(on: 1) == 9
        },
        Script(.corrections, nodes: 3, "a sale on three nodes that are apart counts once") { world in
            world.openShop(cutting: [1, 2])
            for index in 0..<3 { world.play(.sale, on: index) }
            return world.closesShop() && world.count(on: 0) == 9
        },
        Script(.shareTimes, nodes: 2, "an assignment that has seen both executions erases their correction") { world in
            world.openShop(cutting: [1])
            for index in 0..<2 { world.play(.sale, on: index) }
            world.hand(World.till, from: 1, to: 0)
            world.assign(64, to: World.till, on: 0)
            world.run(seconds: 0.5)
            return world.closesShop() && world.count(on: 0) == 64
        },
        Script(.durableLinks, nodes: 2, "two nodes that restart between receipts and records count once") { world in
            world.openShop(cutting: [1])
            for index in 0..<2 { world.play(.sale, on: index) }
            for index in 0..<2 { world.hand(KeyedRequest.sale.key.receipt.text, from: index, to: 1 - index) }
            for index in 0..<2 {
                world.kill(index)
                world.start(index)
            }
            return world.closesShop() && world.count(on: 0) == 9
        },
        Script(.keptEdits, nodes: 2, "an order stays paid after a repeat behind a cut") { world in
            world.openShop(cutting: [1])
            world.play(.sale, on: 0)
            world.editOrder("paid", on: 0)
            world.play(.sale, on: 1)
            return world.closesShop() && world.orderText == "paid"
        },
        Script(.keptEdits, nodes: 3, "the later of two edits stays, though the earlier meets the repeat first") {
            world in
            world.openShop(cutting: [1, 2])
            world.play(.sale, on: 0)
            world.editOrder("sent", on: 0)
            world.hand(World.order, from: 0, to: 2)
            world.editOrder("paid", on: 0)
            world.play(.sale, on: 1)
            world.hand(World.order, from: 2, to: 1)
            world.hand(World.order, from: 1, to: 2)
            return world.closesShop() && world.orderText == "paid"
        },
        Script(.contestedMerges, nodes: 2, "a refund stays, though the receipt of the repeat comes after its record") {
            world in
            world.openShop(cutting: [1])
            var request = KeyedRequest(number: 9)
            request.other = RecordWrite(.patch, Things.key(World.till), [(Things.text, FieldValue(.string("paid")))])
            world.play(request, on: 0)
            world.play(.update(text: "refunded", completed: nil), World.till, on: 0)
            world.play(request, on: 1)
            world.hand(World.till, from: 1, to: 0)
            world.hand(request.key.receipt.text, from: 1, to: 0)
            return world.nodes[0].replica.visible(World.till)?.text?.value == "refunded"
        },
        Script(.displacedVersions, nodes: 2, "a refund stays, though the repeat replaces it on its own node") { world in
            world.openShop(cutting: [1])
            var request = KeyedRequest(number: 9)
            request.other = RecordWrite(.patch, Things.key(World.till), [(Things.text, FieldValue(.string("paid")))])
            world.play(request, on: 0)
            world.play(.update(text: "refunded", completed: nil), World.till, on: 1)
            world.play(request, on: 1)
            world.kill(1)
            world.start(1)
            world.hand(request.key.receipt.text, from: 0, to: 1)
            return world.nodes[1].replica.rows[World.till]?.record?[Things.text] == FieldValue(.string("refunded"))
        },
        Script(.joinedOffsets, nodes: 2, "a sale that the losing assignment has seen does not count on top") { world in
            world.openShop(cutting: [1])
            world.play(.sale, on: 1)
            for index in [1, 0] {
                world.assign(64, to: World.till, on: index)
                world.run(seconds: 0.5)
            }
            world.hand(World.till, from: 1, to: 0)
            return world.count(on: 0) == 64
        },
        Script(.repeatedDelete, nodes: 2, "an order stays deleted after a repeat behind a cut") { world in
            world.openShop(cutting: [1])
            world.play(.sale, on: 0)
            world.play(.delete, World.order, on: 0)
            world.play(.sale, on: 1)
            return world.closesShop() && world.orderText == nil
        },
        Script(.repeatedConflicts, nodes: 2, "an edit that has not seen the repeat makes no conflict") { world in
            world.openShop(cutting: [1])
            for index in 0..<2 { world.play(.sale, on: index) }
            world.editOrder("paid", on: 0)
            return world.closesShop()
                && world.nodes[0].replica.rows.values.compactMap(\.record).allSatisfy { Conflict($0) == nil }
        },
        Script(.repeatedConflicts, nodes: 2, "an assignment that has not seen the repeat makes no conflict") { world in
            world.openShop(cutting: [1])
            for index in 0..<2 { world.play(.sale, on: index) }
            world.assign(64, to: World.till, on: 0)
            world.run(seconds: 0.5)
            return world.closesShop() && world.count(on: 0) == 64 && world.lostCounts.isEmpty
        },
        Script(.assignmentConflicts, nodes: 2, "an assignment that has not seen a sale is a conflict") { world in
            world.openShop(cutting: [1])
            world.play(.sale, on: 1)
            world.assign(64, to: World.till, on: 0)
            world.run(seconds: 0.5)
            return world.closesShop() && world.count(on: 0) == 72 && world.lostCounts == [64]
        },
    ]
}

extension KeyedRequest {
    /// An order, and 8 more in the till.
    static let sale = KeyedRequest(number: 2, hasOrder: true, increments: [Increment(key: World.till, amount: 8)])
}

extension World {
    static let till: ByteString = "things/till-0"
    static let order: ByteString = KeyedRequest.sale.orderKey ?? ""

    var orderText: String? { nodes[0].replica.visible(Self.order)?.text?.value.string }

    var lostCounts: [Int64] { nodes[0].replica.rows.values.compactMap { $0.record.flatMap(Conflict.init)?.lost.count } }

    func count(on index: Int) -> Int64? { nodes[index].replica.rows[Self.till]?.record?[Things.count].count }

    /// All nodes get a till that counts 1. Then each of these is cut off.
    func openShop(cutting indices: [Int] = []) {
        for node in nodes { node.files?.declaration.next = .whole }
        found(0..<nodes.count)
        play(KeyedRequest(number: 1, increments: [KeyedRequest.Increment(key: Self.till, amount: 1)]), on: 0)
        for index in indices { cut([index]) }
    }

    /// Mends all paths, and returns whether the checkers of data are content.
    func closesShop() -> Bool {
        network.mendAll(at: now)
        require("equal replicas") { $0.isWhole && $0.areEqual && $0.areSynced && $0.isQuiet }
        checkData()
        return violations.isEmpty
    }

    func play(_ request: KeyedRequest, on index: Int) {
        require("request \(request.number)") { $0.send(request, on: index) }
        run(seconds: 0.5)
    }

    func play(_ kind: WriteKind, _ key: ByteString, on index: Int) {
        require("a write to \(key)") { $0.write(kind, key: key.string, on: index) }
        run(seconds: 0.5)
    }

    /// One row gets through a cut, as from a walk that breaks off.
    func hand(_ key: ByteString, from: Int, to: Int) {
        require("an idle disk") { !$0.nodes[to].replica.isBusy }
        let (database, rows) = (nodes[to].replica, [nodes[from].replica.rows[key]].compactMap(\.self))
        let walk = ExchangeID.accepted(.max, on: .replication)
        _ = database.submit(.walkMerge(walk, rows, from: nodes[from].replica.gc.state.watermark, mode: .ordinary))
        _ = database.beginTransaction(TransactionSize(localRequests: .max, mergeRows: .max))
        _ = database.commitTransaction(at: reading(nodes[to]))
        repeats.note(merged: rows, in: database)
        require("the row") { _ in rows.count == 1 && database.rows[key]?.includes(rows[0]) == true }
    }

    fileprivate func editOrder(_ text: String, on index: Int) {
        play(.update(text: text, completed: nil), Self.order, on: index)
    }
}
