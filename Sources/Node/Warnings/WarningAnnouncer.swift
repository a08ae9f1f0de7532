internal import Transport

/// Decides which kinds of warnings a member announces. Each change reaches all members, so a warning that comes and goes
/// stays announced for longer each time.
struct WarningAnnouncer: Sendable {
    /// How long a warning that has come back stays after its cause. The time doubles with each return.
    private static let holds: ClosedRange<Duration> = .seconds(5) ... .seconds(300)
    /// After this time without it, a warning counts as new.
    private static let memory: Duration = .seconds(600)

    private struct Episode {
        /// The start of the present run of looks that have found it; `nil`: the last one has not.
        var since: EngineInstant?
        var isAnnounced: Bool = false
        /// The last look that found it while it was announced.
        var lastSeen: EngineInstant?
        var hold: Duration = .zero
    }

    private var episodes: [WarningKind: Episode] = [:]

    /// The gravest first.
    var kinds: [WarningKind] {
        episodes.isEmpty ? [] : WarningKind.allCases.filter { episodes[$0]?.isAnnounced == true }
    }

    /// Takes the result of a look. `now` never decreases.
    mutating func note(_ found: Set<WarningKind>, at now: EngineInstant) {
        for kind in found.union(episodes.keys) where kind.predicate != nil {
            var episode: Episode = episodes[kind] ?? Episode()
            episode.since = found.contains(kind) ? episode.since ?? now : nil
            let calm: Duration = episode.lastSeen.map { now - $0 } ?? Self.memory
            if let since = episode.since, episode.isAnnounced || now - since >= kind.patience {
                if !episode.isAnnounced, episode.lastSeen != nil {
                    episode.hold = min(max(episode.hold * 2, Self.holds.lowerBound), Self.holds.upperBound)
                }
                episode.isAnnounced = true
                episode.lastSeen = now
            } else if calm >= episode.hold {
                episode.isAnnounced = false
            }
            episodes[kind] = episode.since == nil && calm >= Self.memory ? nil : episode
        }
    }
}
