internal import Transport

/// One running suspicion (Lifeguard §4.2). It is long while there is a single accuser, and each independent
/// confirmation shortens it.
struct Suspicion: Sendable {
    private let startedAt: EngineInstant
    private let minimum, maximum: Duration
    /// Number of confirmations that bring the suspicion to its minimum.
    private var needed: Int
    /// The first accuser and the members that confirmed, at most `needed` of them.
    private var accusers: [String]
    /// When the suspect is declared failed.
    private(set) var deadline: EngineInstant

    init(accuser: String, needed: Int, minimum: Duration, maximum: Duration, at now: EngineInstant) {
        startedAt = now
        self.needed = needed
        self.minimum = minimum
        self.maximum = maximum
        accusers = [accuser]
        deadline = now
        refreshDeadline()
    }

    /// Counts `accuser`. Returns the new deadline; `nil` if it has accused before, or if enough members have.
    mutating func confirm(by accuser: String) -> EngineInstant? {
        guard accusers.count <= needed, !accusers.contains(accuser) else { return nil }
        accusers.append(accuser)
        refreshDeadline()
        return deadline
    }

    /// Lowers `needed`, because fewer members are left that could confirm. Returns the new deadline; `nil` if the
    /// number was not higher.
    mutating func lower(toNeeded fewer: Int) -> EngineInstant? {
        guard fewer < needed else { return nil }
        needed = fewer
        refreshDeadline()
        return deadline
    }

    private mutating func refreshDeadline() {
        deadline =
            startedAt
            + SWIMFormulas.suspicionTimeout(
                confirmations: min(accusers.count - 1, needed), needed: needed, minimum: minimum, maximum: maximum)
    }
}
