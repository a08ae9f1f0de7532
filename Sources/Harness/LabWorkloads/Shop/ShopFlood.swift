package import ACSWorkloads

/// One customer who writes, searches and opens streams as much as the node allows, until `finish`.
package final class ShopFlood {
    static let token: String = ShopDeclaration.jwt("flooding-customer")
    private static let connectionsPerKind: Int = 32
    private static let maxPerSecond: Int = 5_000

    private let port: UInt16
    private var loads: [(kind: ShopRequest, load: ShopLoad)] = []
    private var streams: [HTTPConnection] = []

    /// Returns when the node refuses a further stream.
    package init(port: UInt16, orders: ShopOrders) throws(BenchmarkError) {
        self.port = port
        openStreams()
        guard !streams.isEmpty else { throw .failed("the flood's first stream is refused") }
        for kind in [ShopRequest.floodWrite, .floodSearch] {
            let load: ShopLoad = try ShopLoad(
                ports: [port], orders: orders, perSecond: Self.maxPerSecond, clientCount: Self.connectionsPerKind,
                kinds: [kind])
            loads.append((kind, load))
        }
    }

    /// Opens streams until the node refuses one. Nobody reads their events.
    package func openStreams() {
        while streams.count < OpenRequests.maxCount {
            let path: String = streams.count.isMultiple(of: 2) ? "/events/orders" : "/events/products"
            let request: [UInt8] = HTTPRequestText.authorized(Self.token, "GET", path)
            guard let stream = try? QueryReaders.open(request, port: port) else { return }
            streams.append(stream)
        }
    }

    /// Ends the flood. Returns sentences about its size, to append to a table's note.
    package func finish() -> String {
        var note: String = " The flood opened \(streams.count) streams."
        for (kind, load) in loads {
            let outcomes: RequestOutcomes = load.finish()[kind] ?? RequestOutcomes()
            note += " It sent \(outcomes.count) \(kind.rawValue)." + outcomes.note("these")
        }
        streams = []
        return note
    }
}
