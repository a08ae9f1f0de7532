import ACSReplicatedData
@testable import ACSSimulation
import Transport

extension Script {
    /// Node 0 is the office. The node that starts second leads the walk.
    static let declarations: [Script] = [
        ("an empty shop", [], 1), ("a returning shop", ["accounts/old"], 1),
        ("a shop whose office returns", ["accounts/old"], 0),
    ].map { (who: String, old: [String], second: Int) in
        Script(.leadingRow, nodes: 2, "\(who) stores no sale before the shared declarations") { world in
            // In the order of keys too, these come before the declarations.
            let sales = (0..<3_000).map { "accounts/\($0)" }
            let values = [(ArraySlice("text".utf8), FieldValue(.string(String(repeating: "x", count: 200))))]
            for (node, keys) in zip(world.nodes, [["acs_declarations/cluster"] + sales, old]) {
                var file = MemoryReplica(
                    nodeID: node.nodeID, cluster: node.replica.cluster, without: world.options.without)
                for key in keys {
                    _ = file.write(
                        [RecordWrite(.create, RowKey(.record, ByteString(key)), values)], at: world.reading(node))
                }
                node.replica = MemoryDatabase(file)
            }
            world.start(1 - second)
            world.run(seconds: 15)
            world.start(second)
            let shop = world.nodes[1]
            return world.reach(within: .seconds(60), every: .microseconds(200)) { _ in shop.replica.rows.count > 2 }
                && shop.replica.rows[RowKey.sharedDeclarations.text] != nil
        }
    }
}
