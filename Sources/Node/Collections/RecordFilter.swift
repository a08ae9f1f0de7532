package import ACSReplicatedData
package import ACSStore

/// The conditions of a live query. They decide what a change of a record means for its reader.
package struct RecordFilter: Sendable {
    /// A change as the reader sees it.
    package enum Transition: Sendable {
        case created, updated, deleted, left
    }

    /// The query for `RecordParts`. Its parts may be of different moments, so the reader needs each change since
    /// before the first.
    package let snapshot: RecordQuery
    /// The conditions, each with the place of its column.
    private let tests: [(place: Int, test: RecordQuery.Test)]
    private let alternatives: [(place: Int, test: RecordQuery.Test)]
    /// The places of the columns that a search looks at.
    private let searched: [Int]

    /// `selection` has passed `finish(isLive: true)`.
    package init(_ selection: RecordSelection) {
        var query: RecordQuery = selection.query
        // All readers may want their snapshots at once, after a restart.
        (query.limit, query.maxBytes) = (256, 16 << 10)
        query.order = query.cheapestOrder
        let columns: [CollectionLayout.Column] = selection.layout.columns
        tests = query.conditions.compactMap { column, test in columns.firstIndex(of: column).map { ($0, test) } }
        alternatives = query.alternatives.compactMap { column, test in columns.firstIndex(of: column).map { ($0, test) }
        }
        (snapshot, searched) = (query, query.layout.searchedColumns.compactMap(columns.firstIndex))
    }

    /// Takes the values of all columns; `nil`: there was no record, or is none. Returns `nil` if neither matches.
    package func transition(from old: [FieldValue.Content]?, to new: [FieldValue.Content]?) -> Transition? {
        switch (matches(old), matches(new)) {
        case (false, false): nil
        case (false, true): .created
        case (true, true): .updated
        case (true, false): new == nil ? .deleted : .left
        }
    }

    private func matches(_ values: [FieldValue.Content]?) -> Bool {
        guard let values else { return false }
        return tests.indices.allSatisfy { tests[$0].test.isMet(by: values[tests[$0].place]) }
            && (alternatives.isEmpty || alternatives.contains { $0.test.isMet(by: values[$0.place]) })
            && (snapshot.words.isEmpty || SearchWord.allOccur(snapshot.words, in: searched.map { values[$0] }))
    }
}
