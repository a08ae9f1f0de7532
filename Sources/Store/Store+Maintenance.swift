internal import ACSReplicatedData
internal import ACSRuntime

extension Store {
    /// Read from memory.
    package var upkeepStatus: UpkeepSchedule.Status {
        var status: UpkeepSchedule.Status = rows.shared.upkeepStatus
        status.suspicionCount += readers.suspicions.value
        return status
    }

    /// Runs a job of the schedule, and measures its time.
    package func perform(
        _ job: UpkeepSchedule.Job, _ scrub: inout Scrub
    ) async -> (Result<UpkeepSchedule.Outcome, StoreError>, Duration) {
        let start = ContinuousClock.now
        var isDone = true
        do throws(StoreError) {
            switch job {
            case .prove: isDone = try await prove()
            case .advanceTables:
                isDone = try await !chore { (core) throws(StoreError) in
                    core.database.checkpointEarly()
                    return try core.advanceTables()
                }
            case .scrub:
                let passCount: Int = scrub.passCount
                let duration: Duration = try await advance(&scrub)
                return (.success(scrub.passCount > passCount ? .done : .unfinished), duration)
            case .repair(let isAfterScrub): try await repair(after: isAfterScrub ? scrub : nil)
            case .collect(let age): isDone = try await !collectAlone(age: age)
            case .shrink(let isRepeated): isDone = try await shrink(isRepeated: isRepeated)
            }
        } catch { return (.failure(error), .now - start) }
        return (.success(isDone ? .done : .unfinished), .now - start)
    }

    /// Makes the next step of `scrub`, which only reads. Returns the time that this took on a reader's thread. Call
    /// `repair` afterwards, also after an error.
    package func advance(_ scrub: inout Scrub) async throws(StoreError) -> Duration {
        let duration: Duration
        (scrub, duration) = try await readers.read(.walk) { [scrub, rows] (reader) throws(StoreError) in
            var scrub = scrub
            let start = ContinuousClock.now
            try scrub.step(rows.shared, reader)
            return (scrub, ContinuousClock.now - start)
        }
        return duration
    }

    /// Repairs what the last step of `scrub` has found, if one is given. Also takes over the writes of other programs,
    /// and recovers removed files. Writes wait meanwhile. `outsideChanges` counts the findings.
    /// Throws if a fault remains.
    package func repair(after scrub: Scrub?) async throws(StoreError) {
        try await chore { (core) throws(StoreError) in
            core.probeDisk()
            core.measureSpace()
            try core.repair(buckets: scrub?.suspects ?? [])
            core.database.checkpointEarly()
        }
    }

    /// Makes a step of the first pass after a start from a saved tree. Writes wait meanwhile, for about 2 ms. Returns
    /// whether the tree is known to be right. A wrong tree is made anew, and counts in `outsideChanges`.
    package func prove() async throws(StoreError) -> Bool {
        try await chore { (core) throws(StoreError) in try core.prove(rowCount: 1_024) }
    }

    /// The database as it is now, with all acknowledged writes. The log cannot be reused while the snapshot lives. Use
    /// one snapshot at a time. `doubt` and `declarations` go into its label.
    package func snapshot(doubt: String? = nil, declarations: String? = nil) async throws(StoreError) -> Snapshot {
        // Further edits may be committed during each round.
        for _ in 0..<3 { try await takeWaitingEdits() }
        return try await chore { [self] (core) throws(StoreError) in
            try core.takeOutsideChanges()
            // Otherwise the backup would have a part of another program's transaction.
            try core.takeAllEdits()
            let label = BackupLabel(
                fingerprint: summary.fingerprint, madeAtMilliseconds: core.context.wallReading.milliseconds,
                doubt: doubt, declarations: declarations)
            return try Snapshot(
                of: core.database.files, label: label)
        }
    }
}
