/// Names a user in every account of shares. It is a hash with this process's random seed, so nobody can aim at another's.
package typealias UserID = Int

/// How much of one thing each user holds: requests, bytes, streams or writes. A user who holds nothing takes no memory.
package struct UserCounts: Sendable {
    private var counts: [UserID: Int] = [:]

    package init() {}

    /// The amount of one user.
    package subscript(user: UserID) -> Int {
        get { counts[user] ?? 0 }
        set { counts[user] = newValue == 0 ? nil : newValue }
    }

    /// Adds the amount, unless the user has reached the limit. The last amount may pass it, so any size gets its turn.
    package mutating func take(_ amount: Int, for user: UserID, limit: Int) -> Bool {
        guard amount > 0 else { return true }
        let held: Int = self[user]
        if held < limit { self[user] = held + amount }
        return held < limit
    }
}
