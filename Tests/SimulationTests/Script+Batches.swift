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
            }
        ]
}
