import Testing

@testable import ACSLabWorkloads

@Suite("The shop")
struct ShopTests {
    @Test("A customer's orders and a rare word's hits do not grow with the shop", arguments: [200, 2_000])
    func constantAnswers(count: Int) {
        let orders = ShopOrders(count: count, cohortSize: 200)
        let perCustomer = Dictionary(grouping: 0..<count, by: orders.customer).values.map(\.count)
        let perWord = Dictionary(grouping: 0..<count, by: orders.rareWord).values.map(\.count)
        #expect(Set(perCustomer) == [20])
        #expect(Set(perWord) == [5])
    }

    @Test("Ids and times ascend")
    func order() {
        let numbers = [0, 9, 10, 99_999, 100_000, 49_999_999]
        for texts in [numbers.map(ShopOrders.id), numbers.map(ShopOrders.placed)] { #expect(texts == texts.sorted()) }
        #expect(ShopOrders.placed(8_641) == "2024-01-02T00:00:10.000Z")
    }

    @Test("Failed requests count by cause, and in the percentiles")
    func failures() {
        var outcomes = RequestOutcomes()
        for status in [200, 201, 503, 503] { outcomes.add(seconds: 1, status: status) }
        outcomes.add(seconds: 30, failure: "timeout")
        let expected: [Double?] = [1_000, 30_000, 5, 3]
        #expect(outcomes.figures == expected)
        #expect(outcomes.note("pages") == " Errors of pages: status 503 (2), timeout (1).")
    }
}
