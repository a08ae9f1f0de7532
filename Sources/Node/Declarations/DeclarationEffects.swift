package import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSStore

/// Finds the effects of a change from the declarations and the records alone, so it gives the same before the change and
/// after it. See DESIGN.md, "The effects of a change".
struct DeclarationEffects {
    private static let timeLimit: Duration = .seconds(10)
    /// A right that the same change withdraws waits for this count. Beyond it, a loss is taken for certain.
    private static let maxLossCount: Int = 10_000
    private static let pageBytes: Int = 1 << 20

    private let store: Store
    private let hasServerTokens: Bool

    init(store: Store, _ settings: Settings) {
        self.store = store
        hasServerTokens = settings.dataNeedsToken
    }

    func all(from former: CollectionsFile, to file: CollectionsFile) async throws(StoreError) -> [DeclarationEffect] {
        let deadline: ContinuousClock.Instant = .now + Self.timeLimit
        var effects: [DeclarationEffect] = []
        for change in try await changes(from: former, to: file) {
            effects += try await counted(change.all, in: change.new.name, until: deadline)
        }
        for old in former.collections where !file.collections.contains(where: { $0.name == old.name }) {
            effects += try await counted(CollectionEffects.removal(of: old), in: old.name, until: deadline)
        }
        for new in file.views {
            let change = ViewEffects(new, in: file, after: former, hasServerTokens: hasServerTokens)
            effects += try await counted(change.all, in: new.name, until: deadline)
        }
        for old in former.views where !file.views.contains(where: { $0.name == old.name }) {
            effects.append(ViewEffects.removal(of: old).effect)
        }
        return effects
    }

    /// Those of the kind `loses`. Without any, no record is read.
    func losing(from former: CollectionsFile, to file: CollectionsFile) async throws(StoreError) -> [DeclarationEffect]
    {
        let deadline: ContinuousClock.Instant = .now + Self.timeLimit
        var effects: [DeclarationEffect] = []
        for change in try await changes(from: former, to: file) {
            var losing: [PossibleEffect] = change.all.filter { $0.effect.kind == .loses }
            // A count that ends early must not pass for none.
            for index in losing.indices {
                if case .ifAny(let count) = losing[index].tally { losing[index].tally = .certain(count) }
                losing[index].maxRecordCount = Self.maxLossCount
            }
            let found: [DeclarationEffect] = try await counted(losing, in: change.new.name, until: deadline)
            effects += found.filter { change.old != nil || $0.count != 0 || $0.isAtLeast }
        }
        return effects
    }

    private func changes(from former: CollectionsFile, to file: CollectionsFile) async throws(StoreError)
        -> [CollectionEffects]
    {
        let stored: [String: FormerCollection] = try await store.formerCollections()
        return file.collections.map { new in
            CollectionEffects(
                old: former.collections.first { $0.name == new.name }, new: new, hasServerTokens: hasServerTokens,
                former: stored[new.name], now: store.wallMilliseconds)
        }
    }

    /// Leaves out the effects that depend on records and concern none.
    private func counted(_ possible: [PossibleEffect], in collection: String, until deadline: ContinuousClock.Instant)
        async throws(StoreError) -> [DeclarationEffect]
    {
        let scan: Scan = try await scan(collection, for: possible, until: deadline)
        var sizes: [String: Int] = [:]
        var effects: [DeclarationEffect] = []
        var unchecked: [String] = []
        for (each, count) in zip(possible, scan.counts) {
            var effect: DeclarationEffect = each.effect
            switch each.tally {
            case .uncounted: break
            case .allRecords(let name):
                if sizes[name] == nil { sizes[name] = try await store.recordCount(of: name) }
                effect.count = sizes[name]
            case .ifAny where count == 0:
                if !unchecked.contains(effect.message) { unchecked.append(effect.message) }
                continue
            case .certain, .ifAny:
                effect.count = count
                effect.isAtLeast = !scan.isComplete
            }
            effects.append(effect)
        }
        guard !scan.isComplete, !unchecked.isEmpty else { return effects }
        let unknown = DeclarationEffect(
            kind: .unknown, collection: collection, message: "The check has ended before the last record",
            advice: "This may hold for the others. " + unchecked.joined(separator: ". "), count: scan.recordCount,
            counted: "records that were read")
        return effects + [unknown]
    }

    private struct Scan {
        /// One for each effect.
        var counts: [Int]
        var recordCount: Int = 0
        var isComplete: Bool = true
    }

    /// Reads the records once for all effects, a page at a time.
    private func scan(_ collection: String, for possible: [PossibleEffect], until deadline: ContinuousClock.Instant)
        async throws(StoreError) -> Scan
    {
        var scan = Scan(counts: Array(repeating: 0, count: possible.count))
        var tallies: [(index: Int, count: (UserRecord) -> Int)] = []
        for (index, each) in possible.enumerated() {
            switch each.tally {
            case .uncounted, .allRecords: break
            case .certain(let count), .ifAny(let count): tallies.append((index, count))
            }
        }
        guard !tallies.isEmpty else { return scan }
        let maxRecordCount: Int = possible.map(\.maxRecordCount).min() ?? .max
        // Without a key to begin after, the read would wait for all writes by SQL.
        var last = RowKey(.record, ByteString("\(collection)/"))
        while true {
            let page: [Item] = try await store.items(of: .collection(collection), after: last, maxBytes: Self.pageBytes)
            guard let end = page.last else { return scan }
            // A collection that comes after a huge one gets its first page.
            guard scan.recordCount == 0 || (.now < deadline && scan.recordCount < maxRecordCount) else {
                scan.isComplete = false
                return scan
            }
            for case .record(let record) in page {
                for (index, count) in tallies { scan.counts[index] += count(record) }
            }
            scan.recordCount += page.count
            last = end.key
        }
    }
}

extension Node {
    /// What a change from `old` to `file` would do to this node's records and clients. Counts for up to 10 s.
    package func effects(of file: CollectionsFile, after old: CollectionsFile) async throws(NodeError)
        -> [DeclarationEffect]
    {
        let search = DeclarationEffects(store: try servingStore, configuration)
        do { return try await search.all(from: old, to: file) } catch { throw NodeError(error) }
    }

    /// What an `apply` of that change needs consent for.
    package func losses(of file: CollectionsFile, after old: CollectionsFile) async throws(NodeError) -> [Loss] {
        let hasLaggards: Bool = await laggards(afterApplying: file).contains { $0.name != configuration.nodeName }
        let search = DeclarationEffects(store: try servingStore, configuration)
        do {
            return try await search.losing(from: old, to: file).compactMap { $0.loss(hasLaggards: hasLaggards) }
        } catch { throw NodeError(error) }
    }
}
