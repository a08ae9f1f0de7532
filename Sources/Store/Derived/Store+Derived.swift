internal import Glibc
internal import ACSRuntime

extension Store {
    /// Whether a query has met damage since the last verification began. Read from memory.
    package var suspectsDamage: Bool { hasMetDamage.isSet }

    /// Grows with each commit of another program, and each sign of damage. Read from memory.
    package var disturbanceCount: Int {
        let changes: OutsideChanges = outsideChanges
        return writer.queue.vitals.outsideCommits.value + changes.allDamage + changes.mismatchedBuckets
            + readers.suspicions.value
    }

    /// Verifies all derived data on a thread of its own, and has the writer rebuild what is wrong. Returns that thread's
    /// processor time. Throws `corrupt` if other pages are damaged. Throws `cancelled` soon after the task is cancelled, or
    /// the writer needs the room of the log.
    @discardableResult
    package func verifyDerivedData() async throws(StoreError) -> Duration {
        hasMetDamage.set(false)
        // A program can edit the schema, and leave its version as it is.
        try await chore { $0.state.setup = nil }
        var work: Duration = .zero
        // The damage of an index may hide that of its table.
        for _ in 0..<3 { guard try await rebuild(counting: &work, foundBy: PageCheck.parts) else { break } }
        var lackOfRoom: StoreError?
        for kind in DerivedKind.allCases {
            do throws(StoreError) {
                try await rebuild(counting: &work) { (inspection) throws(StoreError) in
                    let parts: [DerivedPart] = try kind.data.verify(inspection)
                    guard parts.contains(where: \.isDamage) else { return parts }
                    // Pages may have gone bad since their check, and must not be dropped like sound ones.
                    let damaged: [DerivedPart] = try PageCheck.parts(inspection)
                    return damaged.isEmpty ? parts : damaged
                }
            } catch .diskFull(let path) {
                // The repair of a later kind may need less.
                lackOfRoom = .diskFull(path: path)
            }
        }
        if let lackOfRoom { throw lackOfRoom }
        return work
    }

    /// Returns whether there was anything to rebuild.
    @discardableResult
    private func rebuild(
        counting work: inout Duration,
        foundBy find: @escaping @Sendable (Inspection) throws(StoreError) -> [DerivedPart]
    ) async throws(StoreError) -> Bool {
        let files: WatchedFiles = try await chore { $0.database.files }
        // Nothing could be rebuilt, and the file may thaw under the connection.
        guard !files.isFrozen else { return false }
        let isCancelled = AtomicFlag()
        let claims: AtomicCount = writer.queue.vitals.logClaims
        let running: AtomicCount = writer.queue.vitals.verifications
        let isOver: @Sendable () -> Bool = { [before = claims.value] in isCancelled.isSet || claims.value != before }
        let result: Result<([DerivedPart], Duration), StoreError>? = await withTaskCancellationHandler {
            try? await Blocking.run {
                Result { () throws(StoreError) in
                    running.add()
                    defer { running.add(-1) }
                    let inspection = try Inspection(files, isCancelled: isOver) { (worked) throws(StoreError) in
                        guard !isOver() else { throw .cancelled }
                        Pace.block(after: worked)
                    }
                    let parts: [DerivedPart] = try find(inspection)
                    var time = timespec()
                    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
                    return (parts, .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec))
                }
            }
        } onCancel: {
            isCancelled.set(true)
        }
        guard let (parts, time) = try result?.get() else { throw .overloaded }
        work += time
        guard !parts.isEmpty else { return false }
        return try await chore { (core) throws(StoreError) in try core.rebuild(parts) }
    }
}
