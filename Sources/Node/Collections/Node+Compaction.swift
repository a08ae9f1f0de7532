internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSRuntime
internal import ACSStore
internal import Logging

/// Records whose counters and sets have gathered many entries: the shares of former nodes, and removed elements.
extension Node {
    /// From this many entries on, the log warns, and a compaction of the collection takes the record.
    private static let crowdedEntryCount: Int = CollectionSize.crowdedEntryCount

    /// Other clients may fill a record again before a write has its turn.
    private static let maxRetryCount: Int = 64

    /// Repeats the writes that have found their records full before a sweep could compact them. It fetches the writes of all
    /// replicas first, and so lets the writes compact.
    func retryCompacting(
        _ asked: [RecordWrite], _ mode: RecordWrite.Mode, _ requestKey: IdempotencyKey?,
        _ outcomes: inout [RecordOutcome], for user: UserID?
    )
        async throws(NodeError)
    {
        var writes: [RecordWrite] = asked
        for _ in 0..<Self.maxRetryCount {
            var full: [Int] = []
            for index in outcomes.indices {
                // A write must not overtake a later one that has succeeded.
                guard let key = outcomes[index].compactable,
                    !(index..<outcomes.count).contains(where: { writes[$0].key == key && !outcomes[$0].isFailure }),
                    let time = try await row(key)?.header.latestStamp.time, time != writes[index].compactsUpTo
                else { continue }
                writes[index].compactsUpTo = time
                full.append(index)
            }
            guard !full.isEmpty else { break }
            let absent: [String] = try await catchUp(on: nil)
            guard absent.isEmpty else {
                for index in full {
                    guard case .rejected(let rejection) = outcomes[index], rejection.cause == .tooManyEntries else {
                        continue
                    }
                    outcomes[index] = .rejected(FieldRejection(rejection.name, .awaitsReplicas(absent)))
                }
                break
            }
            let again: [RecordWrite] = mode == .separate ? full.map { writes[$0] } : writes
            let store: Store = try servingStore
            let result: Result<[RecordOutcome], StoreError> = await withUnsafeContinuation { task in
                store.submit(again, mode: mode, key: requestKey, for: user) { task.resume(returning: $0) }
            }
            let new: [RecordOutcome] = try result.mapError { NodeError(ofWrite: $0) }.get()
            if mode == .separate {
                for (index, outcome) in zip(full, new) { outcomes[index] = outcome }
                // The part has ended before these, so the next round takes them.
                for index in full.dropFirst(new.count) { writes[index].compactsUpTo = nil }
            } else {
                outcomes = new
            }
        }
    }

    /// What one request of a compaction has written, or would write.
    package struct CompactedPage: Sendable {
        package var ids: [String] = []
        /// The id for the next request; `nil` at the end.
        package var next: String?
        /// See `catchUp(on:)`.
        package var notAsked: [String] = []
        package var losses: [Loss] = []
    }

    /// Compacts the record with this id. The result has no id if there is no such record.
    package func compact(_ id: String, by rules: RecordRules, _ consent: Consent) async throws(NodeError)
        -> CompactedPage
    {
        let key: RowKey = try rules.key(id)
        let notAsked: [String] = try await catchUp(on: rules.declaration.name)
        let exists: Bool = try await row(key)?.header.isDeleted == false
        return try await compact(exists ? [key] : [], by: rules, without: notAsked, consent)
    }

    /// Compacts the crowded ones of some records after `last`. A later page is refused too if a replica has gone
    /// away.
    package func compact(after last: String?, by rules: RecordRules, _ consent: Consent) async throws(NodeError)
        -> CompactedPage
    {
        let name: String = rules.declaration.name
        // The writes of the replicas may bring further crowded records.
        var notAsked: [String] = last == nil ? try await catchUp(on: name) : []
        let items: [Item] = try await records(of: name, after: last, maxBytes: 4 << 20)
        let keys: [RowKey] = items.filter { $0.record?.entryCount ?? 0 >= Self.crowdedEntryCount }.map(\.key)
        if last != nil, !keys.isEmpty { notAsked = try await catchUpIfApart(on: name) }
        var page: CompactedPage = try await compact(keys, by: rules, without: notAsked, consent)
        page.next = items.last?.key.id
        return page
    }

    private func compact(_ keys: [RowKey], by rules: RecordRules, without notAsked: [String], _ consent: Consent)
        async throws(NodeError) -> CompactedPage
    {
        var page = CompactedPage(ids: keys.map(\.id), notAsked: notAsked)
        guard !keys.isEmpty else { return page }
        page.losses = Loss.ofAbsent(
            notAsked, "their changes to the compacted records are lost, except as rescued records on those nodes")
        try consent.check(page.losses)
        guard !consent.isDryRun else { return page }
        let outcomes: [RecordOutcome] = try await writeLocally(each: keys.map { RecordWrite(.compact, $0) }, by: rules)
        page.ids = zip(keys, outcomes).filter { !$0.1.isFailure }.map { $0.0.id }
        return page
    }

    /// Warns of crowded records, for each collection once in ten minutes.
    func noteCrowding(in outcomes: [RecordOutcome]) {
        for outcome in outcomes {
            let row: EncodedRow
            switch outcome {
            case .updated(let written): row = written
            // An import need not decode its small records.
            case .created(let written) where written.bytes.count >= Self.crowdedEntryCount: row = written
            default: continue
            }
            guard let count = row.record?.entryCount, count >= Self.crowdedEntryCount,
                crowdings.update({ $0.note(row.key.collection, at: SecondTick.now) }) != nil
            else { continue }
            logger.log(
                .warning,
                "A record's counters and sets have at least a quarter of the entries that it can hold. They compact themselves once every replica was reached: see 'auto-cluster-sync status'",
                [.collection: row.key.collection, .count: count])
        }
    }
}
