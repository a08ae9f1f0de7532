/// The work that each user has lately caused, as a token bucket of time. A value without I/O: see `UserThrottle`.
struct UserLoads {
    struct Load {
        /// When the bucket is full again.
        var fullAt: Duration = .zero
        /// The requests that wait or run.
        var requestCount: Int = 0
        var streamCount: Int = 0
    }

    static let maximumStreamCount: Int = 50
    /// A browser sends six requests at once.
    static let maximumParallelCount: Int = 6
    /// A user gets one part in so many of the time.
    static let shareDivisor: Int = 5
    /// The size of a bucket. It holds a tenth of a second of work.
    static let burst: Duration = .milliseconds(500)
    static let longestPause: Duration = .seconds(1)
    /// What a request costs outside of its endpoint.
    static let leastCost: Duration = .milliseconds(1)
    /// The users without a load are forgotten whenever the table has grown by so many.
    static let sweepCount: Int = 4_096

    private(set) var loads: [String: Load] = [:]
    private var lastUser: String?
    /// Until then, the latest user is not the only one.
    private var companyEnd: Duration = .zero

    /// Call this for each request. `nil` stands for all callers that are not throttled.
    mutating func note(_ user: String?, at now: Duration) {
        if user != lastUser { (lastUser, companyEnd) = (user, now + .seconds(2)) }
    }

    /// Returns whether the request has to queue. Call `end` later.
    mutating func begin(_ user: String, at now: Duration) -> Bool {
        if loads[user] == nil, loads.count.isMultiple(of: Self.sweepCount) {
            loads = loads.filter { $1.fullAt > now || $1.requestCount + $1.streamCount > 0 }
        }
        loads[user, default: Load()].requestCount += 1
        return now < companyEnd && loads[user]?.requestCount ?? 0 > Self.maximumParallelCount
            || pause(of: user, at: now) > .zero
    }

    /// How long the user's next request has to wait. A user who is alone takes nothing from anybody.
    func pause(of user: String, at now: Duration) -> Duration {
        now < companyEnd ? max(.zero, (loads[user]?.fullAt ?? now) - now - Self.burst) : .zero
    }

    mutating func charge(_ user: String, _ cost: Duration, at now: Duration) {
        guard let fullAt = loads[user]?.fullAt else { return }
        loads[user]?.fullAt = min(
            max(fullAt, now) + (Self.leastCost + cost) * Self.shareDivisor, now + Self.burst + Self.longestPause)
    }

    mutating func end(_ user: String) { loads[user]?.requestCount -= 1 }

    /// Returns `false` if the user has too many. Otherwise call `endStream` later.
    mutating func beginStream(_ user: String) -> Bool {
        guard loads[user]?.streamCount ?? 0 < Self.maximumStreamCount else { return false }
        loads[user, default: Load()].streamCount += 1
        return true
    }

    mutating func endStream(_ user: String) { loads[user]?.streamCount -= 1 }
}
