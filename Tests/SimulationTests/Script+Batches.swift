import ACSReplicatedData
import ACSReplication
@testable import ACSSimulation
import Transport

extension Script {
    static let batches: [Script] =
        [StoreKind.memory, .sqlite].map { store in
            Script(.wholeBatches, nodes: 2, store: store, "a peer with the store \(store) shows no part of a batch") {
                world in
                for node in world.nodes { node.files?.declaration.next = .whole }
                world.found(0..<2)
                world.run(seconds: 3)
                return (0..<10).allSatisfy { basket in
                    let keys = (0..<16).map { "things/\(basket)-\($0)" }
                    func shown() -> Int { keys.count { world.nodes[1].replica.rows[ByteString($0)] != nil } }
                    world.write(.create(text: String(repeating: "x", count: 500)), keys: keys, on: 0, timeToLive: nil)
                    return world.reach(within: .seconds(2), every: .microseconds(50)) { _ in shown() > 0 }
                        && shown() == keys.count
                }
            }
        } + [
            Script(.catchUp, nodes: 3, "a read of the latest has the writes of an outage, and names a frozen peer") {
                world in
                world.found(0..<3)
                world.cut([2])
                _ = world.token(afterWriteOn: 0)
                world.pause(1, for: .seconds(20))
                world.mend([2])
                guard let end = world.end(of: .latest, on: 2) else { return false }
                return end.cause == .met && end.notAsked == [world.nodes[1].name]
                    && world.nodes[2].replica.rows["written-1"] != nil
            },
            Script(.refusedBatch, nodes: 2, "a refused batch keeps a cart that was renewed behind a cut") { world in
                world.found(0..<2)
                world.write(.create(text: "x"), key: "things/coupon", on: 0)
                world.write(.create(text: "x"), keys: ["things/cart"], on: 0, timeToLive: .milliseconds(3_000))
                world.run(seconds: 1)
                world.cut([1])
                world.write(.update(text: "y", completed: nil), keys: ["things/cart"], on: 0, timeToLive: .never)
                world.run(seconds: 4)
                world.write(.delete, keys: ["things/coupon", "things/cart"], on: 1, timeToLive: nil)
                world.run(seconds: 1)
                world.mend([1])
                world.require("equal replicas") { $0.isWhole && $0.areEqual }
                return ["things/coupon", "things/cart"].allSatisfy { world.nodes[0].replica.visible($0) != nil }
            },
            Script(.timelyBatch, nodes: 2, "the later price wins after a batch with a record from the future") {
                world in
                let node = world.nodes[0]
                var file = MemoryReplica(
                    nodeID: node.nodeID, cluster: node.replica.cluster, without: world.options.without)
                var till = MemoryReplica(nodeID: NodeID(1))
                let future = WallReading(milliseconds: world.trueMilliseconds + 365 * World.day)
                let tea = till.write([RecordWrite(.create, Things.key("things/tea"))], at: future).map(\.new)
                _ = file.merge(tea, at: world.reading(node))
                node.replica = MemoryDatabase(file)
                world.found(0..<2)
                func write(_ kind: WriteKind, _ keys: [String], on index: Int) {
                    world.write(kind, keys: keys.map { "things/\($0)" }, on: index, timeToLive: nil)
                    world.run(seconds: 4)
                }
                write(.create(text: "new"), ["coffee"], on: 0)
                write(.update(text: "sold", completed: nil), ["tea", "coffee"], on: 0)
                world.cut([1])
                for (price, index) in [("380", 1), ("390", 1), ("400", 0)] {
                    write(.update(text: price, completed: nil), ["coffee"], on: index)
                }
                world.mend([1])
                world.require("equal replicas") { $0.isWhole && $0.areEqual }
                return node.replica.visible("things/coffee")?.text?.value == "400"
            },
        ]
}
