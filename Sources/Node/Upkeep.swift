internal import ACSReplicatedData
internal import ACSRuntime
internal import ACSStore
internal import Logging
internal import Transport

/// Looks after an open store: runs the jobs of its `UpkeepSchedule` on the real clock, watches its disk, and logs
/// failures and findings.
struct Upkeep: Sendable {
    /// The longest time that the first verification leaves to the start.
    private static let startPatience: Duration = .seconds(600)

    let store: Store
    /// Whether the node still fetches what it has missed.
    let isCatchingUp: @Sendable () -> Bool
    let schedule: UpkeepSchedule
    /// Counts the passes of the scrub that have ended.
    let passes: AtomicCount
    let logger: Logger

    /// Runs until cancelled.
    func run() async {
        async let _ = watchDisk()
        async let _ = watchExpiries()
        async let _ = extendLives()
        async let _ = watchRescued()
        async let _ = findCrowdedRecords()
        async let _ = verifyDerivedData()
        async let _ = mergeSearchIndexes()
        if await SecondTick.next() { await runJobs() }
    }

    private func runJobs() async {
        var (schedule, scrub, hasSavedTree) = (schedule, Scrub(), false)
        var failures = RepeatedLog(interval: .seconds(60))
        var spoiltCount: Int = 0
        func note(_ message: Logger.Message, reason: String) {
            guard let repeats = failures.note("\(message) \(reason)", at: SecondTick.now) else { return }
            logger.log(.error, message, [.reason: reason, .repeats: repeats])
        }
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
            if case .failure(let error) = result, let message = Self.message(for: error, of: job) {
                note(message, reason: "\(error)")
            }
            if store.outsideChanges.mismatchedBuckets > mismatchCount {
                note(
                    "The background check of the database has found damage: check the disk",
                    reason: "\(store.path) differs from its hash tree")
            }
            if store.spoiltCount > spoiltCount {
                logger.log(
                    .warning,
                    "Another program has written invalid todos, which are not replicated: 'check' names the first, so correct or delete it by SQL",
                    [.count: store.spoiltCount])
            }
            spoiltCount = store.spoiltCount
            // A store that has read all rows at its start is proved by the first step.
            if job == .prove, outcome == .unfinished { hasSavedTree = true }
            if job == .prove, outcome == .done, hasSavedTree {
                logger.info("The node has started from its saved hash tree, and has now checked all rows")
            }
        }
    }

    private static func message(for error: StoreError, of job: UpkeepSchedule.Job) -> Logger.Message? {
        switch (job, error) {
        case (.collect, _), (.shrink, _): "The disk space of deleted records and todos could not be freed"
        // The next pass finds the same buckets. `watchDisk` reports a disk that hangs.
        case (.scrub, _), (_, .overloaded), (_, .diskHangs), (_, .cancelled), (.advanceTables, .busy): nil
        case (.advanceTables, _): "Could not take over SQL writes, or build a table or search index: trying on"
        case (.prove, _), (.repair, _): "The database has a fault that the node cannot repair"
        }
    }

    /// Verifies after the start, and then once a day. A sign of damage or a commit of another program brings the next pass
    /// forward, for at most a hundredth of one processor. A pass over a large file takes minutes, so it runs beside the jobs.
    private func verifyDerivedData() async {
        var failures = RepeatedLog(interval: .seconds(60))
        let began: ContinuousClock.Instant = .now
        // A new file has nothing to verify, and a further connection would parse all declarations in vain.
        let isNew: Bool = store.summary.count == 0
        var sound: (at: ContinuousClock.Instant, disturbanceCount: Int)? = isNew ? (began, store.disturbanceCount) : nil
        while await SecondTick.next() {
            let (start, count): (ContinuousClock.Instant, Int) = (.now, store.disturbanceCount)
            let isFresh: Bool =
                sound.map { $0.disturbanceCount == count && start - $0.at < UpkeepSchedule.checkInterval } ?? false
            guard store.suspectsDamage || !isFresh && (start - began > Self.startPatience || !isCatchingUp()) else {
                continue
            }
            var work: Duration = .zero
            do throws(StoreError) {
                work = try await store.verifyDerivedData()
                // A frozen store is not verified.
                sound = work == .zero ? nil : (start, count)
            } catch {
                sound = nil
                let isLasting: Bool = if case .diskFull = error { true } else { error.isDamage }
                if isLasting { work = .now - start }
                if isLasting, let repeats = failures.note("\(error)", at: SecondTick.now) {
                    logger.log(
                        .error, "The database has a fault that the node cannot repair",
                        [.reason: "\(error)", .repeats: repeats])
                }
            }
            let duration: Duration = .now - start
            let end: ContinuousClock.Instant = .now + max(work * 100, duration * 5)
            repeat {
                guard (try? await Task.sleep(for: max(.seconds(10), work * 5))) != nil else { return }
            } while .now < end && !store.suspectsDamage
        }
    }

    /// Writes report the cause of a failure.
    private func mergeSearchIndexes() async {
        while await SecondTick.next() { try? await store.mergeSearchIndexes() }
    }

    /// The next second tries again after a failure, whose cause the other jobs report.
    private func watchExpiries() async {
        while await SecondTick.next() { try? await store.reportExpiries() }
    }

    /// The next second tries again after a failure, whose cause the other jobs report.
    private func extendLives() async {
        repeat { try? await store.extendLives() } while await SecondTick.next()
    }

    /// Once after the start, when the node is less busy.
    private func findCrowdedRecords() async {
        while (try? await Task.sleep(for: .seconds(60))) != nil {
            if (try? await store.findCrowdedRecords()) != nil { return }
        }
    }

    /// Drops rescued records when they expire. They have no index by time, so they are read only after a change of their
    /// number, and when the next one is due.
    private func watchRescued() async {
        var last: (count: Int, nextExpiry: Int64) = (0, .max)
        while await SecondTick.next() {
            let now: Int64 = store.confirmedMilliseconds
            guard store.rescuedCount != last.count || last.nextExpiry <= now else { continue }
            let began: ContinuousClock.Instant = .now
            if let next = try? await store.dropRescued(expiredUpTo: now) { last = (store.rescuedCount, next) }
            try? await Task.sleep(for: (.now - began) * 20)
        }
    }

    /// Lets the store look once a second whether its disk hangs. Never waits for the disk.
    private func watchDisk() async {
        var (wasHanging, wasOversized) = (false, false)
        var failures = RepeatedLog(interval: .seconds(60))
        if store.diskFault == .full {
            logger.log(
                .warning, "The disk is full: the node serves reads, and takes writes as soon as there is disk space",
                [.path: store.path])
        }
        while await SecondTick.next() {
            store.watchDisk()
            let (isHanging, isOversized) = (store.diskFault == .hanging, store.isLogOversized)
            if isHanging, !wasHanging {
                logger.log(
                    .error, "The disk does not answer: writes fail, and this node is not ready until it does",
                    [.path: store.path])
            }
            if wasHanging, !isHanging { logger.log(.info, "The disk answers again", [.path: store.path]) }
            if let error = store.takeSyncFailure(), let repeats = failures.note("\(error)", at: SecondTick.now) {
                logger.log(
                    .error, "The disk has failed: writes are refused until the write-ahead log is safe in the database",
                    [.reason: "\(error)", .repeats: repeats])
            }
            if isOversized, !wasOversized {
                logger.log(
                    .warning,
                    "The write-ahead log is far larger than usual, and grows until the disk is full: a backup or another program keeps a read transaction open",
                    [.path: store.path + "-wal"])
            }
            (wasHanging, wasOversized) = (isHanging, isOversized)
        }
    }
}
