package import ACSAPIValues
internal import ACSNodeConfiguration
package import ACSReplicatedData
package import ACSStore
package import NIOCore
internal import Transport

/// A record in a line of an export. The line shows the record as a declaration does. Its last member has the rest, so that
/// an import can make the same record under any other declaration:
///
///     {"id":"tea","created_at":"…","title":"Tea","added":"2026-01-02T03:04:05.678Z","size":null,
///      "_stored":{"names":{"title":"name"},"types":{"added":"timestamp"},"hidden":{"size":5},"unset":["size"],"check":"9f3a…"}}
///
/// - `names`: the stored name of each member that has another one.
/// - `types`: by stored name, each type that JSON does not tell.
/// - `hidden`: by stored name, the values that the line does not show. One of the type `json` is its text.
/// - `nulls`: the stored names of `UserRecord.nullNames`. Any other null of the line stands for no value.
/// - `unset`: the members that show null, 0 or an empty set for no value. That holds for an edited line too, in which any
///   other null is a written one.
/// - `increments`: see `LastIncrements`.
/// - `expiry`: the `ExpiryNote`, if a write has chosen the record's end.
/// - `check`: a hash of the collection's name and of all that comes before. A line that was edited is new input. The hash
///   has no key, so it guards against mistakes only.
package struct ExportedRecord: Sendable {
    /// A member of a line.
    package typealias Shown = (name: String, storedName: ArraySlice<UInt8>, content: FieldValue.Content)

    /// The name of the last member. No field can have it.
    package static let member: String = "_stored"

    /// The properties of that member.
    private static let notes: [String] = [
        "names", "types", "hidden", LastIncrements.member, WrittenNulls.member, WrittenNulls.unsetMember, "expiry",
        "check",
    ]

    /// The collection and the id.
    package let key: RowKey
    /// Since 1970.
    package let createdAtMilliseconds: Int64
    /// The fields that the line names. Their names differ.
    package var values: [RecordWrite.Value]
    /// See `UserRecord.nullNames`.
    package var nullNames: [ArraySlice<UInt8>]
    /// What the totals of its counters include.
    package let increments: LastIncrements
    /// `nil`: its end comes from a declaration.
    let expiryNote: ExpiryNote?

    /// `nil` for a tombstone.
    package init?(_ record: UserRecord) {
        guard let time = record.createdAtMilliseconds else { return nil }
        (key, createdAtMilliseconds) = (record.key, time)
        values = record.values
        nullNames = record.nullNames
        increments = LastIncrements(of: record)
        expiryNote = record.expiryNote
    }

    /// `nil` unless the line is as an export of this collection has written it.
    package init?(line: JSONObject, of collection: String) {
        var stored: JSONObject = line.object(Self.member)
        guard line.members.last?.name == Self.member, stored.members.last?.name == "check",
            let check = stored.members.popLast()?.value
        else { return nil }
        var text: ByteBuffer = ByteBuffer()
        let shown: JSONObject = JSONObject(line.members.dropLast().map { ($0.name, $0.value) })
        guard check == .string(Self.write(shown, stored, of: collection, to: &text)),
            let key = line.string("id").flatMap({ RowKey(collection: collection, id: $0) }),
            case .timestamp(let time)? = line["created_at"].flatMap(FieldType.timestamp.content)
        else { return nil }
        (self.key, createdAtMilliseconds, values) = (key, time, [])
        nullNames = stored.strings(WrittenNulls.member).map { ArraySlice($0.utf8) }
        guard nullNames.count <= UserRecord.maxFieldCount, nullNames.allSatisfy({ RowKey.isFieldName($0) }) else {
            return nil
        }
        increments = LastIncrements(line: line)
        expiryNote = stored.string("expiry").flatMap(ExpiryNote.init)
        let (names, types, hidden) = (stored.object("names"), stored.object("types"), stored.object("hidden"))
        let unset: [String] = stored.strings(WrittenNulls.unsetMember)
        for member in shown.members where !["id", "created_at", UserRecord.collectionMember].contains(member.name) {
            let name: String = names.string(member.name) ?? member.name
            let value: JSONValue = member.value.mayBeUnset && unset.contains(member.name) ? .null : member.value
            guard hidden[name] != nil || add(value, as: name, types, isHidden: false) else { return nil }
        }
        for member in hidden.members where !add(member.value, as: member.name, types, isHidden: true) { return nil }
        guard Set(values.map(\.name)).count == values.count,
            values.count(where: { $0.value != .null }) <= UserRecord.maxFieldCount
        else { return nil }
    }

    /// Why a put or a patch cannot take this as its `_stored`; `nil`: it only describes the other members of an exported line.
    static func fault(ofNotesInBody json: JSONValue) -> String? {
        guard json != .null else { return nil }
        if case .object(let stored) = json {
            guard stored.object("hidden").members.isEmpty else {
                return "expected no hidden values, since only an import writes them"
            }
            if stored["check"] != nil, stored.members.allSatisfy({ notes.contains($0.name) }) { return nil }
        }
        return "expected this property only as an export has written it; give each field as a property of the body"
    }

    /// Appends the line, without its end. `shown` has fields of this record, each once, and all values that it lacks are hidden.
    /// `first` comes before the id.
    package func write(showing shown: [Shown], after first: [(String, JSONValue)] = [], to text: inout ByteBuffer) {
        var line: JSONObject = JSONObject(first)
        line.members.reserveCapacity(first.count + 2 + shown.count)
        line.append("id", .string(key.id))
        line.append("created_at", .string(Timestamp.format(createdAtMilliseconds)))
        var (names, types, hidden) = (JSONObject(), JSONObject(), JSONObject())
        // The stored names of the `values` that the line shows whole.
        var whole: [ArraySlice<UInt8>] = []
        whole.reserveCapacity(shown.count)
        var unset: [String] = []
        for (name, storedName, content) in shown {
            let json: JSONValue = content.json
            var stored: String { String(decoding: storedName, as: UTF8.self) }
            line.append(name, json)
            let hasNoValue: Bool = json.mayBeUnset && (json == .null || !values.contains { $0.name == storedName })
            if hasNoValue, storedName != UserRecord.expiryName, !nullNames.contains(storedName) { unset.append(name) }
            if !storedName.elementsEqual(name.utf8) { names.append(name, .string(stored)) }
            guard let type = Self.type(of: content, shownAs: json) else { continue }
            if !hasNoValue { whole.append(storedName) }
            if type != Self.usualType(of: json) { types.append(stored, .string("\(type)")) }
        }
        let wholeNames: Set<ArraySlice<UInt8>>? = whole.count == values.count ? nil : Set(whole)
        for (storedName, value) in values where wholeNames?.contains(storedName) == false {
            let name: String = String(decoding: storedName, as: UTF8.self)
            let json: JSONValue =
                if case .json(let text)? = value.content { .string(text) } else { value.content?.json ?? .null }
            hidden.append(name, json)
            guard value != .null, value.content == nil || value.type != Self.usualType(of: json) else { continue }
            types.append(name, .string((value.content == nil ? nil : value.type).map { "\($0)" } ?? "unknown"))
        }
        var stored: JSONObject = JSONObject()
        func note(_ name: String, _ part: JSONObject) {
            if !part.members.isEmpty { stored.append(name, .object(part)) }
        }
        note("names", names)
        note("types", types)
        note("hidden", hidden)
        note(LastIncrements.member, increments.json)
        if !nullNames.isEmpty {
            let names: [JSONValue] = nullNames.prefix(UserRecord.maxFieldCount).map {
                .string(String(decoding: $0, as: UTF8.self))
            }
            stored.append(WrittenNulls.member, .array(names))
        }
        for (name, value) in WrittenNulls.except(unset).members { stored.append(name, value) }
        if let expiryNote { stored.append("expiry", .string(expiryNote.rawValue)) }
        let check: String = Self.write(line, stored, of: key.collection, to: &text)
        text.writeString("\"check\":\"\(check)\"}}")
    }

    /// The `_stored` of a row of new input that makes the same record. `values` are those of this layout, in its order.
    package func notes(forRowOf layout: CollectionLayout) -> JSONValue? {
        var notes: [(String, JSONValue)] = []
        if case let times = increments.json, !times.members.isEmpty {
            notes.append((LastIncrements.member, .object(times)))
        }
        var (written, unset): ([JSONValue], [String]) = ([], [])
        for (field, value) in zip(layout.fields, values) where field != .expiresAt {
            if nullNames.contains(field.storedName) {
                written.append(.string(field.name))
            } else if value.value == .null {
                unset.append(field.name)
            }
        }
        if !written.isEmpty { notes.append((WrittenNulls.member, .array(written))) }
        notes += WrittenNulls.except(unset).members
        if layout.hasExpiry { notes.append(("expiry", .string(expiryNote?.rawValue ?? "declared"))) }
        return notes.isEmpty ? nil : .object(JSONObject(notes))
    }

    /// Appends a line up to its `check`, and returns that.
    private static func write(
        _ shown: JSONObject, _ stored: JSONObject, of collection: String, to text: inout ByteBuffer
    )
        -> String
    {
        let start: Int = text.readableBytes
        text.writeJSON(JSONValue.object(shown))
        text.moveWriterIndex(to: text.writerIndex - 1)
        text.writeString(",\"\(member)\":{")
        for part in stored.members {
            text.writeJSON(part.name)
            text.writeStaticString(":")
            text.writeJSON(part.value)
            text.writeStaticString(",")
        }
        let hasher: SipHash = SipHash(key0: 0, key1: 0)
        let hash: UInt128 = text.withUnsafeReadableBytes { hasher.hash(UnsafeRawBufferPointer(rebasing: $0[start...])) }
        return String(UInt64(truncatingIfNeeded: hash ^ hasher.hash(Array(collection.utf8))), radix: 16)
    }

    /// Returns `false` for what no record can hold.
    private mutating func add(_ json: JSONValue, as name: String, _ types: JSONObject, isHidden: Bool) -> Bool {
        let storedName: ArraySlice<UInt8> = ArraySlice(name.utf8)
        guard RowKey.isFieldName(storedName) || storedName == UserRecord.expiryName else { return false }
        var type: FieldType? = Self.usualType(of: json)
        if let given = types.string(name) { type = FieldType.allCases.first { "\($0)" == given } }
        let content: FieldValue.Content? =
            if isHidden, type == .json, case .string(let text) = json { .json(text) } else { type?.content(of: json) }
        guard let value = content.map(FieldValue.init), value.bytes.count <= FieldValue.maxBytes || value.isLargeSet
        else { return false }
        values.append((storedName, value))
        return true
    }

    /// `nil` for null, and for a text of JSON that a read can only show as a string.
    private static func type(of content: FieldValue.Content, shownAs json: JSONValue) -> FieldType? {
        switch (content, json) {
        case (_, .null): nil
        case (.json(let text), .string(let shown)) where ByteString(text) == ByteString(shown): nil
        case (.json, _): .json
        case (.number, _): .number
        case (.timestamp, _): .timestamp
        default: usualType(of: json)
        }
    }

    private static func usualType(of json: JSONValue) -> FieldType {
        switch json {
        case .boolean: .boolean
        case .number(let text): Int64(text) == nil ? .number : .integer
        case .string: .string
        case .null, .array, .object: .json
        }
    }
}

extension UserRecord {
    /// Names the collection of a rescued record. It is no field.
    package static let collectionMember: String = "_collection"
}
