import AutoClusterSyncNode
import TransportUDP

struct Product: Codable {
    var id: String
    var price: Int
}

let addresses = Array(CommandLine.arguments.dropFirst())  // This node's address, then those of others.
let configuration = Node.Configuration(
    name: addresses[0], databasePath: "\(addresses[0]).db", bindAddress: addresses[0], seeds: addresses,
    collections: ["products": .init(fields: ["price": .integer(required: true, minimum: 0)])])
let node = try Node(configuration, transports: [.udp])
let products = try node.collection("products", of: Product.self)

try await node.run {
    try await products.put(Product(id: "tea from \(addresses[0])", price: 350))
    for try await change in products.changes(where: [.less("price", 500)], withSnapshot: true) { print(change) }
}
