internal import ACSRuntime

/// All records of a query as they were at one moment, in parts. Its room in the `ListSpool` is freed after it ends.
package final class SpooledList: Sendable {
    /// A list that is written for longer needs `ListSpool.admitAsLong`. Other lists can wait that long for its slot.
    fileprivate static let longTime: Duration = .seconds(5)

    private let spool: ListSpool
    private let readers: ReaderPool
    private let query: RecordQuery
    fileprivate let number: Int64
    private let count: LockedBox<Int> = LockedBox(0)

    fileprivate init(_ query: RecordQuery, _ spool: ListSpool, _ readers: ReaderPool) {
        (self.spool, self.readers, self.query, number) = (spool, readers, query, spool.begin())
    }

    deinit {
        spool.end(number)
        readers.repeatLater { [spool] in spool.tidy() }
    }

    /// At least 1.
    package var partCount: Int { count.value }

    /// `index` is below `partCount`.
    package func part(_ index: Int) async throws(StoreError) -> RecordQuery.Page {
        try await readers.read(.list) { [self] (_) throws(StoreError) in
            RecordQuery.Page(query, encoded: try spool.part(index, of: number))
        }
    }

    fileprivate func append(_ part: RecordQuery.Page, in directory: String?) throws(StoreError) {
        try spool.append(part.encoded, number: count.value, to: number, in: directory)
        count.update { $0 += 1 }
    }
}

extension Store {
    /// Reads all records of the query, in parts of its `limit` and `maxBytes`. The snapshot ends before this returns.
    /// Throws `diskFull` without room for them, and `cancelled` if a part takes over `timeLimit` or `isWanted` is false.
    /// Throws `overloaded` if long lists would hold all slow slots.
    package func list(_ query: RecordQuery, timeLimit: Duration, isWanted: @escaping @Sendable () -> Bool = { true })
        async throws(StoreError) -> SpooledList
    {
        try await read(query, QueryBudget(query, rowCount: query.limit)) {
            [spool, readers] (reader, query) throws(StoreError) in
            let list: SpooledList = SpooledList(query, spool, readers)
            let directory: String? = reader.connection.temporaryDirectory
            var firstPartAt: ContinuousClock.Instant?
            defer { spool.endWriting(list.number) }
            try reader.eachPart(of: query, timeLimit: timeLimit, goesOn: { readers.noteProgress() && isWanted() }) {
                (part) throws(StoreError) in
                let start: ContinuousClock.Instant = firstPartAt ?? .now
                firstPartAt = start
                if ContinuousClock.now - start > SpooledList.longTime, !spool.admitAsLong(list.number) {
                    throw StoreError.overloaded
                }
                try list.append(part, in: directory)
            }
            return list
        }
    }
}
