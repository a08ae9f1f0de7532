package import ACSNodeConfiguration
package import ACSReplicatedData
package import ACSStore

/// What an import would do to one collection.
package struct ImportTotals: Sendable {
    package var updatedCount: Int = 0
    package var deletedCount: Int = 0
    /// The encoded size of the records that it would update or delete.
    package var replacedBytes: Int64 = 0
    /// The rows that get a new id although the caller has not asked for that.
    package var idlessCount: Int = 0

    package init() {}
}

extension Node {
    /// See `Store.forecast`.
    package func forecast(_ writes: ArraySlice<RecordWrite>) async throws(NodeError) -> WriteForecast {
        let store: Store = try servingStore
        do { return try await store.forecast(writes) } catch { throw NodeError(ofWrite: error) }
    }

    /// Call this before each of the requests that write one import. A collection that was empty may then do without its
    /// indexes until the one that `isLast`.
    package func prepareImport(ofCount count: Int, into collection: String, isLast: Bool) async {
        // The writes report a fault of the store, and the upkeep builds the indexes that are still missing.
        if isLast {
            try? await servingStore.finishLoad(of: collection)
        } else if count >= Store.minLoadRowCount {
            try? await servingStore.noteLoad(of: collection)
        }
    }

    /// What the collection would lose by an import. `notAsked` is the result of `catchUp`.
    package func losses(ofImport totals: ImportTotals, into declaration: CollectionDeclaration, notAsked: [String])
        async throws(NodeError) -> [Loss]
    {
        let name: String = declaration.name
        let deleted: Int = totals.deletedCount
        let stored: Int = deleted > 0 || totals.idlessCount > 0 ? try await recordCount(of: declaration.layout) : 0
        var losses: [Loss] = []
        if deleted > 0 {
            let deletes: String =
                "the import would delete \(deleted) of the \(Warning.count(stored, "record")) in \(name)"
            losses += Loss.ofAbsent(notAsked, "\(deletes), and their changes to these would be lost")
            if deleted > stored / 2 { losses.append(Loss(.mostRecords, "\(deletes), which is over half")) }
        }
        losses += lossOfHistory(replacing: totals.replacedBytes, records: totals.updatedCount + deleted, in: name)
        if totals.idlessCount > 0, stored > 0 {
            let message: String =
                "the import would add \(Warning.count(totals.idlessCount, "row")) without an id to the "
                + "\(Warning.count(stored, "record")) in \(name), which may be the same ones (--id names a column of ids, "
                + "and --new-ids says that the rows are new)"
            losses.append(Loss(.doubledRows, message))
        }
        return losses
    }

    /// If the exact count takes too long for a query, the result includes expired records.
    private func recordCount(of layout: CollectionLayout) async throws(NodeError) -> Int {
        if let living = try? await count(RecordQuery(layout)) { return living }
        let store: Store = try servingStore
        do { return try await store.recordCount(of: layout.name) } catch { throw NodeError(error) }
    }
}
