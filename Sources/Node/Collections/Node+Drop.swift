internal import ACSAPIValues
internal import ACSReplicatedData
internal import ACSStore
internal import Logging

extension Node {
    /// Deletes some records of a collection after this id: see `Store.drop`. `next` is `nil` at the end. A dry run counts
    /// all records at once. The collection needs no declaration.
    package func drop(_ collection: String, after id: String?, isDryRun: Bool) async throws(NodeError) -> (
        count: Int, next: String?
    ) {
        guard RowKey.isCollectionName(collection.utf8), !CollectionLayout.isReserved(collection) else {
            throw NodeError(faults: [
                RequestFault(message: "expected the name of a collection", location: "path.collection")
            ])
        }
        let store: Store = try servingStore
        do {
            guard !isDryRun else { return (try await store.recordCount(of: collection), nil) }
            let last: RowKey? = id.map { RowKey(.record, ByteString("\(collection)/\($0)")) }
            let keys: [RowKey] = try await store.drop(collection, after: last)
            if id == nil { logger.log(.info, "An operator drops a collection", [.collection: collection]) }
            return (keys.count, keys.last?.id)
        } catch { throw NodeError(error) }
    }
}
