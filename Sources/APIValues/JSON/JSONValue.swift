/// A JSON value as it was written: strings keep their bytes, numbers their spelling, objects their order.
package enum JSONValue: Sendable, Equatable {
    case null
    case boolean(Bool)
    /// The digits as written: `1.50`.
    case number(String)
    case string(String)
    case array([JSONValue])
    case object(JSONObject)

    /// Reads a whole text by the rules of `JSONParser`. The description of an error names the fault and its place.
    package init(parsing bytes: some Collection<UInt8>, maximumValueCount: Int? = nil) throws {
        self = try JSONParser.parse(bytes, maximumValueCount: maximumValueCount ?? JSONParser.maximumValueCount)
    }

    package static func integer(_ number: some BinaryInteger) -> Self { .number(String(number)) }

    /// An object of those members that have a value.
    package static func object(ifAny members: KeyValuePairs<String, JSONValue?>) -> Self {
        .object(JSONObject(members.compactMap { name, value in value.map { (name, $0) } }))
    }

    /// Compares texts byte for byte.
    package static func == (left: Self, right: Self) -> Bool {
        switch (left, right) {
        case (.null, .null): true
        case (.boolean(let left), .boolean(let right)): left == right
        case (.number(let left), .number(let right)): left.isSame(as: right)
        case (.string(let left), .string(let right)): left.isSame(as: right)
        case (.array(let left), .array(let right)): left == right
        case (.object(let left), .object(let right)): left == right
        default: false
        }
    }
}

// Literals make JSON in code look like JSON.
extension JSONValue: ExpressibleByStringInterpolation, ExpressibleByIntegerLiteral, ExpressibleByBooleanLiteral,
    ExpressibleByArrayLiteral, ExpressibleByDictionaryLiteral
{
    package init(stringLiteral text: String) { self = .string(text) }
    package init(integerLiteral number: Int) { self = .number(String(number)) }
    package init(booleanLiteral value: Bool) { self = .boolean(value) }
    package init(arrayLiteral values: JSONValue...) { self = .array(values) }
    /// An object. Each name occurs once.
    package init(dictionaryLiteral members: (String, JSONValue)...) { self = .object(JSONObject(members)) }
}
