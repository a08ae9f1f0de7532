internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSStore
internal import Logging

/// Logs the harm of the declarations that a node has taken.
struct DeclarationCheck {
    /// Derived ids are hashes, so the first records by id are a random sample.
    private static let sampleBytes: Int = 64 << 10

    let store: Store
    let logger: Logger

    /// After a reload: what the dry run of `apply` says.
    func run(_ effects: DeclarationEffects, from former: CollectionsFile, to file: CollectionsFile) async {
        await checkHistories(besides: file.collections)
        do {
            for effect in try await effects.all(from: former, to: file) { log(effect) }
        } catch {
            guard !Task.isCancelled else { return }
            logger.log(.warning, "Could not check what the changed declarations do", [.reason: "\(error)"])
        }
    }

    /// The file does not keep the former declarations, so a start finds only what the records show.
    func run(atStartOf collections: [CollectionDeclaration]) async {
        await checkHistories(besides: collections)
        for collection in collections {
            if let count = store.mistypedCounts[collection.name], count > 0 {
                var effect: DeclarationEffect = .mistyped(collection)
                effect.count = count
                log(effect)
            }
            if !collection.key.isEmpty { await checkIDs(of: collection) }
        }
    }

    private func log(_ effect: DeclarationEffect) {
        var metadata: Logger.Metadata = [
            LogKey.collection.rawValue: .string(effect.collection), LogKey.advice.rawValue: .string(effect.advice),
        ]
        if let field = effect.field { metadata[LogKey.field.rawValue] = .string(field) }
        if let count = effect.count {
            metadata[LogKey.count.rawValue] = .string(effect.isAtLeast ? "at least \(count)" : "\(count)")
        }
        if let counted = effect.counted { metadata[LogKey.counted.rawValue] = .string(counted) }
        logger.warning("\(effect.message)", metadata: metadata)
    }

    private func checkHistories(besides collections: [CollectionDeclaration]) async {
        let ends: [String: Int64] = (try? await store.endsOfHistories()) ?? [:]
        for (name, end) in ends.sorted(by: <) {
            let isDeclared: Bool = collections.contains { $0.name == name }
            let advice: String =
                "Declare it again before the last version goes at \(Timestamp.format(end)). To erase all versions at once, "
                + "declare history: 0s"
            logger.log(
                .warning,
                isDeclared
                    ? "A history is no longer declared, and ages out"
                    : "A collection is no longer declared, and its history ages out",
                [.collection: name, .advice: advice])
        }
    }

    private func checkIDs(of collection: CollectionDeclaration) async {
        // Without a key to begin after, the read would wait for all writes by SQL.
        let start = RowKey(.record, ByteString("\(collection.name)/"))
        let sample: [Item]? = try? await store.items(
            of: .collection(collection.name), after: start, maxBytes: Self.sampleBytes)
        let records: [UserRecord] = (sample ?? []).compactMap(\.record)
        if records.contains(where: { collection.hasForeignID($0, after: nil) }) { log(.foreignIDs(collection)) }
    }
}
