package import ACSReplicatedData
internal import ACSRuntime
internal import Transport

/// Records with a time to live. Reads hide them from their expiry on, and a sweep removes them later.
extension Store {
    /// The earliest expiry of a stored record, in milliseconds since 1970; `nil`: none has a time to live. Read from
    /// memory.
    package var nextExpiry: Int64? { rows.shared.nextExpiry }

    /// The earliest time for which `sweep` has work: an expiry or a compaction. Read from memory.
    package var nextSweep: Int64? { rows.shared.nextSweep }

    /// The node's time, by which reads judge expiry.
    package var wallMilliseconds: Int64 { wallClock().milliseconds }

    /// Reports the records that have expired since the last call to `StoreConfiguration.onChanges`.
    package func reportExpiries() async throws(StoreError) {
        guard nextExpiry != nil else { return }
        // Lists show a waiting renewal. Events and peers must have it before the old end, however many edits come first.
        let soon: Int64 = wallMilliseconds + 2_000
        var place: ExpiryPlace? = waitingEditCount > 0 ? try await chore { $0.context.reportedExpiry } : nil
        while let start = place {
            place = try? await write { (transaction) throws(StoreError) in
                try transaction.takeRenewals(after: start, upTo: soon)
            }
        }
        while try await chore({ (core) throws(StoreError) in try core.reportExpiries(upTo: soon) }) {
            // Readers and clients need the processor too.
            guard (try? await Task.sleep(for: .milliseconds(2))) != nil else { return }
        }
    }

    /// Replaces the records that expired up to this time by tombstones, and compacts counters and sets.
    /// Works in parts: see `Pace`.
    package func sweep(upTo time: Int64) async throws(StoreError) {
        var place: ExpiryPlace? = ExpiryPlace(milliseconds: .min)
        while let start = place, !Task.isCancelled {
            let began = ContinuousClock.now
            place = try await write { (transaction) throws(StoreError) in
                try transaction.sweep(after: start, upTo: time)
            }
            if place != nil { try? await Pace.rest(since: began) }
        }
        var keys: ArraySlice<RowKey> = try await chore { $0.context.compactions.due(upTo: time)[...] }
        while !keys.isEmpty, !Task.isCancelled {
            let began: ContinuousClock.Instant = .now
            keys = try await write { [keys] (transaction) throws(StoreError) in
                try transaction.compact(keys, upTo: time)
            }
            if !keys.isEmpty { try? await Pace.rest(since: began) }
        }
    }

    /// Notes the declared times to live of these collections, and returns at once. `changedAt`: a record that had ended by
    /// then gets no longer life. From now on no other record is swept by a shorter, former time to live.
    /// `wanted`: the shorter ones that the node has not taken.
    package func note(timesToLive: [String: TimeToLive], wanted: [String: TimeToLive] = [:], changedAt: Int64) {
        let wall: WallReading = wallClock()
        // A clock that has leapt ahead must end no record.
        let time: Int64 = min(changedAt, wall.confirmedMilliseconds)
        rows.shared.lives.update { lives in
            for (name, life) in timesToLive {
                lives.change(name, to: life, wanted: wanted[name], at: time, now: wall.milliseconds)
            }
        }
    }

    /// Saves the times to live, and gives the stored records their longer lives. Works in parts: see `Pace`. `goesOn` gets
    /// the end up to which that is done. A later call does the rest, also after a crash. Calls may overlap.
    ///
    /// On a nearly full disk it only keeps ahead of the time, so that sweeps go on and can make room.
    package func extendLives(while goesOn: (Int64) -> Bool = { _ in true }) async throws(StoreError) {
        while rows.shared.lives.update({ $0.place != nil || !$0.isSaved }) {
            let began: ContinuousClock.Instant = .now
            let reached: Int64 = rows.shared.lives.update { $0.place?.milliseconds } ?? .max
            let isDue: Bool = reached < wallMilliseconds + 5_000
            let done: DeclaredLives = try await write(needsRoom: !isDue) { (transaction) throws(StoreError) in
                guard transaction.room?.admitsMerges != false else { throw .diskFull(path: transaction.path) }
                return try transaction.extendStoredLives()
            }
            rows.shared.lives.update { $0.noteCommit(of: done) }
            guard let place = done.place, goesOn(place.milliseconds) else { return }
            try await Pace.rest(since: began)
        }
    }

    /// The version with the life that a longer time to live gives it. For a version that is no longer stored.
    package func extended(_ version: UserRecord) -> UserRecord {
        let log: TimeToLiveLog? = rows.shared.lives.update { $0.log(for: version.key) }
        return log?.extending(version, on: nodeID, WriteTerms(writer: nodeID.rawValue)) ?? version
    }

    /// The time that has certainly come. Whatever destroys data goes by it.
    package var confirmedMilliseconds: Int64 { wallClock().confirmedMilliseconds }

    /// Moves the expiries that this node has set by a slow time, and the times of its history. Works in parts: see `Pace`.
    package func shiftExpiries(_ shift: ExpiryShift) async throws(StoreError) {
        let unfinished: ExpiryPlace? = unfinishedShift.value.flatMap { $0.shift == shift ? $0.place : nil }
        var place: ExpiryPlace? = unfinished ?? ExpiryPlace(milliseconds: .max)
        while let start = place {
            unfinishedShift.value = (shift, start)
            guard !Task.isCancelled else { throw .cancelled }
            let began: ContinuousClock.Instant = .now
            place = try await write { (transaction) throws(StoreError) in
                try transaction.shiftExpiries(shift, after: start)
            }
            if place != nil { try? await Pace.rest(since: began) }
        }
    }

    /// Discards the rescued records that expired up to `now`. Returns the earliest expiry of the others; `.max`: there is
    /// none.
    package func dropRescued(expiredUpTo now: Int64) async throws(StoreError) -> Int64 {
        var (next, last): (Int64, RowKey) = (.max, RowKey(.record, ""))
        while true {
            let page: [UserRecord] = try await items(of: .rescued, after: last, maxBytes: 64 << 10).compactMap(\.record)
                .map(extended)
            guard let end = page.last else { return next }
            let expired = Set<RowKey>(page.filter { !$0.isAlive(at: now) }.map(\.key))
            if !expired.isEmpty {
                try await write { (transaction) throws(StoreError) in
                    try transaction.dropRescued(expired, expiredUpTo: now)
                }
            }
            (next, last) = (page.compactMap(\.expiresAtMilliseconds).filter { $0 > now }.reduce(next, min), end.key)
        }
    }

    /// The query without the records that have expired.
    func hidingExpired(_ query: RecordQuery) -> RecordQuery {
        var query = query
        let now: Int64 = wallMilliseconds
        if query.layout.tables.contains(where: \.hasExpiry) || nextExpiry ?? .max <= now { query.expiredUpTo = now }
        return query
    }
}
