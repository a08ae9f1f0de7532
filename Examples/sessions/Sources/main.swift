import AutoClusterSyncHummingbird
import AutoClusterSyncNode
import Foundation
import Hummingbird
import TransportUDP

struct Login: Codable, ResponseEncodable {
    var user: String
}

/// Each line of a cart is a record. So two instances can add two products at once, and both stay.
struct Line: Codable, ResponseEncodable {
    var id: String
    var user: String
    var product: String
    var quantity: Int
}

struct Amount: Decodable {
    var quantity: Int
}

/// Keeps the token of a client's writes in a cookie. So the client sees them, whichever instance it reaches next.
struct ReadYourWrites: RouterMiddleware {
    typealias Context = AddressRequestContext

    let node: Node

    func handle(_ request: Request, context: Context, next: (Request, Context) async throws -> Response) async throws
        -> Response
    {
        var token: String = request.cookies["sync"]?.value ?? ""
        do { try await node.wait(for: token) } catch {
            guard error.code == .unusableToken else { throw error }
            token = ""
        }
        var response: Response = try await next(request, context)
        if request.method != .get {
            response.setCookie(cookie("sync", try await node.syncToken(after: token)))
        }
        return response
    }
}

func cookie(_ name: String, _ value: String) -> Cookie {
    Cookie(name: name, value: value, path: "/", httpOnly: true, sameSite: .lax)
}

let arguments: [String] = CommandLine.arguments
guard arguments.count > 2, let port = Int(arguments[1]) else {
    print("usage: sessions HTTP-PORT OWN-ADDRESS [OTHER-ADDRESS ...]")
    exit(2)
}

// Writes wait for a majority, so they outlive the instance that has taken them. No route of the node shows the carts.
let configuration: Node.Configuration = Node.Configuration(
    name: "shop-\(port)", databasePath: "shop-\(port).db", bindAddress: arguments[2], seeds: Array(arguments[2...]),
    collections: [
        "sessions": .persist(concern: .majority),
        "carts": Node.Declaration(
            fields: ["user": .string, "product": .string, "quantity": .integer(minimum: 1, maximum: 99)],
            indexes: [["user"]], expires: .after(.seconds(30 * 86_400)), concern: .majority,
            access: (read: [], write: [])),
    ])
let node: Node = try Node(configuration, transports: [.udp])
let sessions: NodePersistDriver = try NodePersistDriver(node)
let carts: RecordCollection<Line> = try node.collection("carts")

@Sendable func login(of request: Request) async throws -> Login {
    guard let id = request.cookies["session"]?.value, let login = try await sessions.get(key: id, as: Login.self) else {
        throw HTTPError(.unauthorized, message: "log in first")
    }
    return login
}

/// The user's name has no slash, so no two users share an id.
@Sendable func lineID(_ request: Request, _ context: AddressRequestContext) async throws -> (
    user: String, product: String, id: String
) {
    let (user, product) = (try await login(of: request).user, try context.parameters.require("product"))
    return (user, product, "\(user)/\(product)")
}

let router = Router(context: AddressRequestContext.self)
try router.addRoutes(of: node)
// A middleware applies only to the routes that follow it.
router.add(middleware: ReadYourWrites(node: node))

// A real shop would check a password here.
router.post("login") { request, context -> Response in
    let login: Login = try await request.decode(as: Login.self, context: context)
    guard (1...64).contains(login.user.utf8.count), login.user.allSatisfy({ $0.isLetter || $0.isNumber }) else {
        throw HTTPError(.badRequest, message: "a user's name has 1 to 64 letters and digits")
    }
    let id: String = UUID().uuidString
    try await sessions.create(key: id, value: login, expires: .seconds(30 * 60))
    var response: Response = Response(status: .noContent)
    response.setCookie(cookie("session", id))
    return response
}
router.post("logout") { request, _ -> HTTPResponse.Status in
    if let id = request.cookies["session"]?.value { try await sessions.remove(key: id) }
    return .noContent
}
router.get("me") { request, _ in try await login(of: request) }
router.get("cart") { request, _ in
    try await carts.records(where: [.equal("user", login(of: request).user)]).collect()
}
router.put("cart/{product}") { request, context -> Line in
    let (user, product, id) = try await lineID(request, context)
    let quantity: Int = try await request.decode(as: Amount.self, context: context).quantity
    return try await carts.put(Line(id: id, user: user, product: product, quantity: quantity))
}
router.delete("cart/{product}") { request, context -> HTTPResponse.Status in
    try await carts.delete(lineID(request, context).id) ? .noContent : .notFound
}

do {
    let address: BindAddress = .hostname("127.0.0.1", port: port)
    try await Application(router: router, configuration: .init(address: address), services: [node]).runService()
} catch {
    print(error)
    exit(1)
}
