internal import ACSNodeConfiguration
internal import ACSReplication
internal import ACSStore
internal import Logging

/// Warns where a declaration hides or confuses stored records. A read that fails or takes too long gives no warning.
struct DeclarationCheck {
    /// Derived ids are hashes, so the first records by id are a random sample.
    private static let sampleBytes: Int = 64 << 10
    /// For each query. They read one index.
    private static let timeLimit: Duration = .seconds(10)

    let store: Store
    let logger: Logger

    /// `former`: the declarations before a reload; `nil` at a start. The file does not keep them.
    func run(_ collections: [CollectionDeclaration], after former: [CollectionDeclaration]?) async {
        await checkHistories()
        for new in collections {
            let old: CollectionDeclaration? = former?.first { $0.name == new.name }
            if old?.layout.fields != new.layout.fields { checkTypes(of: new) }
            if !new.key.isEmpty, old?.key != new.key {
                await checkIDs(of: new, after: old)
                if former != nil { await checkDuplicates(in: new) }
            }
        }
        guard let former else { return }
        let search = DeclarationEffects(store: store, countsValues: false)
        for effect in (try? await search.all(from: former, to: collections)) ?? [] { log(effect) }
    }

    private func log(_ effect: DeclarationEffect) {
        guard let count = effect.count else {
            return logger.log(.warning, "\(effect.message)", [.collection: effect.collection, .advice: effect.advice])
        }
        let shown: String = effect.isAtLeast ? "at least \(count)" : "\(count)"
        logger.log(
            .warning, "\(effect.message)", [.collection: effect.collection, .count: shown, .advice: effect.advice])
    }

    private func checkHistories() async {
        let ends: [String: Int64] = (try? await store.endsOfHistories()) ?? [:]
        for (name, end) in ends.sorted(by: <) {
            let advice: String =
                "Declare it again before the last version goes at \(Timestamp.format(end)). A declaration without history "
                + "removes all versions at once"
            logger.log(
                .warning, "A collection is no longer declared, and its history ages out",
                [.collection: name, .advice: advice])
        }
    }

    private func checkTypes(of collection: CollectionDeclaration) {
        if let count = store.mistypedCounts[collection.name], count > 0 { log(.mistyped(collection, count: count)) }
    }

    /// An id hashes neither the names nor the types of its key. So two keys with equally many fields can give the same id.
    private func checkIDs(of collection: CollectionDeclaration, after old: CollectionDeclaration?) async {
        // Without a key to begin after, the read would wait for all writes by SQL.
        let start = RowKey(.record, ByteString("\(collection.name)/"))
        let sample: [Item]? = try? await store.items(
            of: .collection(collection.name), after: start, maxBytes: Self.sampleBytes)
        let hasOtherKey: Bool = (sample ?? []).contains { item in
            guard let record = item.record, Self.looksDerived(record.key.id) else { return false }
            guard let id = collection.derivedID(of: record) else { return true }
            return id != record.key.id && old?.key.count == collection.key.count
        }
        guard hasOtherKey else { return }
        logger.log(
            .warning, "Stored records have the ids of another unique key, so a create can meet an unrelated record",
            [
                .collection: collection.name,
                .advice: "Declare the former key and its types again, and give the new key a collection of its own",
            ])
    }

    /// Whether the id is a UUID of version 8.
    private static func looksDerived(_ id: String) -> Bool {
        id.utf8.count == 36 && id.utf8.dropFirst(13).starts(with: "-8".utf8)
    }

    private func checkDuplicates(in collection: CollectionDeclaration) async {
        let size = Totals.Term(.count, of: .id)
        var query = RecordQuery(collection.layout)
        for column in collection.key { query.conditions.append((column, .isNull(false))) }
        query.totals = Totals(groups: collection.key.map { Totals.Term(group: $0, by: nil) }, aggregates: [size])
        query.order = [(size.column, true)]
        query.limit = 1
        guard let page = try? await store.page(query, timeLimit: Self.timeLimit),
            case .integer(let count)? = page.rows.first?.last, count > 1
        else { return }
        let fields: [String] = collection.key.map { "[\($0.name)]" }
        let advice: String =
            "Keep one record of each row of: SELECT group_concat(id) FROM [\(collection.name)] "
            + "WHERE \(fields.joined(separator: " || ")) NOTNULL GROUP BY \(fields.joined(separator: ", ")) "
            + "HAVING count(*) > 1"
        logger.log(
            .warning, "Stored records share a unique key, so an import refuses their export",
            [.collection: collection.name, .advice: advice])
    }
}
