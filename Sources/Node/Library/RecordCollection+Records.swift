internal import Replication
internal import Store

extension RecordCollection {
    /// The result of ``records(where:sortedBy:)``. Each iteration reads the records anew.
    public struct Records: AsyncSequence, Sendable {
        /// Holds one page.
        public struct AsyncIterator: AsyncIteratorProtocol {
            fileprivate let list: Records
            fileprivate var pages: PagedRows?

            /// After ``NodeError/Code/undecodable`` it can go on with the next record.
            public mutating func next() async throws(NodeError) -> Record? {
                let collection: RecordCollection = list.collection
                if pages == nil {
                    var query: RecordQuery = try collection.shape.selection(list.conditions, order: list.order).query
                    query.maxBytes = 1 << 20
                    pages = PagedRows(query)
                }
                guard let values = try await pages?.next(from: collection.node) else { return nil }
                return try collection.decode(values)
            }
        }

        let collection: RecordCollection
        let conditions: [Node.Condition]
        let order: [Node.SortKey]

        /// Reads nothing yet.
        public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(list: self) }

        /// All records in one array.
        public func collect() async throws(NodeError) -> [Record] {
            var (all, iterator): ([Record], AsyncIterator) = ([], makeAsyncIterator())
            while let record = try await iterator.next() { all.append(record) }
            return all
        }
    }
}

/// The rows of a query, one by one.
struct PagedRows {
    /// `nil` after the last page.
    private var query: RecordQuery?
    private var rows: ArraySlice<[FieldValue.Content]> = []

    init(_ query: RecordQuery) { self.query = query }

    mutating func next(from node: Node) async throws(NodeError) -> [FieldValue.Content]? {
        while rows.isEmpty, let current = query {
            guard !Task.isCancelled else { throw .cancelled }
            let page: RecordQuery.Page = try await node.page(current)
            rows = page.rows[...]
            if page.next == nil { query = nil } else { query?.cursor = page.next }
        }
        return rows.popFirst()
    }
}
