import ACSNodeConfiguration
import Testing

@testable import ACSREST

@Suite("The rate of a user's writes")
struct RateLimiterTests {
    @Test("A user has the whole count at once, and then one write for each share of the period")
    func refill() throws {
        var limiter = RateLimiter(try #require(UserLimits.Rate("60/m")))
        let steps = [(60, 1, 0), (1, 1, 0), (1, 2, 0), (3, 1, 2), (2, 1, 2), (-1, 1, 2), (1, 1, 2), (61, 1, 900)]
        let waits = steps.map { count, user, second in limiter.take(count, for: user, at: .seconds(second)) }
        #expect(waits == [nil, .seconds(1), nil, .seconds(1), nil, nil, nil, .seconds(1)])
    }

    @Test("Many new users neither grow the table beyond its bound, nor free a heavy writer")
    func bound() throws {
        var limiter = RateLimiter(try #require(UserLimits.Rate("7/d")))
        let first = limiter.take(7, for: 0, at: .zero)
        let refused = (1...2 * RateLimiter.maximumUserCount).count { limiter.take(1, for: $0, at: .zero) != nil }
        let again = limiter.take(1, for: 0, at: .zero)
        #expect(first == nil && refused == 0 && again != nil)
        #expect(limiter.fullAt.count <= RateLimiter.maximumUserCount)
    }
}
