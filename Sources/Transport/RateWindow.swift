/// A budget per period, which limits the work that other nodes can cause in an engine.
///
/// A window begins with the first use after the last window has ended. Any one period therefore allows at most twice
/// the limit.
package struct RateWindow: Sendable {
    private let period: Duration
    private var end = EngineInstant.zero
    private var left = 0

    /// A full budget with windows of length `period`.
    package init(every period: Duration) { self.period = period }

    /// Takes `count` from the budget if as much is left. `limit` is read once, when the window begins. `now` must never
    /// decrease between calls.
    package mutating func take(_ count: Int = 1, of limit: Int, at now: EngineInstant) -> Bool {
        if now >= end {
            end = now + period
            left = limit
        }
        guard left >= count else { return false }
        left -= count
        return true
    }
}
