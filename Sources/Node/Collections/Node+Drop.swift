internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSStore
internal import Logging

extension Node {
    /// What one request of a drop has deleted, or what the whole drop would delete.
    package struct DroppedPage: Sendable {
        package var count: Int = 0
        /// The id for the next request; `nil` at the end.
        package var next: String?
        /// See `catchUp(on:)`.
        package var notAsked: [String] = []
        package var losses: [Loss] = []
        /// No replica declares the collection or has had records of it, so the name is probably mistyped.
        package var isUnknown: Bool = false
    }

    /// Deletes some records of a collection after this id: see `Store.drop`. A dry run counts all records at once. The
    /// collection needs no declaration. A later page is refused too if a replica has gone away.
    package func drop(_ collection: String, after id: String?, _ consent: Consent) async throws(NodeError)
        -> DroppedPage
    {
        guard RowKey.isCollectionName(collection.utf8), !CollectionLayout.isReserved(collection) else {
            throw NodeError(faults: [
                RequestFault(message: "expected the name of a collection", location: "path.collection")
            ])
        }
        let store: Store = try servingStore
        var page = DroppedPage()
        if id == nil {
            page.notAsked = try await catchUp(on: nil)
        } else if !consent.isForced {
            page.notAsked = try await catchUpIfApart(on: nil)
        }
        if id == nil, page.notAsked.isEmpty, await possibleUsers(of: collection).isEmpty,
            !declarations.collections.contains(where: { $0.name == collection })
        {
            do { page.isUnknown = try await !store.hasTraces(of: collection) } catch { throw NodeError(error) }
        }
        if consent.isDryRun {
            do { page.count = try await store.recordCount(of: collection) } catch { throw NodeError(error) }
        }
        // Also without records here, a drop erases the history and the conflicts of all replicas.
        page.losses = Loss.ofAbsent(
            page.notAsked, "their changes to the dropped records are lost, except as rescued records on those nodes")
        try consent.check(page.losses)
        guard !consent.isDryRun else { return page }
        do {
            if id == nil, !page.notAsked.isEmpty { try await store.markDeletes(of: collection) }
            let last: RowKey? = id.map { RowKey(.record, ByteString("\(collection)/\($0)")) }
            let keys: [RowKey] = try await store.drop(collection, after: last)
            page.count = keys.count
            page.next = keys.last?.id
            // The upkeep tries again, and the drop is complete either way.
            if keys.isEmpty { try? await store.finishLoad(of: collection) }
        } catch { throw NodeError(error) }
        if id == nil { logger.log(.info, "An operator drops a collection", [.collection: collection]) }
        return page
    }
}
