/// Decides when a write that meets damage causes all rows to be read anew. That repairs most damage. Damage that it
/// does not repair fails the same writes again and again, while each reading holds up all other
/// writes. So the readings become rarer.
struct DamageReadings {
    private static let longestInterval = 1_024

    /// Failures from one reading to the next.
    private var interval = 1
    private var failures = 0

    /// Call this at each failure; `true`: read all rows anew.
    mutating func isDue() -> Bool {
        failures += 1
        guard failures >= interval else { return false }
        failures = 0
        interval = min(4 * interval, Self.longestInterval)
        return true
    }

    /// All rows were read, and the write has succeeded.
    mutating func noteSuccess() { self = Self() }
}
