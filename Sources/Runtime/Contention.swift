/// Tells whether several users are active. A user who is alone takes nothing from anybody, and is not held back.
package struct Contention: Sendable {
    private var lastUser: UserID?
    private var end: Duration = .zero

    /// Nobody is active.
    package init() {}

    /// Call this for each request.
    package mutating func note(_ user: UserID, at now: Duration) {
        if let lastUser, user != lastUser { end = now + .seconds(5) }
        lastUser = user
    }

    /// Whether the user has changed in the last 5 s.
    package func exists(at now: Duration) -> Bool { now < end }
}
