internal import ACSBenchmarks
internal import ACSLabWorkloads
internal import ACSWorkloads

/// Another program's `UPDATE` of all orders, in the first node's file. All calls block.
struct ShopUpdate {
    private static let gauge: String = "acs_store_waiting_edits"
    /// A node notices another program's commit within this time, once its writer is free.
    private static let noticeSeconds: Double = 2
    private static let sampleCount: Int = 200

    let shop: Shop

    /// Returns after the commit.
    func commit() throws(BenchmarkError) {
        try PlainConnection(shop.nodes[0].databasePath).run("BEGIN IMMEDIATE; UPDATE orders SET discount = 5; COMMIT")
    }

    /// Waits until the gauge of waiting edits has risen, and is 0 again. A small update can pass between two readings.
    func waitUntilTakenOver() throws(BenchmarkError) {
        var hasRisen: Bool = false
        var sinceWrite: Stopwatch?
        try shop.wait("taking over the update") {
            guard let count = try? shop.nodes[0].client.gauge(Self.gauge) else { return false }
            hasRisen = hasRisen || count > 0
            if hasRisen { return count == 0 }
            if let sinceWrite { return sinceWrite.seconds > Self.noticeSeconds }
            let write: [UInt8] = ShopRequest.session.text(0, in: shop.orders)
            if (try? shop.nodes[0].ask(write))?.status == 201 { sinceWrite = Stopwatch() }
            return false
        }
    }

    /// Waits until the other nodes show the update in a sample of the orders. Fingerprints may never be equal under load.
    func waitUntilSpread() throws(BenchmarkError) {
        for node in shop.nodes.dropFirst() {
            var seeds: Range<Int> = 0..<Self.sampleCount
            try shop.wait("the update on \(node.name)") {
                seeds = seeds.drop { seed in
                    let answer: HTTPConnection.Answer? = try? node.ask(ShopRequest.read.text(seed, in: shop.orders))
                    return answer?.body.contains(Array(#""discount":5"#.utf8)) == true
                }
                return seeds.isEmpty
            }
        }
    }
}
