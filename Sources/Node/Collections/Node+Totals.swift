internal import ACSNodeConfiguration
package import ACSReplicatedData
internal import ACSStore

/// An exported counter is a total. Increments that the importing node lacks count on top of it, although it has them.
extension Node {
    /// Whether the node may lack increments after a catch-up that has missed the replicas in `notAsked`.
    package func mayLackIncrements(notAsked: [String]) throws(NodeError) -> Bool {
        let store: Store = try servingStore
        return !notAsked.isEmpty || store.gc.state.roster.hasEvictedReplicas
    }

    /// The loss if a write of an import would set a counter to a total with increments that may yet arrive. Every export has
    /// `created_at`, so a record without it is new input.
    ///
    /// A replica in `notAsked` may have increments of any record. An evicted node may never return, so it holds up only the
    /// rows that name its increments.
    package func lossOfTotals(in rows: [(RecordWrite, LastIncrements)], by rules: RecordRules, notAsked: [String])
        async throws(NodeError) -> [Loss]
    {
        let store: Store = try servingStore
        let roster: Roster = store.gc.state.roster
        let counters: [ArraySlice<UInt8>] = rules.declaration.layout.counters.map(\.storedName)
        // All replicas had the same records at that time. So an older one that is missing here was deleted.
        let collectedUpTo: Int64 = await doubt == nil ? store.gc.state.watermark.time.milliseconds : .min
        for (write, increments) in rows where !notAsked.isEmpty || increments.includeEvicted(of: roster, beyond: nil) {
            let totals: [RecordWrite.Value] = write.changes.values.filter { counters.contains($0.name) }
            guard !totals.isEmpty, let createdAt = write.createdAtMilliseconds else { continue }
            let record: UserRecord? = try await row(write.key)?.record
            let isOfEvicted: Bool = increments.includeEvicted(of: roster, beyond: record)
            guard isOfEvicted || !notAsked.isEmpty else { continue }
            if let record {
                if write.action == .create || totals.allSatisfy({ record[$0.name].count == $0.value.count }) {
                    continue
                }
            } else {
                // The increments of a deleted or expired record do not reach its successor.
                let ended: Int64?
                do { ended = try await store.lastWrite(of: write.key) } catch { throw NodeError(error) }
                if createdAt <= ended ?? (isOfEvicted ? .min : collectedUpTo) { continue }
            }
            let names: [String] = isOfEvicted ? ["an evicted node"] : Array(notAsked.prefix(10))
            return Loss.ofAbsent(
                names, "increments in the record \(write.key.id.debugDescription) could count twice once it is back")
        }
        return []
    }
}
