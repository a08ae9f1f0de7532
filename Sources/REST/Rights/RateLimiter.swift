internal import ACSNodeConfiguration

/// A token bucket for each user, by the generic cell rate algorithm: a bucket is the time at which it is full again.
struct RateLimiter: Sendable {
    /// Beyond so many users, the half that has written least is forgotten. So new addresses cannot free a heavy writer.
    static let maximumUserCount: Int = 20_000

    let rate: UserLimits.Rate
    private(set) var fullAt: [Int: Duration] = [:]

    init(_ rate: UserLimits.Rate) { self.rate = rate }

    /// Takes so many writes, or returns the time until it could. A negative count gives them back.
    mutating func take(_ count: Int, for user: Int, at now: Duration) -> Duration? {
        let debt: Duration = max(.zero, (fullAt[user] ?? now) - now) + rate.period / rate.count * count
        guard debt <= rate.period else { return min(debt - rate.period, rate.period) }
        if fullAt.count >= Self.maximumUserCount, fullAt[user] == nil {
            let heaviest: [(Int, Duration)] = fullAt.filter { $0.value > now }.sorted { $0.value > $1.value }
            fullAt = Dictionary(uniqueKeysWithValues: heaviest.prefix(Self.maximumUserCount / 2))
        }
        fullAt[user] = now + debt
        return nil
    }
}
