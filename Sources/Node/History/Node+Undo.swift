internal import ACSAPIValues
internal import ACSNodeConfiguration
package import ACSReplicatedData
package import ACSStore
internal import Transport

/// Undo. The REST API and the library both use these calls, after `catchUp`.
extension Node {
    /// What an undo does to one record.
    package enum UndoChange: String, CaseIterable, Sendable { case created, updated, deleted }

    /// What an undo does to some records of a collection, or would do.
    package struct UndonePage: Sendable {
        /// By id.
        package var changes: [(id: String, change: UndoChange)] = []
        /// For each counter whose increments it takes back: in how many records, and by how much their sum changes.
        package var increments: [(field: String, recordCount: Int, change: Int64)] = []
        /// The records that get an earlier end back, which a migration would extend.
        package var shortenedCount: Int = 0
        /// The records that it writes, as they were before.
        var replaced: [UserRecord] = []
        /// The last id; `nil` at the end.
        package var next: String?
    }

    /// Where an undo takes a record.
    package enum UndoTarget: Sendable {
        case time(Int64)
        case version(String)

        var text: String {
            switch self {
            case .time(let milliseconds): "\(milliseconds)ms"
            case .version(let name): name
            }
        }
    }

    /// The record at the target and now, and the write that takes it back; `nil`: it is gone, and stays so. Throws
    /// `beyondHistory` if the node cannot tell. `fields`: see `RecordRules.undoColumns`. `writer`: see `WritePlan.sign`.
    package func planUndo(
        of key: RowKey, to target: UndoTarget, fields: [String]?, by rules: RecordRules, as writer: String? = nil
    ) async throws(NodeError) -> (past: PastRecord, plan: WritePlan?) {
        let columns: [CollectionLayout.Column]? = try rules.undoColumns(named: fields)
        let now: Int64 = try servingStore.wallMilliseconds
        switch target {
        case .time(let time):
            // The caller's right to the earlier values depends on the owner and the team of that time.
            let layout: CollectionLayout = rules.declaration.layout
            let judged: [ArraySlice<UInt8>]? = columns.map {
                $0.map(\.storedName) + [layout.owner, layout.team].compactMap { $0 }
            }
            guard let past = try await past(.one(key), rules.declaration, time, in: judged).first else {
                throw .noSuchRecord
            }
            return (past, rules.undoing(past, in: columns, to: time, at: now, as: writer))
        case .version(let name):
            _ = try rules.declaration.historyLimits
            guard let id = UInt64(name, radix: 16), let found = try await find(id, of: key, in: rules.declaration)
            else { throw NodeError(.beyondHistory, "this node lacks that version; try the node that has listed it") }
            let past: PastRecord = PastRecord(key: key, then: found.record, now: try await row(key)?.record)
            let plan: WritePlan? = rules.undoing(past, in: columns, to: nil, at: now, as: writer)
            guard plan != nil || past.then == nil || columns != nil else {
                throw NodeError(.beyondHistory, "that version has expired")
            }
            return (past, plan)
        }
    }

    /// Undoes the changes since that time for some records after `last`.
    package func undo(
        _ rules: RecordRules, to time: Int64, fields: [String]?, after last: String?, isDryRun: Bool, as writer: String
    ) async throws(NodeError) -> UndonePage {
        let columns: [CollectionLayout.Column]? = try rules.undoColumns(named: fields)
        let page: [PastRecord] = try await past(
            .changed(after: last), rules.declaration, time, in: columns?.map(\.storedName))
        let now: Int64 = try servingStore.wallMilliseconds
        var undone = UndonePage(next: page.last?.key.id)
        var writes: [RecordWrite] = []
        for past in page {
            guard let change = rules.change(of: past, in: columns, at: now) else { continue }
            undone.changes.append((past.key.id, change))
            if let present = past.now { undone.replaced.append(present) }
            guard !isDryRun, var write = rules.undoing(past, in: columns, to: time, at: now, as: writer)?.write else {
                continue
            }
            // The present holder of the key may go only with a later page.
            write.uniqueKey = nil
            writes.append(write)
        }
        if !isDryRun {
            for case .refused in try await writeLocally(each: writes, by: rules) { throw .undoOvertaken }
        }
        if columns == nil, rules.declaration.timeToLive != nil {
            let migration = RecordMigration(to: rules.declaration, at: now)
            undone.shortenedCount = page.count { $0.shortensLife(at: now) && $0.then.map(migration.extends) == true }
        }
        for counter in columns ?? rules.declaration.layout.fields where counter.kind == .counter {
            let changes: [Int128] = page.compactMap { $0.incrementsTakenBack(in: counter.storedName, by: rules) }
            guard !changes.isEmpty else { continue }
            undone.increments.append((counter.name, changes.count, Int64(clamping: changes.reduce(0, +))))
        }
        return undone
    }

    /// Whether the history is known to tell the past for all pages of an undo, without reading them. Throws `beyondHistory`
    /// if it finds a record for which it does not.
    package func knowsPast(of rules: RecordRules, at time: Int64, fields: [String]?) async throws(NodeError) -> Bool {
        let store: Store = try servingStore
        let keys: [RowKey]?
        do { keys = try await store.doubtfulRecords(in: rules.declaration.name, since: time) } catch {
            throw NodeError(error)
        }
        guard let keys else { return false }
        let names: [ArraySlice<UInt8>]? = try rules.undoColumns(named: fields)?.map(\.storedName)
        return try await past(.listed(keys), rules.declaration, time, in: names).count == keys.count
    }

    /// What the undo of a whole collection would lose. `notAsked` is the result of `catchUp`. It reads only as many pages
    /// as the answer needs: none if all replicas were asked, and the history has room for all changed records.
    package func losses(ofUndoing rules: RecordRules, to time: Int64, fields: [String]?, notAsked: [String])
        async throws(NodeError) -> [Loss]
    {
        _ = try rules.declaration.historyLimits
        let store: Store = try servingStore
        let name: String = rules.declaration.name
        let changed: (count: Int, bytes: Int64)
        do { changed = try await store.sizeOfChanges(in: name, since: time) } catch { throw NodeError(error) }
        let possible: [Loss] = lossOfHistory(replacing: changed.bytes, records: changed.count, in: name)
        var count: Int = 0
        var bytes: Int64 = 0
        var exceedsHistory: Bool = false
        var last: String?
        let deadline: ContinuousClock.Instant = .now + .seconds(20)
        while !possible.isEmpty && !exceedsHistory || !notAsked.isEmpty && count == 0 {
            // The client's patience ends, so all that may be lost counts.
            guard .now < deadline else { return Self.lossOfUndo(without: notAsked, fields: fields) + possible }
            let page: UndonePage = try await undo(rules, to: time, fields: fields, after: last, isDryRun: true, as: "")
            count += page.changes.count
            for record in page.replaced { bytes += Int64(EncodedRow(record).bytes.count) }
            exceedsHistory = !lossOfHistory(replacing: bytes, records: count, in: name).isEmpty
            guard let next = page.next else { break }
            last = next
        }
        let absent: [Loss] = Self.lossOfUndo(without: count > 0 ? notAsked : [], fields: fields)
        return absent + (exceedsHistory ? possible : [])
    }

    /// The same for one of the later pages, since a replica may have gone away after the first.
    package func losses(
        ofUndoing rules: RecordRules, to time: Int64, fields: [String]?, after last: String, notAsked: [String]
    ) async throws(NodeError) -> [Loss] {
        guard !notAsked.isEmpty else { return [] }
        let page: UndonePage = try await undo(rules, to: time, fields: fields, after: last, isDryRun: true, as: "")
        return Self.lossOfUndo(without: page.changes.isEmpty ? [] : notAsked, fields: fields)
    }

    private static func lossOfUndo(without absent: [String], fields: [String]?) -> [Loss] {
        let effect: String =
            fields == nil
            ? "their changes to the records that the undo deletes, brings back or changes can be lost"
            : "their changes of the fields that the undo sets can be lost"
        return Loss.ofAbsent(absent, effect)
    }

    /// With the stored names of `fields`, only their past has to be known, and none of a record that is gone.
    private func past(
        _ selection: Store.PastSelection, _ declaration: CollectionDeclaration, _ time: Int64,
        in fields: [ArraySlice<UInt8>]?
    ) async throws(NodeError) -> [PastRecord] {
        let (store, limits): (Store, HistoryLimits) = (try servingStore, try declaration.historyLimits)
        // A wrong time zone must not look like an undo that had nothing to do.
        guard time <= store.wallMilliseconds + 60_000 else {
            let now: String = Timestamp.format(store.wallMilliseconds)
            throw NodeError(faults: [RequestFault(message: "expected a time before \(now)", location: "body.to")])
        }
        let page: [PastRecord]
        do {
            page = try await store.past(selection, of: declaration.name, in: fields.map { Set($0) }, limits, at: time)
        } catch {
            guard case .beyondHistory = error, time >= store.wallMilliseconds - limits.milliseconds else {
                throw NodeError(error)
            }
            // If the history of all nodes began then, each of them answers this.
            let others: String = advice(preferring: nil)
            let condition: String = others.isEmpty ? "" : " if the history began earlier there, or else a later time"
            throw NodeError(.beyondHistory, "\(error)\(others)\(condition)")
        }
        guard let unknown = page.first(where: { $0.hiddenWriter != nil && ($0.now != nil || fields == nil) }) else {
            // No undo gives a record the end of a time to live that has since grown.
            return page.map {
                PastRecord(key: $0.key, then: $0.then.map(store.extended), now: $0.now, hiddenWriter: $0.hiddenWriter)
            }
        }
        throw NodeError(
            .beyondHistory,
            "the history of this node lacks writes to \(unknown.key.id.debugDescription), so it cannot tell the state at "
                + Timestamp.format(time) + advice(preferring: unknown.hiddenWriter))
    }

    /// Names the replicas that may know more.
    private func advice(preferring writer: NodeID?) -> String {
        let others: [Roster.Replica] = store?.gc.state.roster.replicas.filter { $0.nodeID != store?.nodeID } ?? []
        let names: [String] = others.first { $0.nodeID == writer }.map { [$0.name] } ?? others.map(\.name).sorted()
        return names.isEmpty ? "" : "; try \(names.prefix(10).joined(separator: " or "))"
    }
}

extension PastRecord {
    /// For a record that is gone.
    fileprivate func comesBack(in columns: [CollectionLayout.Column]?, at time: Int64) -> Bool {
        columns == nil && then?.isAlive(at: time) == true
    }

    fileprivate func shortensLife(at time: Int64) -> Bool {
        guard let end = then?.expiresAtMilliseconds, end > time, let now else { return false }
        return end < now.expiresAtMilliseconds ?? .max
    }

    /// By how much an undo changes a counter that has had increments since; `nil`: it takes none back.
    fileprivate func incrementsTakenBack(in name: ArraySlice<UInt8>, by rules: RecordRules) -> Int128? {
        guard let then, let now, now.mayHaveIncrement(of: name, after: then) else { return nil }
        let change: Int128 =
            Int128(rules.converting((name, then[name]), over: now).value.count) - Int128(now[name].count)
        return change == 0 ? nil : change
    }
}

extension NodeError {
    /// An undo has left a record as it is, since that has changed under it.
    package static var undoOvertaken: NodeError {
        NodeError(.unavailable, "a write of another node has arrived during the undo; repeat it")
    }
}

extension RecordRules {
    /// For an undo with a key that finds nothing to do. It only leaves a receipt, so that a repeat does nothing either.
    package func idleUndo(of key: RowKey) -> WritePlan {
        var plan = WritePlan(rules: self, draft: RecordWrite(.delete, key))
        plan.draft.acceptsMissing = true
        plan.precondition = { if $0 != nil { throw NodeError.undoOvertaken } }
        return plan
    }

    /// The fields to which an undo is confined; `nil`: it is not. Throws `invalid` unless all names are declared.
    fileprivate func undoColumns(named names: [String]?) throws(NodeError) -> [CollectionLayout.Column]? {
        guard let names else { return nil }
        let declared: [String] = declaration.fields.map(\.name)
        let unknown: String? = names.first { !declared.contains($0) }
        guard unknown == nil, !names.isEmpty else {
            let message: String = "expected one or more of the fields \(declared.joined(separator: ", "))"
            throw NodeError(faults: [
                RequestFault(message: message, location: "body.fields", value: unknown.map(JSONValue.string))
            ])
        }
        return declaration.fields.map(\.column).filter { names.contains($0.name) }
    }

    /// What `undoing` does to the record; `nil`: nothing.
    fileprivate func change(of past: PastRecord, in columns: [CollectionLayout.Column]?, at now: Int64)
        -> Node.UndoChange?
    {
        guard let present = past.now else { return past.comesBack(in: columns, at: now) ? .created : nil }
        guard let then = past.then else { return columns == nil ? .deleted : nil }
        return showsSame(then, present, in: columns) ? nil : .updated
    }

    /// A counter without a value shows 0, and such a set is empty. An undo restores no field with `auto: user`.
    fileprivate func showsSame(_ left: UserRecord, _ right: UserRecord, in columns: [CollectionLayout.Column]?) -> Bool
    {
        func shown(_ value: FieldValue, as name: ArraySlice<UInt8>) -> FieldValue {
            let converted: FieldValue = converting((name, value), over: right).value
            let empty: FieldValue? = field(storedAs: name).map { FieldValue($0.column.content(of: .null)) }
            return converted == empty ? .null : converted
        }
        func differs(in name: ArraySlice<UInt8>) -> Bool {
            let (old, new): (FieldValue, FieldValue) = (left[name], right[name])
            guard old != new, !writerNames.contains(name) else { return false }
            guard name != UserRecord.expiryName || declaration.timeToLive != nil else { return false }
            return shown(old, as: name) != shown(new, as: name)
        }
        if let columns { return !columns.contains { differs(in: $0.storedName) } }
        func namesDifference(_ record: UserRecord) -> Bool {
            record.entries.isEmpty
                ? record.fields.contains { differs(in: $0.name) } : record.values.contains { differs(in: $0.name) }
        }
        return left.createdAtMilliseconds == right.createdAtMilliseconds && !namesDifference(left)
            && !namesDifference(right)
    }

    /// Makes the record what it was. No rule applies. A record that would have expired by `now` does not come back. If it
    /// was renewed since, it gets the declared time to live, or else keeps its present end. Without a declared `ttl` it
    /// always keeps that, since nobody would see an earlier one.
    /// With `columns`, it only sets those, and neither creates nor deletes.
    fileprivate func undoing(
        _ past: PastRecord, in columns: [CollectionLayout.Column]?, to time: Int64?, at now: Int64, as writer: String?
    )
        -> WritePlan?
    {
        guard past.now != nil || past.comesBack(in: columns, at: now) else { return nil }
        var plan = WritePlan(rules: self, draft: RecordWrite(columns == nil ? .delete : .patch, past.key))
        if let then = past.then, let columns {
            plan.draft.changes.values = columns.map { converting(($0.storedName, then[$0.storedName]), over: past.now) }
            plan.draft.changes.sets = sets
            plan.draft.isCopy = plan.draft.changes.values.contains { $0.value.isLargeSet }
            plan.update = .differing
            // A part of an earlier key could be that of another record.
            plan.keepsKey = true
        } else if let then = past.then {
            plan.draft = restoring(then, over: past.now, at: now)
        }
        plan.sign(as: writer)
        guard let time else { return plan }
        plan.precondition = { row in
            if let record = row?.record, past.lacksWrites(of: record, upTo: time) { throw NodeError.undoOvertaken }
        }
        return plan
    }

    /// A value of an earlier type would show as null, so it comes back in the declared one, if that can hold it. A value that
    /// the record still has is left to a migration.
    fileprivate func converting(_ old: RecordWrite.Value, over present: UserRecord?) -> RecordWrite.Value {
        guard present?[old.name] != old.value, let field = field(storedAs: old.name), field.column.hides(old.value),
            !declaration.key.contains(field.column)
        else { return old }
        return (old.name, field.converted(old.value).flatMap(field.column.value) ?? old.value)
    }

    private func restoring(_ version: UserRecord, over present: UserRecord?, at now: Int64) -> RecordWrite {
        let values: [RecordWrite.Value] = version.values.map { converting($0, over: present) }
        var write = RecordWrite(.restore, version.key, values)
        write.createdAtMilliseconds = version.createdAtMilliseconds
        write.emptied = emptied(version.nullNames)
        write.changes.sets = sets
        write.uniqueKey = uniqueKey(of: write)
        if version.isAlive(at: now), declaration.timeToLive != nil || present == nil {
            write.expiryNote = version.expiryNote
        } else if case .milliseconds? = declaration.timeToLive {
            write.timeToLive = declaration.timeToLive
        } else {
            let name: ArraySlice<UInt8> = UserRecord.expiryName
            write.changes.values = values.filter { $0.name != name } + [(name, present?[name] ?? .null)]
            write.expiryNote = present?.expiryNote
        }
        return write
    }
}

extension WritePlan {
    /// Turns the restore of a version into a put of its declared fields. That begins no new life over a living record,
    /// and leaves alone the fields whose rights only other nodes know.
    package mutating func narrowToDeclaredFields() {
        guard draft.action == .restore else { return }
        let all: [RecordWrite.Value] = draft.changes.values
        let declared: [ArraySlice<UInt8>] = rules.declaration.layout.fields.map(\.storedName)
        draft.action = .sync
        draft.isCopy = all.contains { $0.value.isLargeSet }
        draft.changes.values = all.filter { declared.contains($0.name) || $0.name == UserRecord.expiryName }
        update = .replace(declared.map { name in (name, all.first { $0.name == name }?.value ?? .null) })
        keepsKey = true
    }
}
