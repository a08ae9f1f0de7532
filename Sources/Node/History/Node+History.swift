internal import ACSAPIValues
package import ACSNodeConfiguration
package import ACSReplication
package import ACSStore
package import Transport

/// The versions of records. The REST API and the library both use these calls.
extension Node {
    /// A page of a record's versions, the latest first. Throws `notFound` if the node knows nothing of the record.
    package func versions(of key: RowKey, in declaration: CollectionDeclaration, before cursor: Int64?, limit: Int)
        async throws(NodeError) -> (versions: [RecordVersion], next: Int64?)
    {
        let (store, limits): (Store, HistoryLimits) = (try servingStore, try declaration.historyLimits)
        let page: (versions: [RecordVersion], next: Int64?)
        do {
            page = try await store.versions(
                of: key, limits, before: cursor, limit: limit, maxBytes: RecordSelection.maximumPageBytes)
        } catch { throw NodeError(error) }
        guard cursor != nil || !page.versions.isEmpty else { throw .noSuchRecord }
        return page
    }

    /// The name of a replica, or its id if it is none any more.
    package func name(of node: NodeID) -> String {
        guard node != store?.nodeID else { return configuration.nodeName }
        guard !node.isOfAmendments else { return "migrate" }
        return store?.gc.state.roster.replicas.first { $0.nodeID == node }?.name ?? "\(node)"
    }

    /// `nil`: the history of this node lacks that version.
    func find(_ version: UInt64, of key: RowKey, in declaration: CollectionDeclaration) async throws(NodeError)
        -> FoundVersion?
    {
        let (store, limits): (Store, HistoryLimits) = (try servingStore, try declaration.historyLimits)
        do { return try await store.find(version, of: key, limits) } catch { throw NodeError(error) }
    }
}

extension CollectionDeclaration {
    /// Throws `invalid` for a collection without history.
    package var historyLimits: HistoryLimits {
        get throws(NodeError) {
            guard let limits = layout.history else {
                let advice: String = "\(name) keeps no history; declare `history: 7d` for it"
                throw NodeError(faults: [RequestFault(message: advice, location: "query.collection")])
            }
            return limits
        }
    }
}
