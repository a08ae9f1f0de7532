internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSStore
internal import Foundation
internal import NIOCore

/// Makes a Swift value of the columns of a record. The usual types are taken as they are, since a detour through JSON
/// would cost more than the read. All others go through `RecordCoding`.
struct RecordDecoder: Decoder {
    /// Why a field does not fit.
    private struct Misfit: Error {
        let field: String
        let reason: String
    }

    private final class Places {
        var all: Set<Int> = []
    }

    /// Hands out the decoder of a JSON value.
    private struct Nested: Decodable {
        let decoder: any Decoder

        init(from decoder: any Decoder) { self.decoder = decoder }
    }

    private struct Fields<Key: CodingKey>: KeyedDecodingContainerProtocol {
        let record: RecordDecoder

        var codingPath: [any CodingKey] { [] }
        var allKeys: [Key] { record.shape.columns.compactMap { Key(stringValue: $0.name) } }

        /// Otherwise a misspelt optional property would silently be `nil`.
        func contains(_ key: Key) -> Bool { true }

        func decodeNil(forKey key: Key) throws -> Bool { record.values[try record.place(of: key)] == .null }

        func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value {
            try record.value(type, at: record.place(of: key))
        }

        func nestedContainer<Inner: CodingKey>(keyedBy type: Inner.Type, forKey key: Key) throws
            -> KeyedDecodingContainer<Inner>
        {
            try superDecoder(forKey: key).container(keyedBy: type)
        }

        func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer {
            try superDecoder(forKey: key).unkeyedContainer()
        }

        func superDecoder() -> any Decoder { record }

        func superDecoder(forKey key: Key) throws -> any Decoder { try decode(Nested.self, forKey: key).decoder }
    }

    private let shape: CollectionShape
    /// One for each column. The id is the first.
    private let values: [FieldValue.Content]
    /// Collects the places of the columns that the type asks for.
    private var asked: Places?

    var codingPath: [any CodingKey] { [] }
    var userInfo: [CodingUserInfoKey: Any] { [:] }

    /// Throws `undecodable`.
    static func decode<Record: Decodable>(_ values: [FieldValue.Content], of shape: CollectionShape) throws(NodeError)
        -> Record
    {
        do {
            return try Record(from: RecordDecoder(shape: shape, values: values))
        } catch {
            let id: String = String(buffer: (values.first ?? .null).json.text)
            let reason: String = (error as? Misfit).map { "\($0.field) \($0.reason)" } ?? "its decoder has refused it"
            throw NodeError(.undecodable, "the record \(id) of \(shape.name) is no \(Record.self): \(reason)")
        }
    }

    /// The columns that a type does not read from these values; none if it cannot read them. An encoded value does not tell
    /// that, since it also lacks each property that is `nil`.
    static func columns(
        unknownTo type: (some Decodable).Type, in values: [FieldValue.Content], of shape: CollectionShape
    )
        -> [CollectionLayout.Column]
    {
        let asked = Places()
        guard (try? type.init(from: RecordDecoder(shape: shape, values: values, asked: asked))) != nil else {
            return []
        }
        return shape.columns.indices.filter { !asked.all.contains($0) }.map { shape.columns[$0] }
    }

    func container<Key: CodingKey>(keyedBy type: Key.Type) -> KeyedDecodingContainer<Key> {
        KeyedDecodingContainer(Fields(record: self))
    }

    func unkeyedContainer() throws -> any UnkeyedDecodingContainer { try whole().unkeyedContainer() }

    func singleValueContainer() throws -> any SingleValueDecodingContainer { try whole().singleValueContainer() }

    private func whole() throws -> any Decoder {
        asked?.all.formUnion(values.indices)
        let object: JSONObject = JSONObject(zip(shape.columns, values).map { ($0.name, $1.json) })
        return try RecordCoding.decode(Nested.self, from: JSONValue.object(object)).decoder
    }

    private func place(of key: some CodingKey) throws -> Int {
        guard let place = shape.places[key.stringValue] else {
            throw Misfit(field: key.stringValue, reason: "is not a declared field")
        }
        asked?.all.insert(place)
        return place
    }

    private func value<Value: Decodable>(_ type: Value.Type, at place: Int) throws -> Value {
        let plain: Value? =
            switch values[place] {
            case .string(let text) where type == String.self: text as? Value
            case .integer(let number) where type == Int.self: Int(number) as? Value
            case .number(let number) where type == Double.self: number as? Value
            case .boolean(let value) where type == Bool.self: value as? Value
            case .timestamp(let time) where type == Date.self: Date(milliseconds: time) as? Value
            default: nil
            }
        if let plain { return plain }
        // Its next write would make a second record.
        if place == 0, type == UUID.self || type == UUID?.self, case .string(let id) = values[0], id != id.uppercased()
        {
            throw Misfit(field: "id", reason: "is not in upper case, as a UUID writes it; make the property a String")
        }
        do { return try RecordCoding.decode(type, from: values[place]) } catch {
            // An integer that is written as an id is stored as its digits.
            if place == 0, case .string(let text) = values[0], let number = Int64(text), String(number) == text,
                let id = try? RecordCoding.decode(type, from: JSONValue.number(text))
            {
                return id
            }
            let reason: String = values[place] == .null ? "is nil, and its property is not optional" : "is no \(type)"
            throw Misfit(field: shape.columns[place].name, reason: reason)
        }
    }
}
