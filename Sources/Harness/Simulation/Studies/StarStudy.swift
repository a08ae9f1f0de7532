internal import ACSMembership
internal import ACSReplicatedData
internal import ACSReplication
internal import Transport

/// An office and its shops with the profile `wan`, first idle and then selling. It counts the bytes of each link.
///
/// The checkers are off. The model of ZeroMQ has neither pings nor TCP's acknowledgements, so real links carry more.
package final class StarStudy {
    /// The figures of one phase.
    package struct Finding: Sendable {
        /// The mean of the shops' links, in both directions.
        package let shopMegabytesPerDay: Double
        /// The link of the office.
        package let officeMegabytesPerDay: Double
        /// The mean of the shops.
        package let commitsPerMinute: Double
        /// Those that any node has led.
        package let reconciliationCount: Int
        /// How long the slowest sale took to reach all nodes that hold it; `nil`: there was none, or one has not arrived.
        package let slowestSale: Duration?
    }

    /// IP, UDP, encryption and WireGuard add about this much to each packet.
    private static let overheadBytes: Int = 140
    /// A sale takes about as many bytes as that of `scripts/bench-rivals`.
    private static let saleText = String(repeating: "x", count: 160)
    private static let productCount: Int = 7
    /// How often the study looks whether a sale has arrived.
    private static let lookInterval: Duration = .milliseconds(100)

    private let world: World
    private var saleCount: Int = 0
    /// The sales that some node lacks.
    private var travelling: [(key: ByteString, soldAt: EngineInstant)] = []
    private var slowestSale: Duration?

    /// Starts the office and one node for each shop, and lets them settle. `hasHub`: they name the office as their hub.
    /// `hasSeparateSites`: each shop's sales and stock stay with it and the office.
    package init(shopCount: Int, hasHub: Bool, hasSeparateSites: Bool = false, transport: TransportKind, seed: UInt64) {
        var options = WorldOptions()
        options.nodeCount = shopCount + 1
        options.transport = transport
        options.hasCheckers = false
        options.hasHub = hasHub
        options.membership = MembershipConfiguration(.wan)
        options.replication = ReplicationConfiguration(.wan)
        options.faults.delay = .milliseconds(20) ... .milliseconds(25)
        world = World(options, seed: seed)
        if hasSeparateSites { world.separate(into: Array(repeating: nil, count: shopCount)) }
        for node in world.nodes {
            node.site = nil
            world.perform(in: .milliseconds(200) * node.index) { $0.start(node.index) }
        }
        // The lists that nodes swap after their start have become rare by then.
        world.run(until: .zero + .seconds(360))
    }

    /// Runs one phase. Each shop sells once in each `period`; `nil`: none does.
    package func run(for length: Duration, sellingEvery period: Duration?) -> Finding {
        let links: [LinkLoad] = world.nodes.map(\.link)
        let commitsBefore: Int = shopCommitCount
        let reconciliationsBefore: Int = world.stats.walks
        let end: EngineInstant = world.now + length
        slowestSale = nil
        if let period {
            for shop in world.nodes.indices.dropFirst() {
                sell(on: shop, in: world.generator.duration(in: .zero...period), every: period, until: end)
            }
        }
        run(until: end)
        let days: Double = length / .seconds(86_400)
        let megabytes: [Double] = zip(world.nodes.map(\.link), links).map { new, old in
            Double(new.bytes - old.bytes + (new.packets - old.packets) * Self.overheadBytes) / days / 1e6
        }
        let shopCount = Double(world.nodes.count - 1)
        let commitsPerMinute: Double = Double(shopCommitCount - commitsBefore) / shopCount / (length / .seconds(60))
        let reconciliationCount: Int = world.stats.walks - reconciliationsBefore
        run(until: end + .seconds(10))
        return Finding(
            shopMegabytesPerDay: megabytes.dropFirst().reduce(0, +) / shopCount, officeMegabytesPerDay: megabytes[0],
            commitsPerMinute: commitsPerMinute, reconciliationCount: reconciliationCount,
            slowestSale: travelling.isEmpty ? slowestSale : nil)
    }

    private var shopCommitCount: Int { world.nodes.dropFirst().reduce(0) { $0 + $1.commitCount } }

    private func run(until end: EngineInstant) {
        while world.now < end {
            world.run(until: min(end, world.now + Self.lookInterval))
            travelling.removeAll { key, soldAt in
                guard world.nodes.allSatisfy({ !$0.holds(key) || $0.replica.rows[key] != nil }) else { return false }
                slowestSale = max(slowestSale ?? .zero, world.now - soldAt)
                return true
            }
        }
    }

    private func sell(on shop: Int, in delay: Duration, every period: Duration, until end: EngineInstant) {
        guard world.now + delay < end else { return }
        world.perform(in: delay) { [unowned self] world in
            saleCount += 1
            travelling.append((writeSale(on: shop), world.now))
            sell(on: shop, in: period, every: period, until: end)
        }
    }

    /// Returns the key of the sale. At a separate site, it also lowers the stock of a product.
    private func writeSale(on shop: Int) -> ByteString {
        let id: String = "sale-\(saleCount)"
        guard let site = world.nodes[shop].place?.site else {
            world.write(.create(text: Self.saleText), key: id, on: shop)
            return ByteString(id)
        }
        let sale: RowKey = Things.key(ByteString(SiteKeys.key(id, at: site)))
        let product: String = SiteKeys.key("product-\(saleCount % Self.productCount)-stock", at: site)
        var stock: RecordWrite = KeyedRequest.write(.upsert, toCounter: ByteString(product))
        stock.changes.operations = [(Things.count, .add(-1, within: .min ... .max))]
        for write in [RecordWrite(.create, sale, [(Things.text, FieldValue(.string(Self.saleText)))]), stock] {
            world.write(write, on: shop) { _ in }
        }
        return sale.text
    }
}
