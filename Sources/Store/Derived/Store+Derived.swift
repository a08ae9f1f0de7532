internal import ACSRuntime

extension Store {
    /// Whether a query has met damage since the last whole verification. Read from memory.
    package var suspectsDamage: Bool { hasMetDamage.isSet }

    /// Verifies all derived data on a thread of its own, and has the writer rebuild what is wrong. Throws `corrupt` if other
    /// pages are damaged, and `cancelled` soon after the task is cancelled.
    package func verifyDerivedData() async throws(StoreError) {
        // The damage of an index may hide that of its table.
        for _ in 0..<3 { guard try await rebuild(foundBy: PageCheck.parts) else { break } }
        for kind in DerivedKind.allCases {
            try await rebuild { (inspection) throws(StoreError) in try kind.data.verify(inspection) }
        }
        hasMetDamage.set(false)
    }

    /// Returns whether there was anything to rebuild.
    @discardableResult
    private func rebuild(foundBy find: @escaping @Sendable (Inspection) throws(StoreError) -> [DerivedPart])
        async throws(StoreError) -> Bool
    {
        let files: WatchedFiles = try await chore { $0.database.files }
        let isCancelled = AtomicFlag()
        let result: Result<[DerivedPart], StoreError>? = await withTaskCancellationHandler {
            try? await Blocking.run {
                Result { () throws(StoreError) in
                    let inspection = try Inspection(files, isCancelled: { isCancelled.isSet }) {
                        (worked) throws(StoreError) in
                        guard !isCancelled.isSet else { throw .cancelled }
                        Pace.block(after: worked)
                    }
                    return try find(inspection)
                }
            }
        } onCancel: {
            isCancelled.set(true)
        }
        guard let parts = try result?.get() else { throw .overloaded }
        guard !parts.isEmpty else { return false }
        return try await chore { (core) throws(StoreError) in try core.rebuild(parts) }
    }
}
