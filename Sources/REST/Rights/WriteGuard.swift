internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplication
internal import ACSRuntime
internal import ACSStore
internal import AutoClusterSyncNode

/// Holds one write to a caller's rights. Most of them depend on the stored record, so the store's writer asks.
struct WriteGuard: Sendable {
    /// Has the cause once the guard has refused the write.
    typealias Verdict = LockedBox<Problem?>

    let rights: Rights
    let rules: RecordRules
    /// The answer if there is no record; `nil`: the write may make one.
    var withoutRecord: Problem?
    /// The answer for a record that is out of reach, if `withoutRecord` has none.
    var outOfReach: Problem = .noSuchRecord
    /// The body as the caller has sent it; `nil` for an undo, which names every field.
    var body: JSONObject?
    /// The names of further fields that an update leaves as they are.
    var kept: [String] = []
    /// The write replaces a record that it finds, so its protected fields are judged as those of a new one too.
    var beginsLife: Bool = false
    /// Further rights that the write needs to an existing record.
    var needs: [(reach: Reach, refusal: Problem)] = []

    /// Makes the write fail unless the rights allow it, and leaves out the fields that are not the caller's. Written again,
    /// such a field would undo a concurrent change. Call this last.
    ///
    /// - Parameters:
    ///   - ownership: that of a new record.
    ///   - defaults: further fields that a new record gets as defaults. A default loses to each written value, so a
    ///     repeated create on a node that lacks the record resets none of them.
    consuming func restrict(_ write: inout RecordWrite, creating ownership: Ownership, defaults: [ArraySlice<UInt8>])
        -> Verdict
    {
        let (verdict, asked): (Verdict, RecordWrite) = (Verdict(nil), write)
        var weak: [RecordWrite.Value] = write.changes.values.filter { defaults.contains($0.name) }
        var ofNew: Problem?
        for field in rights.protectedFields where !field.reach.contains(ownership) && !isOwnership(field.column) {
            let name: ArraySlice<UInt8> = field.column.storedName
            let initial: FieldValue = rules.defaultValue(of: name) ?? .null
            let given: FieldValue = write.changes.values.first { $0.name == name }?.value ?? .null
            if given != .null && !field.column.showsSame(given, initial) || asked.operates(on: name) {
                ofNew = .protected(field: field.column.name)
            }
            weak.append((name, initial))
        }
        write.changes.values.removeAll { value in weak.contains { $0.name == value.name } }
        write.defaults.removeAll { value in weak.contains { $0.name == value.name } }
        write.defaults += weak.filter { $0.value != .null }
        if write.action.verbs.contains(.create) { withoutRecord = withoutRecord ?? ofNew }
        if beginsLife, let ofNew { needs.append((.nothing, ofNew)) }
        let judge: WriteGuard = self
        write.condition = { row in
            verdict.value =
                if let record = row?.record { judge.refusal(of: asked, over: record) } else { judge.withoutRecord }
            return verdict.value == nil && asked.condition?(row) != false
        }
        write.valuesForRecord = { judge.values(of: asked, over: $0) }
        return verdict
    }

    private func isOwnership(_ column: Rights.Column) -> Bool {
        column.storedName == rights.membership.ownerName || column.storedName == rights.membership.teamName
    }

    /// The fields that the caller may not change in such a record.
    private func fixedColumns(in record: Ownership) -> [Rights.Column] {
        let hasQuota: Bool = rights.limitedVerbs.contains(.update) && rules.declaration.limits?.recordCount != nil
        let own: [Rights.Column?] = [
            rights.update.isConfined || hasQuota ? rules.declaration.owner : nil,
            rights.update.isConfined ? rules.declaration.team?.column : nil,
        ]
        return own.compactMap(\.self) + rights.protectedFields.filter { !$0.reach.contains(record) }.map(\.column)
    }

    private func refusal(of write: RecordWrite, over record: UserRecord) -> Problem? {
        let ownership: Ownership = rights.ownership(of: record)
        let verb: Rights.Verb = write.action == .create ? .create : write.action == .delete ? .delete : .update
        guard rights[verb].contains(ownership) else { return withoutRecord ?? outOfReach }
        if let need = needs.first(where: { !$0.reach.contains(ownership) }) { return need.refusal }
        guard verb == .update else { return nil }
        lazy var values: [RecordWrite.Value] = write.valuesForRecord?(record) ?? write.changes.values
        for column in fixedColumns(in: ownership)
        where !kept.contains(column.name) && (body == nil || body?[column.name] != nil) {
            let stored: FieldValue = record[column.storedName]
            let new: FieldValue = values.first { $0.name == column.storedName }?.value ?? (body == nil ? .null : stored)
            // A caller that may not read the value could find it by trying.
            let isKnown: Bool = rights.read.contains(ownership) || isOwnership(column) && rights.update.isConfined
            guard !isKnown || !column.showsSame(new, stored) || write.operates(on: column.storedName) else { continue }
            guard isOwnership(column) else { return .protected(field: column.name) }
            return column == rules.declaration.owner ? .otherOwner : .otherTeam
        }
        return nil
    }

    private func values(of write: RecordWrite, over record: UserRecord) -> [RecordWrite.Value] {
        let left: [Rights.Column] =
            fixedColumns(in: rights.ownership(of: record))
            + rules.declaration.layout.fields.filter { kept.contains($0.name) }
        let values: [RecordWrite.Value] = (write.valuesForRecord?(record) ?? write.changes.values).filter { value in
            !left.contains { $0.storedName == value.name }
        }
        // A restore clears each field that it lacks, and writes none that is equal.
        return write.action == .restore ? values + Set(left).map { ($0.storedName, record[$0.storedName]) } : values
    }
}

extension RecordWrite {
    fileprivate func operates(on name: ArraySlice<UInt8>) -> Bool { changes.operations.contains { $0.name == name } }
}

extension CollectionLayout.Column {
    /// A client may spell the same JSON in another way.
    fileprivate func showsSame(_ left: FieldValue, _ right: FieldValue) -> Bool {
        let (left, right): (FieldValue.Content, FieldValue.Content) = (content(of: left), content(of: right))
        return left == .null ? right == .null : RecordQuery.Test.compare(.equal, left).byValue.isMet(by: right)
    }
}
