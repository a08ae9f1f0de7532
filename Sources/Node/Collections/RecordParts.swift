package import ACSStore

/// All records of a query, part by part. Each comes once and in its order, whatever is written meanwhile.
///
/// An id never changes, so parts in the order of ids are read when they are needed. In any other order a write could move
/// a record from one part into another. So such a list is read at one moment, and waits in a temporary file. So do views and
/// totals, which SQLite would compute again for each part.
package struct RecordParts: Sendable {
    private enum State {
        case reading(RecordQuery)
        case spooled(SpooledList, next: Int)
        case ended
    }

    private var state: State

    /// The query's `limit` and `maxBytes` are those of a part.
    package init(_ query: RecordQuery) { state = .reading(query) }

    /// Whether the last part was handed out.
    package var isAtEnd: Bool { if case .ended = state { true } else { false } }

    /// The first part may be empty. `nil` after the last one. Without a `ListCaller`, the wait for a reader has no bound.
    package mutating func next(from node: Node) async throws(NodeError) -> RecordQuery.Page? {
        let caller: ListCaller = ListCaller.current ?? ListCaller(isPatient: true)
        return try await caller.run { () async throws(NodeError) in try await read(from: node) }
    }

    private mutating func read(from node: Node) async throws(NodeError) -> RecordQuery.Page? {
        switch state {
        case .reading(let query) where query.isComputed:
            state = .spooled(try await node.list(query), next: 0)
            return try await read(from: node)
        case .reading(var query):
            let page: RecordQuery.Page = try await node.page(query)
            guard page.next == nil || query.sortKeys.count == 1 else {
                state = .spooled(try await node.list(query), next: 0)
                return try await read(from: node)
            }
            (query.cursor, query.offset) = (page.next, 0)
            state = page.next == nil ? .ended : .reading(query)
            return page
        case .spooled(let list, let index):
            let page: RecordQuery.Page
            do { page = try await list.part(index) } catch { throw NodeError(error) }
            state = index + 1 < list.partCount ? .spooled(list, next: index + 1) : .ended
            return page
        case .ended: return nil
        }
    }
}
