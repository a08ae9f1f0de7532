internal import ACSReplicatedData
internal import ACSRuntime
package import Transport

/// Decides when the store is proved, scrubbed, repaired and shrunk, and when a node that stands alone collects.
///
/// A value without I/O. Its driver runs each job of `nextJob`, reports it to `note`, and sleeps until `nextDeadline` when
/// no job is due. Jobs that are not done in parts are due at whole seconds, so an idle node wakes once a second.
package struct UpkeepSchedule: Sendable {
    /// Each job is a function of `Store`.
    package enum Job: Equatable, Sendable {
        case prove, scrub, advanceTables
        case repair(isAfterScrub: Bool)
        case collect(age: Duration)
        case shrink(isRepeated: Bool)
    }

    /// `unfinished`: a further part of the job follows, or a reader has kept the file from shrinking.
    package enum Outcome: Sendable { case done, unfinished, failed }

    /// What the schedule has to know of the store.
    package struct Status: Sendable {
        let watermark: Watermark
        let tombstoneCount: Int
        let rescuedCount: Int
        var hasTableWork: Bool = false
        /// After a pass, the scrub rests a second for each row.
        var rowCount: Int = 0
        /// Grows when the scrub or a read meets a sign of damage.
        var suspicionCount: Int = 0
    }

    /// `nil`: the job is not planned. The proof is the first pass of the scrub, so the scrub begins after it.
    private struct Deadlines {
        var prove: EngineInstant? = .zero
        var scrub: EngineInstant?
        var repair = EngineInstant.zero
        var advanceTables: EngineInstant?
        /// A write may bring work on tables while the repair pauses.
        var look: EngineInstant = .zero
        var collect = EngineInstant.zero
        var shrink: EngineInstant? = .zero
    }

    /// An undisturbed file is checked at least this often.
    package static let checkInterval: Duration = .seconds(86_400)
    /// For a process that was suspended during a job.
    private static let longestPause = Duration.seconds(120)
    private static let maxRoundsPerSecond = 4
    /// So many new tombstones between two looks are a mass delete, which frees more pages first.
    private static let manyDeletes: Int = 100

    private let gcInterval: Duration?
    private let tombstoneRetention: Duration?
    private var due = Deadlines()
    private var isAfterScrub = false
    private var isShrinkRepeated = false
    private var roundCount = 0
    /// A change of either may have freed pages.
    private var last = (watermark: Watermark(), rescuedCount: 0)
    private var lastTombstoneCount: Int = 0
    private var scrubRest: Duration = .zero
    private var lastSuspicionCount: Int = 0
    private var isScrubResting: Bool = false
    /// The pass under way may have gone by the damage already, so the next one follows at once.
    private var repeatsScrub: Bool = false

    /// `gcInterval`: `nil` for a member of a cluster, whose core leads the rounds. `tombstoneRetention`: by default the
    /// interval.
    package init(gcInterval: Duration?, tombstoneRetention: Duration? = nil) {
        self.gcInterval = gcInterval
        self.tombstoneRetention = tombstoneRetention
    }

    /// Whether the tree is not known to be right yet.
    package var isProving: Bool { due.prove != nil }

    /// When to call `nextJob` again after it has returned `nil`.
    package var nextDeadline: EngineInstant {
        min(due.look, due.repair, due.prove ?? due.repair, due.advanceTables ?? due.repair)
    }

    /// The job to run now.
    package mutating func nextJob(_ store: Status, at now: EngineInstant) -> Job? {
        // A delete frees the pages of its values long before its tombstone goes.
        let deleteCount: Int = store.tombstoneCount - lastTombstoneCount
        lastTombstoneCount = store.tombstoneCount
        if deleteCount > (due.shrink == nil ? 0 : Self.manyDeletes), due.shrink != .zero {
            due.shrink = Self.tick(now, after: .seconds(10))
        }
        if last != (store.watermark, store.rescuedCount) {
            // A busy garbage collection frees more pages first.
            (last, due.shrink) = ((store.watermark, store.rescuedCount), Self.tick(now, after: .seconds(1)))
        }
        scrubRest = min(.seconds(store.rowCount), Self.checkInterval)
        if exchange(&lastSuspicionCount, with: store.suspicionCount) != store.suspicionCount { wakeScrub(at: now) }
        due.look = Self.tick(now)
        due.advanceTables = store.hasTableWork ? due.advanceTables ?? now : nil
        func isDue(_ deadline: EngineInstant?) -> Bool { deadline.map { $0 <= now } ?? false }
        if isDue(due.repair) { return isDue(due.scrub) ? .scrub : .repair(isAfterScrub: isAfterScrub) }
        if let gcInterval, store.tombstoneCount > 0, isDue(due.collect) {
            return .collect(age: tombstoneRetention ?? gcInterval)
        }
        if isDue(due.shrink) { return .shrink(isRepeated: isShrinkRepeated) }
        if isDue(due.advanceTables) { return .advanceTables }
        return isDue(due.prove) ? .prove : nil
    }

    /// A job has ended at `now`, after it has worked for `duration`.
    package mutating func note(_ outcome: Outcome, of job: Job, duration: Duration, at now: EngineInstant) {
        switch (job, outcome) {
        case (.prove, .done):
            due.prove = nil
            rest(from: Self.tick(now))
        case (.prove, .unfinished): due.prove = now + Pace.rest(after: duration)
        // Repairs that repeat hold up writes for at most a tenth of the time.
        case (.prove, .failed): due.prove = Self.tick(now, after: duration * 9)
        case (.advanceTables, .unfinished): due.advanceTables = now + Pace.rest(after: duration)
        case (.advanceTables, _): due.advanceTables = Self.tick(now, after: .seconds(1))
        case (.repair, _):
            if isAfterScrub, outcome == .failed { wakeScrub(at: now) }
            (due.repair, isAfterScrub) = (Self.tick(now, after: duration * 9), false)
        // A step that fails is made again. The repair reports a cause that lasts.
        case (.scrub, .failed): due.scrub = Self.tick(now)
        // Reading takes at most 0.5 % of the time.
        case (.scrub, _):
            (due.scrub, isAfterScrub, isScrubResting) = (Self.tick(now, after: duration * 200), true, false)
            if outcome == .done { rest(from: Self.tick(now, after: duration * 200)) }
        case (.collect, .unfinished):
            roundCount = (roundCount + 1) % Self.maxRoundsPerSecond
            if roundCount == 0 { due.collect = Self.tick(now) }
        case (.collect, _): (due.collect, roundCount) = (now + (gcInterval ?? .zero), 0)
        case (.shrink, .done): (due.shrink, isShrinkRepeated) = (nil, false)
        case (.shrink, .unfinished): (due.shrink, isShrinkRepeated) = (Self.tick(now, after: .seconds(1)), true)
        case (.shrink, .failed): due.shrink = Self.tick(now, after: .seconds(59))
        }
    }

    private mutating func rest(from start: EngineInstant) {
        isScrubResting = !exchange(&repeatsScrub, with: false) && scrubRest > .zero
        due.scrub = isScrubResting ? start + scrubRest : start
    }

    private mutating func wakeScrub(at now: EngineInstant) {
        if exchange(&isScrubResting, with: false) { due.scrub = Self.tick(now) } else { repeatsScrub = true }
    }

    /// The first whole second after the pause.
    private static func tick(_ now: EngineInstant, after pause: Duration = .zero) -> EngineInstant {
        .zero + .seconds((now + min(pause, longestPause)).wholeMilliseconds / 1_000 + 1)
    }
}

extension SharedIndex {
    var upkeepStatus: UpkeepSchedule.Status {
        let (state, tombstoneCount) = gc
        return UpkeepSchedule.Status(
            watermark: state.watermark, tombstoneCount: tombstoneCount, rescuedCount: rescuedCount,
            hasTableWork: tableWork.value.isDue, rowCount: read { index, _ in index.tree.count },
            suspicionCount: outsideChanges.mismatchedBuckets)
    }
}
