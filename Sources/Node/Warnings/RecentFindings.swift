internal import ACSStore
internal import Transport

/// Troubles that the store has mended at once. Their warnings last for a time, so that an operator sees them.
struct RecentFindings: Sendable {
    private static let droppedMemory: Duration = .seconds(3_600)
    /// As in the alert `DatabaseDamaged`.
    private static let damageMemory: Duration = .seconds(7_200)

    /// The latest `Warning.maxCount`.
    private var dropped: [(what: String, at: EngineInstant)] = []
    private var damagedAt: EngineInstant?

    mutating func note(_ changes: OutsideChanges, at now: EngineInstant) {
        dropped = (dropped + changes.dropped.map { (what: $0, at: now) }).suffix(Warning.maxCount)
        if changes.allDamage + changes.mismatchedBuckets > 0 { damagedAt = now }
    }

    func warnings(at now: EngineInstant) -> [Warning] {
        var found: [Warning] = dropped.filter { now - $0.at < Self.droppedMemory }.map {
            Warning(
                .dropped,
                "This node has dropped what another program had made, since it could not write with it: \($0.what)")
        }
        if let damagedAt, now - damagedAt < Self.damageMemory {
            found.append(Warning(.damaged, "This node has found damage in its database: check the disk"))
        }
        return found
    }
}
