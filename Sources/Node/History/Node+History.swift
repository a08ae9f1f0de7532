internal import ACSAPIValues
package import ACSNodeConfiguration
package import ACSReplicatedData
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

    /// A page of the records that have changed lately, and the cursor of the next one. A cursor holds only on its node:
    /// any other text throws `beyondHistory`.
    package func recentChanges(
        in declaration: CollectionDeclaration, _ selection: RecentChanges.Selection, after cursor: String?
    ) async throws(NodeError) -> (entries: [RecentChanges.Entry], next: String?) {
        let store: Store = try servingStore
        let limits: HistoryLimits = try declaration.historyLimits
        let prefix: String = "\(store.nodeID)-"
        var start: Int64?
        if let cursor {
            guard cursor.hasPrefix(prefix), let place = Int64(cursor.dropFirst(prefix.count)), place >= 0 else {
                throw NodeError(.beyondHistory, "that is no cursor of this node; read the list from its start")
            }
            start = place
        }
        do {
            let page: RecentChanges = try await store.recentChanges(
                of: declaration.name, limits, selection, from: start, maxBytes: RecordSelection.maximumPageBytes)
            return (page.entries, page.next.map { "\(prefix)\($0)" })
        } catch { throw NodeError(error) }
    }

    /// The name of a present or former replica, or its id if this node has never learnt the name.
    package func name(of node: NodeID) -> String {
        guard node != store?.nodeID else { return configuration.nodeName }
        guard !node.isOfAmendments else { return "migrate" }
        return store?.gc.state.name(of: node) ?? "\(node)"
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
    /// For a collection without history.
    package var historyAdvice: String { "\(name) keeps no history; declare `history: 7d` for it" }

    /// Throws `invalid` for a collection without history.
    package var historyLimits: HistoryLimits {
        get throws(NodeError) {
            guard let limits = layout.history else {
                throw NodeError(faults: [RequestFault(message: historyAdvice, location: "query.collection")])
            }
            return limits
        }
    }
}
