internal import Glibc

/// The orders of a shop, each computed from its number.
///
/// Each cohort of orders has its own customers and rare words, which are spread over the whole cohort. So an answer has
/// the same size in a shop of one cohort and in a shop of ten.
package struct ShopOrders: Sendable {
    static let productCount: Int = 1_000
    private static let ordersPerCustomer: Int = 20
    private static let ordersPerWord: Int = 5
    private static let cities: [String] = ["Berlin", "Lisboa", "Nairobi", "Osaka", "Quito", "São Paulo", "Toronto"]
    private static let notes: [String] = [
        "Leave it with the neighbour ref", "Please ring twice and wait ref", "A gift: send no invoice ref",
    ]

    /// The orders have the numbers below this one.
    package let count: Int
    /// The number of orders in each cohort.
    package let cohortSize: Int

    /// `cohortSize`: at least 20.
    package init(count: Int, cohortSize: Int) {
        self.count = count
        self.cohortSize = cohortSize
    }

    /// The shop when it had one cohort.
    package var firstCohort: Self { Self(count: cohortSize, cohortSize: cohortSize) }

    /// The number of an order that looks random.
    package func pick(_ seed: Int) -> Int { Self.scrambled(seed) % count }

    /// The owner of this order, as the subject of a JWT.
    package func customer(_ number: Int) -> String { "customer-\(group(of: number, size: Self.ordersPerCustomer))" }

    /// Eight letters in the order's note.
    func rareWord(_ number: Int) -> String {
        var rest: Int = Self.scrambled(group(of: number, size: Self.ordersPerWord))
        var letters: [UInt8] = []
        for _ in 0..<8 {
            letters.append(UInt8(ascii: "a") + UInt8(rest % 26))
            rest /= 26
        }
        return String(decoding: letters, as: UTF8.self)
    }

    /// These orders, with a header.
    package func csv(_ numbers: Range<Int>) -> String {
        var text: String = "id,customer,status,product,city,note,placed,amount,discount\n"
        for number in numbers {
            let chance: Int = Self.scrambled(number)
            let status: String = chance % 19 == 0 ? "returned" : chance % 19 == 1 ? "shipped" : "delivered"
            text += "\(Self.id(number)),\(customer(number)),\(status),product-\(chance % Self.productCount),"
            text += "\(Self.cities[chance % Self.cities.count]),\(Self.notes[chance % Self.notes.count]) "
            text += "\(rareWord(number)),\(Self.placed(number)),\(chance % 19_997),0\n"
        }
        return text
    }

    /// All products that the orders name, with a header.
    package static var productsCSV: String {
        "id,category\n" + (0..<productCount).map { "product-\($0),category-\($0 % 20)\n" }.joined()
    }

    /// Ascends with the number, and sorts before the ids that a node makes.
    static func id(_ number: Int) -> String { "00-\(100_000_000 + number)" }

    /// An order comes every 10 s, from the start of 2024.
    static func placed(_ number: Int) -> String {
        var (time, parts): (time_t, tm) = (1_704_067_200 + 10 * number, tm())
        gmtime_r(&time, &parts)
        func padded(_ value: Int32) -> String { value < 10 ? "0\(value)" : "\(value)" }
        return "\(parts.tm_year + 1_900)-\(padded(parts.tm_mon + 1))-\(padded(parts.tm_mday))T"
            + "\(padded(parts.tm_hour)):\(padded(parts.tm_min)):\(padded(parts.tm_sec)).000Z"
    }

    /// The output function of SplitMix64, without the sign.
    package static func scrambled(_ number: Int) -> Int {
        var bits: UInt64 = UInt64(number + 1) &* 0x9e37_79b9_7f4a_7c15
        bits = (bits ^ (bits >> 30)) &* 0xbf58_476d_1ce4_e5b9
        bits = (bits ^ (bits >> 27)) &* 0x94d0_49bb_1331_11eb
        return Int((bits ^ (bits >> 31)) >> 1)
    }

    private func group(of number: Int, size: Int) -> Int {
        let groupCount: Int = cohortSize / size
        return number / cohortSize * groupCount + number % groupCount
    }
}
