internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSStore

/// Brings the stored records of a collection in line with its declaration, a page at a time.
extension Node {
    /// What a migration has done to some records, or would do.
    package struct MigratedPage: Sendable {
        /// The records that it has looked at.
        package var readCount: Int = 0
        /// Those that it has written.
        package var changedCount: Int = 0
        /// Their values.
        package var tally = MigrationTally()
        /// The last id; `nil` at the end.
        package var next: String?
    }

    /// The memory that the records of a page take. A small first page lets the command show its progress early.
    private static let migrationPageBytes: (first: Int, later: Int) = (2 << 20, 16 << 20)

    /// Migrates some records after `last`. The page only selects them: the writer judges each one again.
    /// `notAsked` is the result of `catchUp`.
    package func migrate(
        after last: String?, by rules: RecordRules, keepsExpiries: Bool, notAsked: [String], isDryRun: Bool
    ) async throws(NodeError) -> MigratedPage {
        // By its outdated declaration, this node would convert the values of the others back.
        guard !hasToFollow, declarations.collections.contains(rules.declaration) else {
            throw NodeError(
                .unavailable, "this node has yet to follow a change of the declarations; try again, or use another node"
            )
        }
        // It would pass over the records that it takes for expired, and they would keep their early end.
        let wall: WallReading = clock.reading
        guard keepsExpiries || wall.milliseconds - wall.confirmedMilliseconds <= WallReading.allowedSkewMilliseconds
        else {
            throw NodeError(
                .unavailable,
                "the time of this node has leapt ahead, and is not confirmed; use another node, or --keep-expiries")
        }
        let migration = RecordMigration(
            to: rules.declaration, keepsExpiries: keepsExpiries, lacksReplicas: !notAsked.isEmpty,
            at: try servingStore.wallMilliseconds)
        let items: [Item] = try await records(
            of: rules.declaration.name, after: last,
            maxBytes: last == nil ? Self.migrationPageBytes.first : Self.migrationPageBytes.later)
        var page = MigratedPage(readCount: items.count, next: items.last?.key.id)
        func count(_ steps: [RecordMigration.Step], of key: RowKey, isChanged: Bool) {
            if isChanged { page.changedCount += 1 }
            for step in steps where isChanged || !step.result.isChange {
                page.tally.add(1, of: step.column.name, step.result, ids: [key.id])
            }
        }
        var due: [(key: RowKey, steps: [RecordMigration.Step])] = []
        for case let record? in items.map(\.record) {
            let steps: [RecordMigration.Step] = migration.steps(for: record)
            let isDue: Bool = steps.contains { $0.result.isChange }
            if isDue, !isDryRun {
                due.append((record.key, steps))
            } else {
                count(steps, of: record.key, isChanged: isDue)
            }
        }
        let writes: [RecordWrite] = due.map {
            var write = RecordWrite(.patch, $0.key)
            write.resolver = migration
            return write
        }
        for (record, outcome) in zip(due, try await writeLocally(each: writes, by: rules)) {
            let isChanged: Bool = if case .updated = outcome { true } else { false }
            count(record.steps, of: record.key, isChanged: isChanged)
        }
        return page
    }

    /// The records of a collection, also those that have expired and wait for the sweep.
    package func storedCount(of collection: String) async throws(NodeError) -> Int {
        let store: Store = try servingStore
        do { return try await store.recordCount(of: collection) } catch { throw NodeError(error) }
    }

    /// The names of the other replicas whose declarations differ from this node's, or may do so.
    package var replicasWithOtherDeclarations: [String] {
        get async {
            let all: [Laggard] = await laggards + replicas(differingFrom: keeper.ofTables.file)
            return Set(all.map(\.name)).subtracting([configuration.nodeName]).sorted()
        }
    }
}
