internal import ACSNodeConfiguration
internal import ACSRuntime

/// A token bucket for each user, by the generic cell rate algorithm: a bucket is the time at which it is full again.
struct RateLimiter: Sendable {
    /// Beyond so many users, the half that has taken least is forgotten. So new addresses cannot free a heavy user.
    static let maximumUserCount: Int = 20_000

    private let period: Duration
    /// The time in which one token comes back.
    private let interval: Duration
    private(set) var fullAt: [UserID: Duration] = [:]

    /// A bucket holds `count` tokens, and fills within the period.
    init(_ count: Int, per period: Duration) {
        self.period = period
        interval = period / count
    }

    init(_ rate: UserLimits.Rate) { self.init(rate.count, per: rate.period) }

    /// Takes so many tokens, or returns the time until it could. A negative number gives them back.
    mutating func take(_ tokens: Int, for user: UserID, at now: Duration) -> Duration? {
        let debt: Duration = self.debt(of: user, at: now) + interval * tokens
        guard debt <= period else { return min(debt - period, period) }
        setDebt(debt, of: user, at: now)
        return nil
    }

    /// Takes tokens for work that is done. That may overdraw the bucket, by a second at most.
    mutating func charge(_ tokens: Double, to user: UserID, at now: Duration) {
        setDebt(min(debt(of: user, at: now) + interval * tokens, period + .seconds(1)), of: user, at: now)
    }

    /// The time until the bucket is no longer overdrawn.
    func pause(of user: UserID, at now: Duration) -> Duration { max(.zero, debt(of: user, at: now) - period) }

    private func debt(of user: UserID, at now: Duration) -> Duration { max(.zero, (fullAt[user] ?? now) - now) }

    private mutating func setDebt(_ debt: Duration, of user: UserID, at now: Duration) {
        if fullAt.count >= Self.maximumUserCount, fullAt[user] == nil {
            let heaviest: [(UserID, Duration)] = fullAt.filter { $0.value > now }.sorted { $0.value > $1.value }
            fullAt = Dictionary(uniqueKeysWithValues: heaviest.prefix(Self.maximumUserCount / 2))
        }
        fullAt[user] = now + debt
    }
}
