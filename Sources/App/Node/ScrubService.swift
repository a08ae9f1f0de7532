internal import Logging
internal import Runtime
internal import ServiceLifecycle
internal import Store
internal import Transport

/// Runs the jobs of the store's `UpkeepSchedule` on the real clock, and logs their failures and findings.
struct ScrubService: Service {
    private let parts: NodeParts
    private let schedule: UpkeepSchedule
    private let passes: AtomicCount
    private let logger: Logger
    private let failures: FailureLog

    /// - Parameter passes: counts the passes of the scrub that have ended.
    init(parts: NodeParts, schedule: UpkeepSchedule, passes: AtomicCount, logger: Logger) {
        self.parts = parts
        self.schedule = schedule
        self.passes = passes
        self.logger = logger
        failures = FailureLog(logger: logger)
    }

    /// Runs until told to stop.
    func run() async {
        await cancelWhenGracefulShutdown {
            while await SecondTick.next() {
                if let store = parts.store { await keepUp(store) }
            }
        }
        do throws(StoreError) { try await parts.store?.repair(after: nil) } catch {
            failures.note("The node stops with a fault of its database: writes may be lost here", reason: "\(error)")
        }
    }

    private func keepUp(_ store: Store) async {
        var (schedule, scrub, hasSavedTree) = (schedule, Scrub(), false)
        while !Task.isCancelled {
            guard let job = schedule.nextJob(store.upkeepStatus, at: SecondTick.now) else {
                await SecondTick.sleep(until: schedule.nextDeadline)
                continue
            }
            let mismatchCount = store.outsideChanges.mismatchedBuckets
            let (result, duration) = await store.perform(job, &scrub)
            let outcome = (try? result.get()) ?? .failed
            schedule.note(outcome, of: job, duration: duration, at: SecondTick.now)
            passes.add(scrub.passCount - passes.value)
            if case .failure(let error) = result { report(error, of: job) }
            if store.outsideChanges.mismatchedBuckets > mismatchCount {
                failures.note(
                    "The scrub has found damage: check the disk", reason: "\(store.path) differs from its hash tree")
            }
            // A store that has read all rows at its start is proved by the first step.
            if job == .prove, outcome == .unfinished { hasSavedTree = true }
            if job == .prove, outcome == .done, hasSavedTree {
                logger.info("The node has started from its saved hash tree, and has now checked all rows")
            }
        }
    }

    private func report(_ error: StoreError, of job: UpkeepSchedule.Job) {
        switch (job, error) {
        case (.collect, _), (.shrink, _):
            failures.note("The room of deleted todos could not be freed", reason: "\(error)")
        // The next pass finds the same buckets. `DiskService` reports a disk that hangs.
        case (.scrub, _), (_, .overloaded), (_, .diskHangs): break
        case (.prove, _), (.repair, _):
            failures.note("The database has a fault that the node cannot repair", reason: "\(error)")
        }
    }
}
