/// Tells the requests of an import whether anyone else writes to the store.
struct OtherWriters: Sendable {
    /// A client that writes less often than the import sends requests must count too.
    private static let memory: Duration = .seconds(30)

    private var lastRequest: (changedRowCount: Int, time: ContinuousClock.Instant)?
    private var activeUntil: ContinuousClock.Instant?

    /// Notes a request that has created `count` rows. `changedRowCount`: that of the store afterwards. The first request
    /// cannot know, and gets `true`.
    mutating func areActive(afterCreating count: Int, changedRowCount: Int, at now: ContinuousClock.Instant) -> Bool {
        defer { lastRequest = (changedRowCount, now) }
        guard let lastRequest else { return true }
        guard lastRequest.changedRowCount + count == changedRowCount else {
            // Counted from the request before, so that writes between two imports do not slow the second one.
            activeUntil = lastRequest.time + Self.memory
            return true
        }
        return now < activeUntil ?? now
    }
}
