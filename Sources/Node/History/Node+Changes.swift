internal import ACSAPIValues
package import ACSNodeConfiguration
package import ACSStore

/// What is new since the last time. The REST API and the library both use this call.
extension Node {
    /// The size of a page for a caller that names none.
    package static let defaultChangeCount: Int = 500
    private static let maxNameCount: Int = 20

    /// Throws `invalid` for a collection without history, a garbled cursor or a limit out of range, and `beyondHistory` if the
    /// reader has to begin anew. A node with `unmetReplicas` throws `unavailable` instead for the cursor of another database,
    /// since the reader's copy may have more than it has.
    package func changes(in declaration: CollectionDeclaration, after text: String?, limit: Int)
        async throws(NodeError) -> ChangePage
    {
        let store: Store = try servingStore
        _ = try declaration.historyLimits
        guard (1...RecordSelection.maximumLimit).contains(limit) else {
            let message: String = "expected a number from 1 to \(RecordSelection.maximumLimit)"
            throw NodeError(faults: [RequestFault(message: message, location: "query.limit")])
        }
        let cursor: ChangeCursor? = text.flatMap { ChangeCursor($0) }
        guard text == nil || cursor != nil else {
            let message: String = "expected the cursor of an earlier answer; leave it out to begin with all records"
            throw NodeError(faults: [RequestFault(message: message, location: "query.after")])
        }
        let result: Result<ChangePage, LostCursor>
        do {
            result = try await store.changes(
                of: declaration.layout, after: cursor, limit: limit, maxBytes: RecordSelection.maximumPageBytes)
        } catch { throw NodeError(error) }
        switch result {
        case .success(let page): return page
        case .failure(let loss):
            if case .otherNode = loss, case let unmet = await unmetReplicas, !unmet.isEmpty {
                let more: String = unmet.count > Self.maxNameCount ? " and others" : ""
                throw NodeError(
                    .unavailable,
                    "\(loss.cause), and this node has never had the data of "
                        + "\(unmet.prefix(Self.maxNameCount).joined(separator: ", "))\(more); keep your copy until "
                        + "they have come or are evicted")
            }
            throw NodeError(.beyondHistory, "\(loss.cause); begin anew without a cursor")
        }
    }
}

extension LostCursor {
    fileprivate var cause: String {
        switch self {
        case .otherNode: "the cursor is of another node, or from before a restore"
        case .earlierFile: "the database of this node has gone back to a time before the cursor"
        case .beyondHistory: "the history of this collection does not reach back to the cursor"
        }
    }
}
