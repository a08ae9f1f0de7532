internal import ACSStore
internal import Transport

/// The upkeep of real stores, by the schedule of the service. A store in memory needs none.
extension World {
    /// Runs the jobs that are due, and goes on until the process ends.
    func keepUp(_ node: SimulatedNode) {
        guard let process = node.process, let database = keptDatabase(of: node) else { return }
        guard !process.isPaused, isMended || now >= node.disk.hangsUntil, !node.isSyncing else {
            return perform(in: .milliseconds(20), whileRunning: node.index) { $0.keepUp(node) }
        }
        var (schedule, scrub) = process.upkeep ?? (UpkeepSchedule(gcInterval: nil), Scrub())
        while true {
            var (job, outcome) = (UpkeepSchedule.Job?.none, UpkeepSchedule.Outcome.failed)
            do throws(StoreError) {
                try database.keepUp(at: reading(node)) { (store) throws(StoreError) in
                    job = schedule.nextJob(store.upkeepStatus, at: now)
                    if let job { outcome = try store.perform(job, &scrub) }
                }
            } catch { noteFailure(error, of: node.index) }
            noteOutsideWrites(on: node)
            guard let job else { break }
            // The scrub of a sound disk counts as slow, so it runs rarely and costs a run little.
            let duration: Duration = job == .prove ? .milliseconds(10) : node.disk.isDamaged ? .zero : .milliseconds(50)
            schedule.note(outcome, of: job, duration: duration, at: now)
        }
        process.upkeep = (schedule, scrub)
        if database.committed.waiting.count > 0 { self.schedule(.tell, on: node.index, in: .zero) }
        perform(in: schedule.nextDeadline - now, whileRunning: node.index) { $0.keepUp(node) }
    }

    /// Makes a whole pass of the scrub at once.
    func scrub(_ node: SimulatedNode) {
        guard !node.isSyncing else {
            return perform(in: .milliseconds(20), whileRunning: node.index) { $0.scrub(node) }
        }
        do throws(StoreError) {
            try keptDatabase(of: node)?.keepUp(at: reading(node)) { (store) throws(StoreError) in try store.scrub() }
        } catch { noteFailure(error, of: node.index) }
    }

    private func keptDatabase(of node: SimulatedNode) -> SQLiteDatabase? {
        options.without.contains(.scrub) ? nil : node.files
    }
}
