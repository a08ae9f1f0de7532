package import ACSReplicatedData
package import Transport

/// A message with deltas becomes the whole message before anything else sees it. If that fails, it is a lost one.
extension ReplicationEngine {
    /// A heartbeat that has waited for longer behind a delta no longer shows its sender's clock.
    private static let maxFreshWait: Duration = .milliseconds(100)

    var sendsDeltas: Bool { isCommon(WireVersion.deltas) && uses(.deltas) }

    /// The next step for the last batch of arrivals. Call this when a merge of such a batch has ended.
    package mutating func continueArrivals(at now: EngineInstant) -> [Effect] {
        guard !inbox.isEmpty, let request = inbox.beginRebuilding(beside: merges.batch.rows, streams, at: now) else {
            return mergeBatch()
        }
        return [.rebuild(request)]
    }

    /// The store has answered `.rebuild`, with no rows if it could not read.
    package mutating func rebuilt(_ rows: [EncodedRow?], summary: TreeSummary, at now: EngineInstant) -> [Effect] {
        var effects: [Effect] = []
        var rest: ArraySlice<EncodedRow?> = rows[...]
        for item in inbox.endRebuilding() {
            guard let message = item.deltas else {
                let isFresh: Bool = item.isFresh && now - item.time < Self.maxFreshWait
                effects += receive(item.message, in: item.arrival, isFresh: isFresh, summary, at: now)
                continue
            }
            let own: ArraySlice<EncodedRow?> = rest.prefix(message.deltas.count)
            rest = rest.dropFirst(own.count)
            if let changes = message.completed(with: own) {
                let relayed: ChangesForms? =
                    item.arrival.needsRelay
                    ? ChangesForms(changes, whole: changes.encoded(), deltas: item.arrival.message) : nil
                collect(changes, relayed: relayed, from: item.arrival.sender, at: now)
            } else {
                let failed: [RecordDelta] =
                    own.isEmpty ? message.deltas : zip(message.deltas, own).compactMap { $1 == nil ? $0 : nil }
                effects += park(item, message.changes, failedKeys: Set(failed.map(\.patch.key)), at: now)
            }
        }
        return effects + (merges.batch.rows.isEmpty ? continueArrivals(at: now) : mergeBatch())
    }

    /// Pulls the whole message at once, unless a pull for its records is under way: the delta will then fit on that answer.
    /// The messages that fail even so are pulled together. A node in its first sync lacks many records, and leaves them to that.
    private mutating func park(
        _ failed: DeltaInbox.Item, _ changes: ReplicationMessage.Changes, failedKeys: Set<RowKey>, at now: EngineInstant
    ) -> [Effect] {
        let isFirstFailure: Bool = failed.failedKeys.isEmpty
        guard !isFirstFailure || discard(changes, at: now), !streams.has(changes.sequence, of: changes.stream),
            streams[changes.stream.origin]?.start == changes.stream.start, let writer = table[changes.stream.origin],
            inbox.canPark(failed)
        else { return [] }
        var item: DeltaInbox.Item = failed
        item.failedKeys = failedKeys
        defer { inbox.park(item) }
        let timeout: Duration = configuration.pullTimeout
        let coming: [RowKey] = inbox.pulledKeys(of: changes.stream) {
            now - $0 < timeout && (isFirstFailure || $0 < now)
        }
        guard isReady, item.pulledAt == nil, configuration.maxPulls > 0, !failedKeys.isSubset(of: coming) else {
            return []
        }
        item.pulledAt = now
        return [pull([changes.sequence...changes.sequence], of: changes.stream, from: writer)]
    }
}
