package import ACSAPIValues
internal import ACSNodeConfiguration
package import ACSReplicatedData
internal import ACSStore

/// Holds a write to the rights of its caller.
package protocol WriteRights: Sendable {
    /// Takes out of the write what is not the caller's, or throws the refusal. `record` is `nil` if there is none.
    func restrict(_ write: inout RecordWrite, over record: UserRecord?) throws
    /// Whether the answer to the write may depend on the values of this record.
    func mayRead(_ record: UserRecord) -> Bool
}

/// A write of one record, and all that judges it. Requests, imports, undos and the library's calls each make one.
package struct WritePlan: WriteResolver {
    /// The values that a write gives to a record that exists.
    package enum Update: Sendable {
        /// Those that a new record gets.
        case asNew
        /// These, except where they repeat what a read shows in place of a value of another type. Such a value also
        /// stays in the fields that are `absent`.
        case replace([RecordWrite.Value], absent: [ArraySlice<UInt8>] = [])
        /// The same for a row of a file. The automatic values, `times`, are written only with another change.
        case imported([RecordWrite.Value], times: [RecordWrite.Value] = [], emptied: [RecordWrite.Emptied])
        /// Those of a row of a file, for the fields that have a value of another type.
        case converted([RecordWrite.Value])
        /// Those of the draft that the record does not have already.
        case differing
        /// Those of a JSON merge patch (RFC 7396).
        case merge(JSONObject)
    }

    /// Those of the collection.
    package let rules: RecordRules
    /// The write as it is for a new record, before any rights apply.
    package var draft: RecordWrite
    var update: Update = .asNew
    /// `nil`: the caller has every right.
    package var rights: (any WriteRights)?
    /// The values that pass only if the record has them already.
    package var broken: BrokenRules?
    /// Gets the living record, or `nil`, and throws if the client has expected another.
    package var precondition: (@Sendable (EncodedRow?) throws -> Void)?
    /// Whether an update has to keep the fields of the key.
    var keepsKey: Bool = false
    /// The id is not that of the key, so the write may only update.
    var hasForeignID: Bool = false
    /// For a write of the library.
    var call: CallDescription?
    /// The values of the fields with `auto: user`.
    var signature: [RecordWrite.Value] = []
    /// `nil`: the body has none.
    var managed: ManagedProperties?
    /// Whether an `expires_at` in the body may give the record another end.
    package var mayChooseEnd: Bool = true
    /// Whether the client has said which version it replaces, or that any will do. Only then a put changes a counter.
    package var namesVersion: Bool = false

    /// What the store takes.
    package var write: RecordWrite {
        if case .asNew = update, rights == nil, broken == nil, precondition == nil, !keepsKey, managed == nil {
            return draft
        }
        var write: RecordWrite = draft
        write.resolver = self
        return write
    }

    /// See `WriteResolver`.
    package var writesEachRepeat: Bool {
        switch update {
        case .asNew, .merge: precondition == nil
        case .replace, .imported, .converted, .differing: false
        }
    }

    /// Leaves the expiry of an existing record as it is.
    package mutating func keepExpiry() {
        draft.renewal = .never
        draft.expiryNote = nil
    }

    /// Gives each field with `auto: user` this value, whatever else the write does.
    package mutating func sign(as writer: @autoclosure () -> String?) {
        guard !rules.writerNames.isEmpty, draft.action != .delete else { return }
        let name: String? = writer()
        signature = rules.signing([], as: name)
        draft.changes.values = rules.signing(draft.changes.values, as: name)
    }

    /// The rights come first, so that no other refusal tells anything about a record that is out of reach.
    package func resolve(_ write: inout RecordWrite, over living: EncodedRow?) throws {
        let record: UserRecord? = living?.record
        if let record {
            write.changes.values = values(over: record)
            write.changes.values.removeAll { value in signature.contains { $0.name == value.name } }
            write.changes.values += signature
            if case .imported(_, _, let emptied) = update { write.emptied = emptied }
        }
        do { try rights?.restrict(&write, over: record) } catch { throw broken?.error(over: nil) ?? error }
        if let broken {
            if let error = broken.error(over: record) { throw error }
            if record != nil { write.changes.values.removeAll { broken.repeats($0.name) } }
        }
        guard record != nil || write.action != .patch else { return }
        try precondition?(living)
        if record == nil, hasForeignID, write.lacking == nil { throw FieldRejection([], .otherID) }
        guard record == nil || write.action != .create else { return }
        if let record, keepsKey { try checkKey(of: record, in: write) }
        var isReadable: Bool { record.map { rights?.mayRead($0) != false } ?? false }
        try managed?.apply(to: &write, over: record, isReadable: isReadable, by: self)
        if let record, write.action == .put { try keepChanges(in: &write, over: record, isReadable: isReadable) }
    }

    /// A put names all fields, also those that its client has only read, perhaps long ago. Written again, such a value
    /// would beat a concurrent change. An old total of a counter would take the increments since then back.
    private func keepChanges(in write: inout RecordWrite, over record: UserRecord, isReadable: Bool) throws(NodeError) {
        if !namesVersion {
            for counter in rules.counters {
                guard let new = write.changes.values.first(where: { $0.name == counter.storedName })?.value,
                    !isReadable || new.count != record[counter.storedName].count
                else { continue }
                throw .versionRequired(for: counter.name, isOfLibrary: call != nil)
            }
        }
        write.changes.values.removeAll { rules.repeats($0, of: record) }
        // Nobody has chosen the null that a read shows for no value.
        if managed?.isOfRead == true { write.emptied = [] }
    }

    private func checkKey(of record: UserRecord, in write: RecordWrite) throws(FieldRejection) {
        for column in rules.declaration.key {
            guard let new = write.changes.values.first(where: { $0.name == column.storedName })?.value,
                FieldValue(column.content(of: new)) != FieldValue(record.content(of: column))
            else { continue }
            throw FieldRejection(column.storedName, .fixed)
        }
    }

    private func values(over record: UserRecord) -> [RecordWrite.Value] {
        switch update {
        case .asNew: return draft.changes.values
        case .differing: return draft.changes.values.filter { record[$0.name] != $0.value }
        case .converted(let values):
            return keepingHidden(values, of: record, absent: [], isImport: true).filter { value in
                rules.declaration.layout.fields.contains { $0.storedName == value.name && $0.hides(record[value.name]) }
            }
        case .merge(let patch): return rules.values(merging: patch, into: record)
        case .replace(let values, let absent): return keepingHidden(values, of: record, absent: absent, isImport: false)
        case .imported(let values, let times, _):
            let own: [RecordWrite.Value] = keepingHidden(values, of: record, absent: [], isImport: true)
            return own.contains { record[$0.name] != $0.value } ? own + times : own
        }
    }

    /// A read shows no value, and one of another type, as null, 0 or an empty set. That is no change when it comes back.
    private func keepingHidden(
        _ values: [RecordWrite.Value], of record: UserRecord, absent: [ArraySlice<UInt8>], isImport: Bool
    ) -> [RecordWrite.Value] {
        values.filter { name, value in
            guard value.bytes.count <= 2 || absent.contains(name), case let stored = record[name],
                let column = rules.declaration.layout.fields.first(where: { $0.storedName == name }),
                stored == .null ? isImport && column.kind != .plain : column.hides(stored)
            else { return true }
            return !absent.contains(name) && value != .null && value != FieldValue(column.content(of: stored))
        }
    }
}

extension NodeError {
    /// For a put that names this counter, and no version.
    package static func versionRequired(for counter: String, isOfLibrary: Bool) -> NodeError {
        let advice: String =
            isOfLibrary
            ? "pass the `ifVersion` of the entry that you have read, or use `update`"
            : "leave it out, send If-Match with the ETag that you have read, or set it by PATCH"
        return NodeError(
            .versionRequired,
            "replacing the counter \(counter) of an existing record could undo increments; \(advice)")
    }
}
