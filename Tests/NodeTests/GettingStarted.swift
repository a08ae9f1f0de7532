import AutoClusterSyncNode
import TransportInMemory
import TransportKit

// The code of Sources/Node/Node.docc/GettingStarted.md. `ArticleTests` runs it, and compares the two.

struct Product: Codable, Equatable {
    var id: String
    var name: String
    var price: Int?
}

func makeNode(_ number: Int, in folder: String, on network: InMemoryNetwork) throws -> Node {
    let products = Node.Declaration(
        fields: ["name": .string(required: true), "price": .integer(minimum: 0)], indexes: [["price"]])
    let configuration = Node.Configuration(
        name: "node-\(number)", databasePath: "\(folder)/\(number).db", bindAddress: "127.0.0.1:\(number)",
        seeds: ["127.0.0.1:1", "127.0.0.1:2"], collections: ["products": products])
    return try Node(configuration, transports: [.inMemory(network)])
}

func stock(_ node: Node) async throws -> String {
    let products = try node.collection("products", of: Product.self)
    try await products.put(Product(id: "tea", name: "Tea", price: 350))
    try await products.put(Product(id: "cake", name: "Cake", price: 400))
    try await products.update("cake") { $0.price = 600 }
    return try await node.syncToken()
}

func bargains(on node: Node, after token: String) async throws -> [Product] {
    try await node.wait(for: token)
    let products = try node.collection("products", of: Product.self)
    return try await products.records(where: [.less("price", 500)], sortedBy: [.ascending("price")]).collect()
}

func runShop(in folder: String) async throws -> [Product] {
    let network = InMemoryNetwork()
    let first = try makeNode(1, in: folder, on: network)
    let second = try makeNode(2, in: folder, on: network)
    return try await Node.run([first, second]) {
        let token = try await stock(first)
        return try await bargains(on: second, after: token)
    }
}
