internal import ACSRuntime

/// What a store learns from its queries.
final class QueryNotes: Sendable {
    /// SQLite counts so many rows in about a millisecond.
    private static let maxQuickCount: Int = 100_000

    private let slowTime: Duration
    private let onSlowQuery: @Sendable (SlowQuery) -> Void
    /// The collections whose last whole count was above `maxQuickCount`.
    private let large: LockedBox<Set<String>> = LockedBox([])

    init(_ configuration: StoreConfiguration) {
        (slowTime, onSlowQuery) = (configuration.slowQueryTime, configuration.onSlowQuery)
    }

    /// Reports the query that `reader` has just run, if it was slow.
    func note(_ duration: Duration, of query: RecordQuery, on reader: Reader) {
        guard duration >= slowTime else { return }
        onSlowQuery(SlowQuery(collection: query.layout.name, duration: duration, plan: reader.lastPlan()))
    }

    func note(count: Int, of query: RecordQuery) {
        guard query.isWholeTable else { return }
        large.update { (names: inout Set<String>) -> Void in
            if count > Self.maxQuickCount { names.insert(query.layout.name) } else { names.remove(query.layout.name) }
        }
    }

    /// SQLite counts a whole table in a single step, so no budget would notice a large one.
    func budget(toCount query: RecordQuery) -> QueryBudget {
        query.isWholeTable && large.value.contains(query.layout.name) ? .nothing : QueryBudget(query, rowCount: 0)
    }
}

extension RecordQuery {
    fileprivate var isWholeTable: Bool { conditions.isEmpty && alternatives.isEmpty && words.isEmpty && !isComputed }
}
