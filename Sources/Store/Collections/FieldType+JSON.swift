package import ACSAPIValues
package import ACSReplicatedData

/// The values of fields as clients write and read them.
extension FieldType {
    /// `nil`: the value is not of this type.
    package func content(of value: JSONValue) -> FieldValue.Content? {
        switch (self, value) {
        case (_, .null): return .null
        case (.boolean, .boolean(let value)): return .boolean(value)
        case (.integer, .number(let text)): return Int64(jsonNumber: text).map { .integer($0) }
        case (.number, .number(let text)): return Double(text).flatMap { $0.isFinite ? .number($0) : nil }
        case (.string, .string(let text)): return .string(text)
        case (.timestamp, .string(let text)):
            let time = try? FieldTime(text, order: nil)
            return time.flatMap { Timestamp.parse($0.standard) }.map { .timestamp(milliseconds: $0) }
        case (.json, _): return .json(value.serialized)
        default: return nil
        }
    }

    /// The JSON that a text without quotes stands for, as in a query or in YAML.
    package func json(ofText text: String) -> JSONValue {
        if self == .string || self == .timestamp { return .string(text) }
        return (try? JSONValue(parsing: text.utf8)) ?? .string(text)
    }
}

extension CollectionLayout.Column {
    /// What a record keeps of a value; `nil`: the value is not of the column's type.
    package func value(of json: JSONValue) -> FieldValue? {
        let value: FieldValue? = type.content(of: json).map(FieldValue.init)
        return kind == .set && json != .null ? value.flatMap { StringSet($0) }?.value : value
    }
}

extension FieldValue.Content {
    /// The value as clients read it.
    package var json: JSONValue {
        switch self {
        case .null: .null
        case .boolean(let value): .boolean(value)
        case .integer(let value): .integer(value)
        case .number(let value):
            abs(value) < 1e15 && value == value.rounded() ? .integer(Int64(value)) : .number("\(value)")
        case .string(let text): .string(text)
        case .timestamp(let milliseconds): .string(Timestamp.format(milliseconds))
        // SQLite takes some texts for JSON that clients may not read, such as an object that repeats a name.
        case .json(let text): (try? JSONValue(parsing: text.utf8, maximumValueCount: .max)) ?? .string(text)
        }
    }
}

extension JSONValue {
    /// This value after a JSON Merge Patch (RFC 7396).
    package func patched(by patch: JSONValue) -> JSONValue {
        guard case .object(let changes) = patch else { return patch }
        var members: [(name: String, value: JSONValue?)] = []
        if case .object(let object) = self { members = object.pairs.map { ($0.name, $0.value) } }
        let places = Dictionary(members.indices.map { (ByteString(members[$0].name), $0) }) { first, _ in first }
        for (name, change) in changes.pairs {
            let place = places[ByteString(name)]
            let value = change == .null ? nil : (place.flatMap { members[$0].value } ?? .null).patched(by: change)
            if let place { members[place].value = value } else { members.append((name, value)) }
        }
        return .object(JSONObject(members.compactMap { name, value in value.map { (name, $0) } }))
    }
}
