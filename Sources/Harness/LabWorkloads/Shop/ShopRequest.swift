package import ACSWorkloads

/// A kind of request to the shop. The raw value names its row in a table.
package enum ShopRequest: String, CaseIterable, Sendable {
    case ownersPage = "owner's page"
    case indexedPage = "indexed page"
    case search = "search for a rare word"
    case read = "read by id"
    case recentTotals = "totals of recent orders"
    case ownersView = "owner's view"
    case create = "new order"
    case update = "changed order"
    case session = "new session"
    case increment = "hot counter"
    case count = "count of all"
    case sum = "sum of all"
    case totals = "totals of all by city"
    case view = "view with a join"
    case floodWrite = "writes"
    case floodSearch = "searches"

    /// The number of different JWTs with the role `office`.
    package static let staffCount: Int = 20
    /// The clock of the field `sent`, by which live lists time their events.
    package static let clock: Stopwatch = Stopwatch()
    /// The everyday requests, each as often as its share demands.
    package static let mix: [Self] = [
        .ownersPage, .create, .read, .indexedPage, .ownersPage, .increment, .search, .read, .ownersPage, .session,
        .recentTotals, .ownersPage, .read, .update, .indexedPage, .ownersPage, .ownersView, .increment, .read,
        .ownersPage,
    ]

    /// `seed` chooses the order, the customer and the member of staff.
    package func text(_ seed: Int, in orders: ShopOrders) -> [UInt8] {
        let number: Int = orders.pick(seed)
        func customer(_ method: String, _ target: String, _ body: String = "") -> [UInt8] {
            HTTPRequestText.authorized(ShopDeclaration.jwt(orders.customer(number)), method, "/api/" + target, body)
        }
        func staff(_ method: String, _ target: String, _ body: String = "") -> [UInt8] {
            let token: String = ShopDeclaration.jwt("staff-\(seed % Self.staffCount)", isStaff: true)
            return HTTPRequestText.authorized(token, method, "/api/" + target, body)
        }
        switch self {
        case .ownersPage: return customer("GET", "orders?sort=-placed&limit=20")
        case .indexedPage:
            return staff("GET", "orders?status=shipped&placed:gte=\(ShopOrders.placed(number))&sort=placed&limit=20")
        case .search: return staff("GET", "orders?q=\(orders.rareWord(number))&limit=20")
        case .read: return customer("GET", "orders/\(ShopOrders.id(number))")
        case .recentTotals:
            let since: String = ShopOrders.placed(orders.count - 1_000)
            return staff("GET", "orders?status=delivered&placed:gte=\(since)&group=city&total=sum:amount&limit=50")
        case .ownersView: return customer("GET", "spending?limit=1")
        case .create:
            let body: String = """
                {"status":"new","product":"product-\(number % ShopOrders.productCount)","city":"Osaka",\
                "note":"Call before you deliver it ref \(seed)","placed":"\(ShopOrders.placed(orders.count))",\
                "amount":\(number % 19_997),"discount":0}
                """
            return customer("POST", "orders", body)
        case .update: return staff("PATCH", "orders/\(ShopOrders.id(number))", #"{"status":"returned"}"#)
        case .session: return customer("POST", "sessions", "{}")
        case .increment:
            let sent: Int = Int(Self.clock.seconds * 1e6)
            return staff("PATCH", "products/product-0", #"{"sold":{"$add":1},"sent":\#(sent)}"#)
        case .count: return staff("GET", "orders?count=true&limit=1")
        case .sum: return staff("GET", "orders?total=sum:amount&limit=1")
        case .totals: return staff("GET", "orders?group=city&total=count,sum:amount&limit=50")
        case .view: return staff("GET", "returns?limit=50")
        case .floodWrite:
            let note: String = String(repeating: "Leave it with the neighbour. ", count: 30)
            return HTTPRequestText.authorized(ShopFlood.token, "POST", "/api/orders", #"{"note":"\#(note)"}"#)
        case .floodSearch:
            // A third of all orders have this word. The products have no index for a search.
            let search: String = seed.isMultiple(of: 2) ? "orders?q=neighbour" : "products?q=\(seed)"
            return HTTPRequestText.authorized(
                ShopFlood.token, "GET", "/api/\(search)&count=true&limit=\(1 + seed % 19)")
        }
    }
}
