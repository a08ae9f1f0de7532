internal import ACSReplicatedData
internal import ACSStore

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
                    let selection: RecordSelection = try collection.shape.selection(list.conditions, order: list.order)
                    var query: RecordQuery = try await collection.completed(selection).query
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
    private var parts: RecordParts
    private var rows: ArraySlice<[FieldValue.Content]> = []

    init(_ query: RecordQuery) { parts = RecordParts(query) }

    mutating func next(from node: Node) async throws(NodeError) -> [FieldValue.Content]? {
        while rows.isEmpty, !parts.isAtEnd {
            guard !Task.isCancelled else { throw .cancelled }
            rows = try await parts.next(from: node)?.rows[...] ?? []
        }
        return rows.popFirst()
    }
}
