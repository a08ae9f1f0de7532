package import ACSAPIValues
package import ACSNodeConfiguration
package import ACSReplicatedData
internal import ACSRuntime
internal import ACSStore
internal import Transport

/// Judges the writes to one collection by its declaration. The REST API and the library both write through these rules.
package final class RecordRules: Sendable {
    /// Most writes of one batch.
    package static let maximumBatchCount: Int = 1_000
    /// For a write with a time to live, to a collection without one.
    package static let timeToLiveAdvice: String =
        "the collection declares no ttl; declare `ttl: never` to give one to single records"

    /// For a new record with another id than its key gives.
    package static let derivedIDExpectation: String =
        "expected no id, since the node derives it from the unique key; create the record by POST"

    private static let ids: LockedBox<RecordIDGenerator> = LockedBox(RecordIDGenerator())

    package let declaration: CollectionDeclaration
    /// The body of a create.
    package let create: Schema
    /// The body of a put. It may be a record as a read gave it.
    package let replace: Schema
    /// The body of a patch.
    package let patch: Schema
    /// See `FieldChanges.sets`.
    let sets: [ArraySlice<UInt8>]
    /// The stored names of the fields with `auto: user`.
    let writerNames: [ArraySlice<UInt8>]
    /// The fields that each write sets.
    let automatic: [CollectionLayout.Column]
    let counters: [CollectionLayout.Column]
    /// For each stored name, the place of its field in the declaration.
    private let places: [ArraySlice<UInt8>: Int]
    /// The counters and sets.
    private let merging: [FieldDeclaration]
    /// The names of the fields of the type `json`.
    private let jsonNames: [String]
    /// The fields that have a default, with its value.
    private let defaults: [(field: FieldDeclaration, value: RecordWrite.Value)]
    /// The required fields that no schema asks for, since a token or the stored record may supply them.
    private let suppliable: [CollectionLayout.Column]
    /// A hash of the fields' names and types, which decide what a read shows of a record.
    private let shape: UInt64
    private let clock: HeldClock

    /// Makes the schemas. `clock` gives the time for new ids and automatic fields.
    package init(_ declaration: CollectionDeclaration, clock: HeldClock) {
        self.declaration = declaration
        self.clock = clock
        let fields = declaration.fields
        places = Dictionary(fields.enumerated().map { ($1.column.storedName, $0) }) { first, _ in first }
        sets = declaration.layout.sets
        writerNames = fields.filter(\.namesWriter).map(\.column.storedName)
        automatic = fields.filter(\.isAutomatic).map(\.column)
        counters = fields.map(\.column).filter { $0.kind == .counter }
        merging = fields.filter { $0.column.kind != .plain }
        jsonNames = fields.filter { $0.type == .json && $0.column.kind == .plain }.map(\.name)
        defaults = fields.compactMap { field in
            field.defaultValue.flatMap(field.value).map { (field, (field.column.storedName, $0)) }
        }
        let suppliable: [CollectionLayout.Column] = fields.filter {
            $0.isRequired && $0.defaultValue == nil
                && ($0.column == declaration.owner || $0.column == declaration.team?.column || $0.writers != nil)
        }.map(\.column)
        self.suppliable = suppliable
        let whole = fields.map { field -> Schema.Property in
            guard field.isRequired else { return .optional(field.name, field.schema) }
            let isSupplied: Bool = field.defaultValue != nil || suppliable.contains(field.column)
            return isSupplied ? .notNull(field.name, field.schema) : .required(field.name, field.schema)
        }
        let changes = zip(fields, whole).map { field, property -> Schema.Property in
            // Sharing a property saves memory.
            if field.column.kind == .plain, !property.isRequired { return property }
            return field.isRequired ? .notNull(field.name, field.patchSchema) : .optional(field.name, field.patchSchema)
        }
        var repeated: [Schema.Property] =
            [
                .optional("id", .newRecordID.readOnly),
                .optional("created_at", .timestamp.noted("Only a new record takes another one.").readOnly),
                .optional(
                    ExportedRecord.member,
                    .any.noted("Of a line of an export. Only an import takes one with hidden values.").readOnly),
            ]
        if declaration.layout.hasExpiry {
            let note: String = "The stored end, which the write then does not shorten, or a later one."
            repeated.append(.optional("expires_at", .timestamp.noted(note).readOnly))
        }
        if !declaration.layout.references.isEmpty {
            repeated.append(.optional("_expand", .any.noted("Of a read with `expand`; ignored.").readOnly))
        }
        var id: Schema = .newRecordID
        // A key leaves no choice: only the id that it gives is taken.
        id.isHidden = !declaration.key.isEmpty
        func refused(_ name: String, advice: String) -> Schema.Property {
            var schema: Schema = .any.checked { _ in "unexpected property; \(advice)" }
            schema.isHidden = true
            return .notNull(name, schema)
        }
        var times: [Schema.Property] = [refused("created_at", advice: "to choose this time, create the record by PUT")]
        if declaration.layout.hasExpiry {
            times.append(refused("expires_at", advice: "choose the record's life by ?ttl"))
        }
        create =
            .closedObject(named: "\(declaration.name).create", [.optional("id", id)] + whole + times)
            .locatingMissingMembers
        replace = .closedObject(named: "\(declaration.name).replace", repeated + whole).locatingMissingMembers
        patch = .closedObject(named: "\(declaration.name).patch", repeated + changes)
        let columns: [String] = declaration.layout.fields.map {
            "\($0.name) \(String(decoding: $0.storedName, as: UTF8.self)) \($0.type.rawValue),"
        }
        shape = UInt64(truncatingIfNeeded: SipHash(key0: 0, key1: 0).hash(Array(columns.sorted().joined().utf8)))
    }

    /// The version for clients, and the text of the record's `ETag`. It differs where other fields are declared: a write
    /// that rests on a read there would clear the fields that its client has not seen.
    package func version(of row: EncodedRow) -> String { String(versionNumber(of: row), radix: 16) }

    /// The number whose hexadecimal digits are `version(of:)`.
    package func versionNumber(of row: EncodedRow) -> UInt64 { row.version ^ shape }

    /// Throws `notFound` for an id that no record can have.
    package func key(_ id: String) throws(NodeError) -> RowKey {
        guard let key = RowKey(collection: declaration.layout.name, id: id) else { throw .noSuchRecord }
        return key
    }

    /// Adds all faults of a write. `id` is `nil` where the body has it.
    package func check(_ action: RecordWrite.Action, id: String?, _ body: JSONValue, _ faults: inout RequestFaults) {
        if let id { Schema.recordID.check(.string(id), at: "path.id", &faults) }
        switch action {
        case .create: create.check(body, at: "body", &faults)
        case .put, .sync: replace.check(body, at: "body", &faults)
        case .patch, .upsert: patch.check(body, at: "body", &faults)
        case .delete, .restore, .compact: break
        }
    }

    /// The write for an id and a body that have passed `check`. `timeToLive` overrides that of the collection, and
    /// pins the expiry where users could change it.
    /// `kept`: the fields that the caller will take out of an update, so that only a new record needs them.
    package func plan(
        _ action: RecordWrite.Action, id: String?, _ body: JSONObject, timeToLive: TimeToLive?,
        keeping kept: [String] = []
    )
        throws(NodeError) -> WritePlan
    {
        guard timeToLive == nil || declaration.timeToLive != nil else {
            throw NodeError(faults: [RequestFault(message: Self.timeToLiveAdvice, location: "query.ttl")])
        }
        let given = body["id"]?.recordID
        if let id, let given, ByteString(id) != ByteString(given) {
            throw NodeError(faults: [
                RequestFault(message: "expected the id in the path", location: "body.id", value: body["id"])
            ])
        }
        let notes: JSONValue? = body[ExportedRecord.member]
        if let message = notes.flatMap(ExportedRecord.fault) {
            throw NodeError(faults: [RequestFault(message: message, location: "body.\(ExportedRecord.member)")])
        }
        if action == .create || action == .put { try checkSupplied(in: body, besides: kept) }
        let derived: String? = declaration.derivedID(of: body)
        let key = try key(id ?? given ?? derived ?? Self.newID(by: clock))
        let isMerge: Bool = (action == .patch || action == .upsert) && mergesObjects(body)
        var write: RecordWrite =
            switch action {
            case .create, .put, .sync: RecordWrite(action, key, values(in: body, isWhole: false))
            case .patch, .upsert: patch(action, key, body, isMerge: isMerge)
            case .delete, .restore, .compact: RecordWrite(action, key)
            }
        (write.changes.sets, write.defaults) = (sets, defaults(besides: body))
        write.emptied = emptyFields(in: body).map { ($0.column.storedName, action != .put || $0.defaultValue != nil) }
        if notes != nil, action == .put { WrittenNulls(in: body).leaveUnset(emptyFields(in: body), in: &write) }
        write.hasGeneratedID = id == nil && given == nil && derived == nil
        write.createdAtMilliseconds = Self.createdAt(in: body)
        write.timeToLive = timeToLive ?? declaration.timeToLive
        if timeToLive != nil { write.expiryNote = noteOfChosenEnd }
        if action == .put { write.lacking = suppliable.first { body[$0.name] == nil }?.storedName }
        write.uniqueKey = uniqueKey(of: write, selectsRecord: id == nil && given == nil)
        let managed: ManagedProperties? = ManagedProperties(
            in: body, createdAt: write.createdAtMilliseconds, automatic: automatic,
            hasExpiry: declaration.layout.hasExpiry, isPatch: action == .patch || action == .upsert,
            hasTimeToLive: timeToLive != nil, clock: clock)
        return WritePlan(
            rules: self, draft: write,
            update: action == .put ? .replace(values(in: body, isWhole: true)) : isMerge ? .merge(body) : .asNew,
            keepsKey: !declaration.key.isEmpty,
            hasForeignID: !declaration.key.isEmpty && action != .delete && derived != key.id, managed: managed)
    }

    /// The note of an end that a write with every right has chosen.
    var noteOfChosenEnd: ExpiryNote { hasUsers ? .pinned : .chosen }

    /// Whether the record has this value of a field that clients set, in whichever spelling.
    func repeats(_ value: RecordWrite.Value, of record: UserRecord) -> Bool {
        guard !automatic.contains(where: { $0.storedName == value.name }) else { return false }
        let stored: FieldValue = record[value.name]
        if stored == value.value { return true }
        if counters.contains(where: { $0.storedName == value.name }) { return stored.count == value.value.count }
        if stored == .null, sets.contains(value.name) { return value.value.content?.json.mayBeUnset == true }
        guard let type = value.value.type, stored != .null, type == .json || type != stored.type else { return false }
        return value.value.content?.isSameValue(as: stored.content(as: type)) == true
    }

    /// Whether some caller may update only its own records, or only within limits.
    private var hasUsers: Bool {
        declaration.limits != nil || declaration.owner != nil || declaration.team != nil
            || declaration.publicLimits != nil
    }

    /// That of the record which the write would create; `nil`: there is no key, or the record lacks a part of it.
    func uniqueKey(of write: RecordWrite, selectsRecord: Bool = false) -> UniqueKey? {
        guard !declaration.key.isEmpty, write.action != .patch, write.action != .delete else { return nil }
        let all: [RecordWrite.Value] = write.changes.values + write.defaults
        let values: [RecordWrite.Value] = declaration.key.map { column in
            let value: FieldValue = all.first { $0.name == column.storedName }?.value ?? .null
            return (column.storedName, FieldValue(column.content(of: value)))
        }
        return values.contains { $0.value == .null } ? nil : UniqueKey(values, selectsRecord: selectsRecord)
    }

    /// Whether a row of a file can create a record.
    func isWhole(_ row: JSONObject) -> Bool {
        var faults = RequestFaults()
        replace.check(.object(row), at: "", &faults)
        return faults.list.isEmpty && suppliable.allSatisfy { row[$0.name] != nil }
    }

    /// A row of a file, which is whole or else `partial`. `updates`: where the record exists, the fields that the row names
    /// are written if they differ. `writer`: for the fields with `auto: user`, unless the row of a new record has a value.
    package func imported(_ record: JSONObject, partial: PartialRow?, updates: Bool, by writer: String)
        throws(NodeError) -> RecordWrite
    {
        let id: String? = record["id"]?.recordID ?? declaration.derivedID(of: record)
        let key = try key(id ?? Self.newID(by: clock))
        // An exported record keeps its expiry. Null stands for none.
        let given = declaration.layout.hasExpiry ? record["expires_at"].flatMap(FieldType.timestamp.content) : nil
        let expiry: [RecordWrite.Value] = given.map { [(UserRecord.expiryName, FieldValue($0))] } ?? []
        let named: [RecordWrite.Value] = values(in: record, isWhole: false, setsTimes: false) + expiry
        let automatic: [RecordWrite.Value] = signing(values(in: JSONObject(), isWhole: false), as: writer)
        // A file's own values stay.
        let lacking: [RecordWrite.Value] = automatic.filter { value in
            !named.contains { $0.name == value.name && $0.value != .null }
        }
        let nulls = WrittenNulls(in: record)
        let empty: [FieldDeclaration] = emptyFields(in: record)
        let createdAt: Int64? = Self.createdAt(in: record)
        func chosen(isNew: Bool) -> [RecordWrite.Emptied] {
            empty.filter { nulls.include($0, isNew: isNew) }.map { field in
                // The copy of a list shows null for no value too, so that alone is no reason for an update.
                var isWritten: Bool {
                    createdAt == nil
                        || record.object(ExportedRecord.member).strings(WrittenNulls.member).contains(field.name)
                }
                return (field.column.storedName, field.defaultValue != nil || !isNew && isWritten)
            }
        }
        var write = RecordWrite(updates ? .sync : .create, key, Self.withoutNulls(named) + lacking)
        write.emptied = chosen(isNew: true)
        (write.changes.sets, write.defaults) = (sets, defaults(besides: record))
        nulls.leaveUnset(empty, in: &write)
        write.createdAtMilliseconds = createdAt
        write.isCopy = write.createdAtMilliseconds != nil
        if expiry.isEmpty { write.timeToLive = declaration.timeToLive }
        if let given, !isDeclared(end: given, of: record) { write.expiryNote = .chosen }
        write.uniqueKey = uniqueKey(of: write, selectsRecord: record["id"]?.recordID == nil)
        write.lacking = partial?.obstacle
        write.hasGeneratedID = id == nil
        guard updates else { return write }
        // The name in an edited row is not that of its editor.
        let times: [RecordWrite.Value] = signing(lacking, as: writer)
        let others: [RecordWrite.Value] = named.filter { value in !times.contains { $0.name == value.name } }
        // The other values of such a line are those of its export, and would take later writes back.
        let converts: Bool = record.object(ExportedRecord.member)["check"] == JSONValue.null
        let update: WritePlan.Update =
            converts ? .converted(named) : .imported(others, times: times, emptied: chosen(isNew: false))
        return WritePlan(rules: self, draft: write, update: update, broken: partial?.broken, keepsKey: true).write
    }

    /// Whether the end in a row of a file comes from a `ttl`. An export says so. A copy of a list has `created_at`, and
    /// such an end if a write between then and now can have given it. Any other row chooses its end.
    private func isDeclared(end: FieldValue.Content, of row: JSONObject) -> Bool {
        if let note = row.object(ExportedRecord.member).string("expiry") { return ExpiryNote(rawValue: note) == nil }
        guard let start = Self.createdAt(in: row) else { return false }
        guard case .timestamp(let time) = end else { return true }
        guard case .milliseconds(let life)? = declaration.timeToLive else { return false }
        let tolerance: Int64 = TimeToLive.tolerance(ofMilliseconds: life)
        return time - life >= start - tolerance && time - life <= clock.milliseconds + tolerance
    }

    /// The fields to which the body gives what a read shows of no value.
    private func emptyFields(in body: JSONObject) -> [FieldDeclaration] {
        guard body.members.contains(where: \.value.mayBeUnset) else { return [] }
        var place: Int = 0
        let fields: [FieldDeclaration] = declaration.fields
        return fields.indices.compactMap { (index: Int) -> FieldDeclaration? in
            guard let value = body.value(of: fields[index].name, near: &place), value.mayBeUnset,
                value == .null || fields[index].column.kind != .plain, !fields[index].isAutomatic
            else { return nil }
            return fields[index]
        }
    }

    /// The values with this name in each field with `auto: user`.
    func signing(_ values: [RecordWrite.Value], as writer: String?) -> [RecordWrite.Value] {
        let name: FieldValue = writer.map { FieldValue(.string($0)) } ?? .null
        return values.filter { !writerNames.contains($0.name) } + writerNames.map { ($0, name) }
    }

    /// The default of the field with this stored name.
    package func defaultValue(of name: ArraySlice<UInt8>) -> FieldValue? {
        defaults.first { $0.value.name == name }?.value.value
    }

    func field(storedAs name: ArraySlice<UInt8>) -> FieldDeclaration? { places[name].map { declaration.fields[$0] } }

    /// Throws for a whole record that lacks one of `suppliable`.
    private func checkSupplied(in body: JSONObject, besides kept: [String]) throws(NodeError) {
        guard let name = suppliable.first(where: { body[$0.name] == nil && !kept.contains($0.name) })?.name else {
            return
        }
        let message: String = "expected required property \(name) to be present"
        throw NodeError(faults: [RequestFault(message: message, location: "body.\(name)")])
    }

    /// Makes the record what it was at its export. It is no new input, so no rule, default or time to live applies.
    /// `updates`: as above, but a null clears only what this node shows.
    package func restored(_ record: ExportedRecord, updates: Bool) -> RecordWrite {
        var write = RecordWrite(updates ? .sync : .create, record.key, Self.withoutNulls(record.values))
        write.emptied = emptied(record.nullNames)
        (write.createdAtMilliseconds, write.changes.sets) = (record.createdAtMilliseconds, sets)
        write.isCopy = true
        write.expiryNote = record.expiryNote
        write.uniqueKey = uniqueKey(of: write)
        guard updates else { return write }
        let declared: [ArraySlice<UInt8>] = declaration.layout.fields.map(\.storedName)
        let values: [RecordWrite.Value] = record.values.filter { $0.value != .null || declared.contains($0.name) }
        let written: [RecordWrite.Emptied] = record.nullNames.map { ($0, true) }
        return WritePlan(rules: self, draft: write, update: .imported(values, emptied: written)).write
    }

    /// For the copy of a record with these `nullNames`.
    func emptied(_ names: [ArraySlice<UInt8>]) -> [RecordWrite.Emptied] {
        names.map { ($0, defaultValue(of: $0) != nil) }
    }

    /// A null in a file beats no value of a concurrent create: see `RecordWrite.emptied`. An empty end means never.
    private static func withoutNulls(_ values: [RecordWrite.Value]) -> [RecordWrite.Value] {
        values.filter { $0.value != .null || $0.name == UserRecord.expiryName }
    }

    /// An operation applies to the default. So does the value of a set, which then beats the default of a concurrent create.
    private func defaults(besides body: JSONObject) -> [RecordWrite.Value] {
        defaults.filter { field, _ in
            guard let given = body[field.name] else { return true }
            return field.column.kind == .set ? given != .null : field.operation(in: given) != nil
        }.map(\.value)
    }

    private static func createdAt(in body: JSONObject) -> Int64? {
        if case .timestamp(let time)? = body["created_at"].flatMap(FieldType.timestamp.content) { time } else { nil }
    }

    /// `isWhole`: a field that the body lacks gets its default, or null. A counter stays as it is. `setsTimes`: each
    /// automatic field gets the present time, or null until `WritePlan.sign` names the writer.
    func values(in body: JSONObject, isWhole: Bool, setsTimes: Bool = true) -> [RecordWrite.Value] {
        var (values, place) = ([RecordWrite.Value](), 0)
        let fields: [FieldDeclaration] = declaration.fields
        values.reserveCapacity(fields.count)
        // A loop over the fields themselves would copy each with all its rules.
        for index in fields.indices {
            let column: CollectionLayout.Column = fields[index].column
            if fields[index].isAutomatic, setsTimes {
                let time: FieldValue = FieldValue(.timestamp(milliseconds: clock.milliseconds))
                values.append((column.storedName, column.type == .timestamp ? time : .null))
                continue
            }
            let isReset: Bool = isWhole && column.kind != .counter
            let given =
                body.value(of: column.name, near: &place) ?? (isReset ? fields[index].defaultValue ?? .null : nil)
            if let given, let value = column.value(of: given) { values.append((column.storedName, value)) }
        }
        return values
    }

    private func patch(_ action: RecordWrite.Action, _ key: RowKey, _ body: JSONObject, isMerge: Bool) -> RecordWrite {
        var write = RecordWrite(
            action, key, isMerge ? values(merging: body, into: nil) : values(in: body, isWhole: false))
        if action == .upsert {
            write.lacking =
                declaration.fields.first { $0.isRequired && $0.defaultValue == nil && body[$0.name] == nil }?.column
                .storedName
        }
        guard body.members.contains(where: \.value.isObject) else { return write }
        write.changes.operations = merging.compactMap { field in
            field.operation(in: body[field.name]).map { (field.column.storedName, $0) }
        }
        return write
    }

    /// An object in a patch changes only those members of a JSON value that it names.
    func values(merging body: JSONObject, into record: UserRecord?) -> [RecordWrite.Value] {
        let patched: [(String, JSONValue)] = declaration.fields.compactMap { field in
            guard let change = body[field.name] else { return nil }
            guard field.column.kind == .plain else { return (field.name, change) }
            return (field.name, (record?.content(of: field.column).json ?? .null).patched(by: change))
        }
        return values(in: JSONObject(patched), isWhole: false)
    }

    /// Whether the body of a patch has an object for a field of the type `json`.
    package func mergesObjects(_ body: JSONObject) -> Bool {
        jsonNames.contains { body[$0]?.isObject == true }
    }

    /// Whether the body of a patch adds to a counter that has a minimum or a maximum.
    package func addsWithinBounds(_ body: JSONObject) -> Bool {
        merging.contains {
            $0.column.kind == .counter && $0.integerRange != .min ... .max && body[$0.name]?.isObject == true
        }
    }

    /// A UUID of version 7. The ids of one process ascend, unless the time goes far back.
    package static func newID(by clock: HeldClock) -> String {
        let now: Int64 = clock.milliseconds
        return ids.update { $0.next(atMilliseconds: now) }.uuidText
    }
}

extension JSONValue {
    fileprivate var isObject: Bool { if case .object = self { true } else { false } }
}
