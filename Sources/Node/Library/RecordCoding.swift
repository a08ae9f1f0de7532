internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSStore
internal import Foundation
internal import NIOCore

/// Swift values as the JSON of the REST API, so that both have the same rules. A `Date` is a text of RFC 3339.
enum RecordCoding {
    /// A value of any type, or `nil`.
    struct AnyValue: Encodable {
        let value: (any Encodable & Sendable)?

        func encode(to encoder: any Encoder) throws {
            var container: any SingleValueEncodingContainer = encoder.singleValueContainer()
            if let value { try container.encode(value) } else { try container.encodeNil() }
        }
    }

    /// Sorted keys give equal values equal bytes.
    private static let encoder: JSONEncoder = {
        let encoder: JSONEncoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        encoder.dateEncodingStrategy = .custom { date, encoder in
            guard let time = Int64(exactly: (date.timeIntervalSince1970 * 1_000).rounded()),
                Row.createdRange.contains(time)
            else {
                throw EncodingError.invalidValue(date, .init(codingPath: encoder.codingPath, debugDescription: ""))
            }
            try Timestamp.format(time).encode(to: encoder)
        }
        return encoder
    }()

    private static let decoder: JSONDecoder = {
        let decoder: JSONDecoder = JSONDecoder()
        decoder.dateDecodingStrategy = .custom { decoder in
            guard case .timestamp(let time)? = FieldType.timestamp.content(of: .string(try String(from: decoder)))
            else {
                throw DecodingError.typeMismatch(Date.self, .init(codingPath: decoder.codingPath, debugDescription: ""))
            }
            return Date(milliseconds: time)
        }
        return decoder
    }()

    /// Throws `invalid`.
    static func json(of value: some Encodable) throws(NodeError) -> JSONValue {
        do {
            return try JSONValue(parsing: try encoder.encode(value), maximumValueCount: .max)
        } catch {
            var (message, path): (String, [any CodingKey]) = ("cannot be encoded: \(error)", [])
            if case EncodingError.invalidValue(let value, let context) = error {
                (message, path) = ("this \(type(of: value)) cannot be stored", context.codingPath)
            }
            let location: String = (["body"] + path.map(\.stringValue)).joined(separator: ".")
            throw NodeError(faults: [RequestFault(message: message, location: location)])
        }
    }

    static func decode<Value: Decodable>(_ type: Value.Type, from content: FieldValue.Content) throws -> Value {
        if case .json(let text) = content { return try decoder.decode(type, from: Data(text.utf8)) }
        return try decode(type, from: content.json)
    }

    static func decode<Value: Decodable>(_ type: Value.Type, from json: JSONValue) throws -> Value {
        try decoder.decode(type, from: Data(json.text.readableBytesView))
    }
}

extension Date {
    init(milliseconds: Int64) { self.init(timeIntervalSince1970: Double(milliseconds) / 1_000) }
}
