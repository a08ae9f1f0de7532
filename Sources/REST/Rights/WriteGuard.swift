internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplicatedData
internal import ACSStore
internal import AutoClusterSyncNode

/// Holds one write to a caller's rights. Most of them depend on the stored record, so the store's writer asks.
struct WriteGuard: WriteRights {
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
    /// Further rights that the write needs to an existing record.
    var needs: [(reach: Reach, refusal: Problem)] = []
    /// Whether its `?ttl` is shorter than the declared one, which counts as a delete.
    var shortensLife: Bool = false
    /// Those of the views that show the caller a part of the collection.
    var viewFilters: [ReadFilter] = []
    /// The values that a new record gets as defaults. A default loses to each written value, so a repeated create on a
    /// node that lacks the record resets none of them.
    private(set) var defaults: [RecordWrite.Value] = []

    /// Judges the record that the write would create. `supplied`: the fields whose values are not the caller's choice.
    /// `emptied`: a field that gets no default.
    mutating func judgeCreate(
        by write: RecordWrite, of ownership: Ownership, supplied: [ArraySlice<UInt8>], emptied: ArraySlice<UInt8>? = nil
    ) {
        defaults = write.changes.values.filter { supplied.contains($0.name) }
        if let emptied { defaults.append((emptied, .null)) }
        for field in rights.protectedFields where !field.reach.contains(ownership) && !isOwnership(field.column) {
            let name: ArraySlice<UInt8> = field.column.storedName
            let initial: FieldValue = rules.defaultValue(of: name) ?? .null
            let given: FieldValue = write.changes.values.first { $0.name == name }?.value ?? .null
            if given != .null && !field.column.showsSame(given, initial) || write.operates(on: name) {
                withoutRecord = withoutRecord ?? .protected(field: field.column.name)
            }
            defaults.append((name, initial))
        }
    }

    func restrict(_ write: inout RecordWrite, over record: UserRecord?) throws {
        guard let record else {
            if let withoutRecord { throw withoutRecord }
            write.changes.values.removeAll { value in defaults.contains { $0.name == value.name } }
            write.defaults.removeAll { value in defaults.contains { $0.name == value.name } }
            write.defaults += defaults.filter { $0.value != .null }
            write.emptied.removeAll { field in defaults.contains { $0.name == field.name } }
            return
        }
        let ownership: Ownership = rights.ownership(of: record)
        let verb: Rights.Verb = write.action == .create ? .create : write.action == .delete ? .delete : .update
        guard rights[verb].contains(ownership) else { throw withoutRecord ?? outOfReach }
        if let need = needs.first(where: { !$0.reach.contains(ownership) }) { throw need.refusal }
        guard verb != .create else { return }
        let barrier: Rights.Column? = barrier(toDeleting: record, ownership)
        if shortensLife, !rights.delete.contains(ownership) { throw Problem.earlierEnd }
        if let barrier, verb == .delete || shortensLife { throw Problem.protectedFromDelete(field: barrier.name) }
        guard verb == .update else {
            if rules.declaration.layout.history != nil { write.deleter = rights.deleterRoles(for: ownership).first }
            return
        }
        let fixed: [Rights.Column] = fixedColumns(in: ownership)
        for column in fixed { try check(write, keeps: column, of: record, ownership) }
        // Written again, a field that is not the caller's would undo a concurrent change.
        let left: [Rights.Column] = fixed + rules.declaration.layout.fields.filter { kept.contains($0.name) }
        write.changes.values.removeAll { value in left.contains { $0.storedName == value.name } }
        write.emptied.removeAll { field in left.contains { $0.storedName == field.name } }
        for filter in filters {
            guard rights.read.contains(ownership) || filter.fields(claimedBy: write, over: record).isEmpty else {
                throw Problem.widerReach
            }
            // The record may have been handed over on another node. A repeated owner or team would take it back.
            write.changes.values.removeAll { filter.names.contains($0.name) && $0.value == record[$0.name] }
        }
        restrictExpiry(&write, of: record, mayDelete: rights.delete.contains(ownership) && barrier == nil)
    }

    func mayRead(_ record: UserRecord) -> Bool { rights.read.contains(rights.ownership(of: record)) }

    /// A field that the caller may not write, and that has been given another value than its default.
    private func barrier(toDeleting record: UserRecord, _ ownership: Ownership) -> Rights.Column? {
        rights.protectedFields.first { field in
            guard field.barsDelete, !field.reach.contains(ownership), !isOwnership(field.column) else { return false }
            let name: ArraySlice<UInt8> = field.column.storedName
            let isWritten: Bool =
                field.column.kind == .plain
                ? (record.fields.shown(name)?.stamp ?? .least) != .least : record[name] != .null
            return isWritten && !field.column.showsSame(record[name], rules.defaultValue(of: name) ?? .null)
        }?.column
    }

    /// All ways in which an update can show a record to the caller. A confined one writes neither owner nor team.
    private var filters: [ReadFilter] {
        guard !rights.update.isConfined else { return viewFilters }
        return viewFilters
            + [ReadFilter(rights.read, of: rules.declaration, over: rules.declaration.name)].compactMap(\.self)
    }

    /// An earlier end is a delete, and a later one than the declared would evade the limits.
    private func restrictExpiry(_ write: inout RecordWrite, of record: UserRecord, mayDelete: Bool) {
        if rights.isUser, record.expiryNote == .pinned { write.renewal = .never }
        if !mayDelete, write.renewal == .always { write.renewal = .unlessEarlier }
        guard write.renewal != .always || rights.limitedVerbs.contains(.update) else { return }
        // Only an undo has the expiry among its values.
        write.changes.values.removeAll { $0.name == UserRecord.expiryName }
    }

    private func isOwnership(_ column: Rights.Column) -> Bool {
        column.storedName == rights.membership.ownerName || column.storedName == rights.membership.teamName
    }

    /// The fields that the caller may not change in such a record.
    private func fixedColumns(in record: Ownership) -> [Rights.Column] {
        let own: [Rights.Column?] = [
            rights.choosesOwner(in: .update) ? nil : rules.declaration.owner,
            rights.update.isConfined ? rules.declaration.team?.column : nil,
        ]
        return own.compactMap(\.self) + rights.protectedFields.filter { !$0.reach.contains(record) }.map(\.column)
    }

    private func check(_ write: RecordWrite, keeps column: Rights.Column, of record: UserRecord, _ ownership: Ownership)
        throws(Problem)
    {
        guard !kept.contains(column.name), body == nil || body?[column.name] != nil else { return }
        let stored: FieldValue = record[column.storedName]
        let new: FieldValue = write.changes.values.first { $0.name == column.storedName }?.value ?? stored
        // A caller that may not read the value could find it by trying.
        let isKnown: Bool = rights.read.contains(ownership) || isOwnership(column) && rights.update.isConfined
        guard !isKnown || !column.showsSame(new, stored) || write.operates(on: column.storedName) else { return }
        guard isOwnership(column) else { throw .protected(field: column.name) }
        throw column == rules.declaration.owner ? .otherOwner : .otherTeam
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
