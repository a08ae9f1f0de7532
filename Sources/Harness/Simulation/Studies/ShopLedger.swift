/// What the clients of `ShopStudy` were told, and what the office therefore has to show.
///
/// It knows nothing of stamps or merges. The writes to one value follow each other, so the last one stands.
struct ShopLedger {
    /// What a client has asked for.
    enum Claim {
        case sale(product: Int, amount: Int64)
        /// A customer, a session or an order is visible until this wall time.
        case value(String, until: Int64)
    }

    /// One request.
    final class Entry {
        let claims: [Claim]
        let site: Int
        let day: Int
        /// It was acknowledged, and no limit in the manual allows its loss.
        var isPromised: Bool = false
        /// If the request has left any trace, the office has it by the night.
        fileprivate var isDue: Bool = false

        init(_ claims: [Claim], site: Int, day: Int) {
            self.claims = claims
            self.site = site
            self.day = day
        }

        fileprivate var isCertain: Bool { isPromised && isDue }
    }

    /// The requests that are not due yet.
    private var waiting: [Entry] = []
    /// The sales that `totals` does not include.
    private var sales: [(product: Int, amount: Int64, entry: Entry)] = []
    private var totals: [Int: Int64] = [:]
    /// The writes of each value that may be visible, from the last certain one on.
    private var values: [String: [(until: Int64, entry: Entry)]] = [:]

    mutating func add(_ entry: Entry) {
        waiting.append(entry)
        for claim in entry.claims {
            switch claim {
            case .sale(let product, let amount): sales.append((product, amount, entry))
            case .value(let name, let until): values[name, default: []].append((until, entry))
            }
        }
    }

    /// The site has had the time and the link to pass on its writes up to that day.
    mutating func noteDelivery(from site: Int, through day: Int) {
        for entry in waiting where entry.site == site && entry.day <= day { entry.isDue = true }
        waiting.removeAll { $0.isDue }
    }

    /// The writes that the site has not delivered may be gone.
    func noteLostDisk(of site: Int) {
        for entry in waiting where entry.site == site { entry.isPromised = false }
    }

    /// The broken promises about a counter. While no request waits, the total also decides the doubtful sales for good.
    mutating func judge(total: Int64, of product: Int) -> [String] {
        var least: Int64 = totals[product] ?? 0
        var most: Int64 = least
        for sale in sales where sale.product == product {
            most += sale.amount
            if sale.entry.isCertain { least += sale.amount }
        }
        if waiting.isEmpty {
            totals[product] = total
            sales.removeAll { $0.product == product }
        }
        return (least...most).contains(total) ? [] : ["product \(product) counts \(total), not \(least) to \(most)"]
    }

    /// The broken promises about customers, sessions and orders.
    mutating func judge(visible: Set<String>, at time: Int64) -> [String] {
        var faults: [String] = []
        for name in visible.union(values.keys).sorted() {
            var writes: [(until: Int64, entry: Entry)] = values[name] ?? []
            let certain: Int? = writes.lastIndex { $0.entry.isCertain }
            writes.removeFirst(certain ?? 0)
            let mayShow: Bool = writes.contains { $0.until > time }
            let mustShow: Bool = certain != nil && writes.allSatisfy { $0.until > time }
            if visible.contains(name), !mayShow { faults.append("\(name) is back") }
            if !visible.contains(name), mustShow { faults.append("\(name) is lost") }
            values[name] = mayShow ? writes : nil
        }
        return faults
    }
}
