internal import ACSAPIValues
package import ACSNodeConfiguration
package import ACSReplication
package import ACSStore
package import Transport

/// History and undo. The REST API and the library both use these calls.
extension Node {
    /// What an undo does to one record.
    package enum UndoChange: String, CaseIterable, Sendable { case created, updated, deleted }

    /// A page of a record's versions, the latest first. Throws `notFound` if the node knows nothing of the record.
    package func versions(of key: RowKey, in declaration: CollectionDeclaration, before cursor: Int64?, limit: Int)
        async throws(NodeError) -> (versions: [RecordVersion], next: Int64?)
    {
        let (store, limits): (Store, HistoryLimits) = (try servingStore, try declaration.historyLimits)
        let page: (versions: [RecordVersion], next: Int64?)
        do {
            page = try await store.versions(
                of: key, limits, before: cursor, limit: limit, maxBytes: RecordSelection.maximumPageBytes)
        } catch { throw NodeError(error) }
        guard cursor != nil || !page.versions.isEmpty else { throw .noSuchRecord }
        return page
    }

    /// The name of a replica, or its id if it is none any more.
    package func name(of node: NodeID) -> String {
        guard node != store?.nodeID else { return configuration.nodeName }
        return store?.gc.state.roster.replicas.first { $0.nodeID == node }?.name ?? "\(node)"
    }

    /// The record at that time and now. Throws `beyondHistory`.
    package func past(of key: RowKey, in declaration: CollectionDeclaration, at time: Int64) async throws(NodeError)
        -> PastRecord
    {
        guard let past = try await past(.one(key), declaration, time).first else { throw .noSuchRecord }
        return past
    }

    /// Undoes the changes since that time for some records after `last`. `next` is `nil` at the end.
    package func undo(_ rules: RecordRules, to time: Int64, after last: String?, isDryRun: Bool) async throws(NodeError)
        -> (changes: [(id: String, change: UndoChange)], next: String?)
    {
        let page: [PastRecord] = try await past(.changed(after: last), rules.declaration, time)
        let now: Int64 = try servingStore.wallMilliseconds
        // A record that would have expired anyway does not come back.
        let due: [(past: PastRecord, change: UndoChange)] = page.compactMap { past in
            switch (past.then, past.now) {
            case (nil, nil): nil
            case (nil, _?): (past, .deleted)
            case (let then?, nil): then.isAlive(at: now) ? (past, .created) : nil
            case (let then?, let present?): rules.showsSame(then, present) ? nil : (past, .updated)
            }
        }
        if !isDryRun { _ = try await write(each: due.map { rules.undoing($0.past, at: now) }, by: rules) }
        return (due.map { ($0.past.key.id, $0.change) }, page.last?.key.id)
    }

    private func past(_ selection: Store.PastSelection, _ declaration: CollectionDeclaration, _ time: Int64)
        async throws(NodeError) -> [PastRecord]
    {
        let (store, limits): (Store, HistoryLimits) = (try servingStore, try declaration.historyLimits)
        // A wrong time zone must not look like an undo that had nothing to do.
        guard time <= store.wallMilliseconds + 60_000 else {
            let now: String = Timestamp.format(store.wallMilliseconds)
            throw NodeError(faults: [RequestFault(message: "expected a time before \(now)", location: "body.to")])
        }
        do { return try await store.past(selection, of: declaration.name, limits, at: time) } catch {
            throw NodeError(error)
        }
    }
}

extension RecordRules {
    /// A counter without a value shows 0, and such a set is empty.
    fileprivate func showsSame(_ left: UserRecord, _ right: UserRecord) -> Bool {
        func values(_ record: UserRecord) -> [RecordWrite.Value] {
            record.values.filter { name, value in
                !declaration.layout.fields.contains {
                    $0.storedName == name && FieldValue($0.content(of: .null)) == value
                }
            }
        }
        return left.createdAtMilliseconds == right.createdAtMilliseconds
            && values(left).elementsEqual(values(right), by: ==)
    }

    /// Makes the record what it was. No rule applies. If its end has passed by `now`, it gets the declared time to live.
    package func undoing(_ past: PastRecord, at now: Int64) -> RecordWrite {
        guard let then = past.then else { return RecordWrite(.delete, past.key) }
        var write: RecordWrite = RecordWrite(.restore, past.key, then.values)
        (write.createdAtMilliseconds, write.changes.sets) = (then.createdAtMilliseconds, sets)
        if !then.isAlive(at: now) { write.timeToLive = declaration.timeToLive ?? .never }
        return write
    }
}

extension CollectionDeclaration {
    /// Throws `invalid` for a collection without history.
    package var historyLimits: HistoryLimits {
        get throws(NodeError) {
            guard let limits = layout.history else {
                let advice: String = "\(name) keeps no history; declare `history: 7d` for it"
                throw NodeError(faults: [RequestFault(message: advice, location: "query.collection")])
            }
            return limits
        }
    }
}
