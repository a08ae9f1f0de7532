import Testing
import Transport
import TransportKit

@Suite("The rate of news")
struct NewsRateTests {
    @Test("After 200 ms with more than four messages the rate is high, until 200 ms have had fewer")
    func lastingStorm() {
        var news = NewsRate(maxPromptCount: 4, in: .milliseconds(200))
        let prompt = [(0, 5), (200, 5), (400, 4), (600, 5), (1_000, 1)].map { milliseconds, count in
            news.enter(.zero + .milliseconds(milliseconds))
            return (0..<count).count { _ in
                news.count()
                return !news.isHigh
            }
        }
        #expect(prompt == [4, 0, 0, 4, 1])
    }
}
