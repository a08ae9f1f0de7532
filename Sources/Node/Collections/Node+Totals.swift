internal import ACSNodeConfiguration
package import ACSReplication
internal import ACSStore

/// An exported counter is a total. Increments that the importing node lacks count on top of it, although it has them.
extension Node {
    /// For a node that may lack writes of the replicas in `notAsked`. Throws if a write of an import would set a counter
    /// of a record that they may have. Every export has `created_at`, so a record without it is new input.
    package func refuseTotals(in writes: [RecordWrite], by rules: RecordRules, notAsked: [String])
        async throws(NodeError)
    {
        guard !notAsked.isEmpty else { return }
        let store: Store = try servingStore
        let counters: [ArraySlice<UInt8>] = rules.declaration.layout.counters.map(\.storedName)
        // All replicas had the same records at that time. So an older one that is missing here was deleted.
        let collectedUpTo: Int64 = await doubt == nil ? store.gc.state.floor.time.milliseconds : .min
        for write in writes {
            let totals: [RecordWrite.Value] = write.changes.values.filter { counters.contains($0.name) }
            guard !totals.isEmpty, let createdAt = write.createdAtMilliseconds else { continue }
            if let record = try await row(write.key)?.record {
                if write.action == .create || totals.allSatisfy({ record[$0.name].count == $0.value.count }) {
                    continue
                }
            } else {
                // The increments of a deleted or expired record do not reach its successor.
                let ended: Int64?
                do { ended = try await store.lastWrite(of: write.key) } catch { throw NodeError(error) }
                if createdAt <= ended ?? collectedUpTo { continue }
            }
            throw NodeError(
                .unavailable,
                "the node could not ask \(notAsked.prefix(10).joined(separator: ", ")), so increments in the record "
                    + "\(write.key.id.debugDescription) could count twice; import when all replicas are up, or with --force"
            )
        }
    }
}
