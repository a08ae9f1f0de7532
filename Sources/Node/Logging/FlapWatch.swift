internal import Transport

/// Notices members that come and go again and again. Their first failures get a line each, then one line says that they
/// flap, and the rest is left out.
struct FlapWatch {
    enum Verdict {
        case usual
        /// The first failure above the usual number.
        case flaps
        /// A further failure. The log has reported the flapping already.
        case knownToFlap
    }

    /// The number of failures of one member within `window` that get a line each.
    private static let usual = 3
    private static let window: Duration = .seconds(600)
    private static let maxMembers = 256

    private var failures: [String: (count: Int, since: EngineInstant)] = [:]

    /// Counts a failure of a member.
    mutating func noteFailure(of name: String, at now: EngineInstant) -> Verdict {
        failures = failures.filter { now - $0.value.since < Self.window }
        guard let entry = failures[name] else {
            if failures.count < Self.maxMembers { failures[name] = (1, now) }
            return .usual
        }
        let count = entry.count + 1
        failures[name] = (count, entry.since)
        return count <= Self.usual ? .usual : count == Self.usual + 1 ? .flaps : .knownToFlap
    }

    /// Whether the log leaves out that the member comes and goes.
    func isFlapping(_ name: String, at now: EngineInstant) -> Bool {
        guard let entry = failures[name], now - entry.since < Self.window else { return false }
        return entry.count > Self.usual
    }
}
