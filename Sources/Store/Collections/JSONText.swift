internal import ACSAPIValues
package import ACSReplicatedData
internal import CACSSQLite

/// Writes a JSON text anew, since programs spell one value in many ways. A text that is no JSON stays as it is.
enum JSONText {
    /// The form in which the API stores a value: no blanks, and no needless escapes.
    static func compact(_ text: String) -> String { parsed(text)?.serialized ?? text }

    /// A form that equal values share: also the members in order, and one spelling for each number.
    static func comparable(_ text: String) -> String { parsed(text).map(normalized)?.serialized ?? text }

    /// Gives the connection `comparable` as the function `acs_json`, and the function `acs_has(set, element)`.
    static func register(on connection: borrowing Connection) {
        sqlite3_create_function_v2(
            connection.handle, "acs_json", 1, SQLITE_UTF8 | SQLITE_DETERMINISTIC | SQLITE_DIRECTONLY, nil,
            { context, _, values in
                guard let start = sqlite3_value_text(values?[0]) else { return sqlite3_result_null(context) }
                let text: String = JSONText.comparable(String(cString: start))
                // The last argument is SQLITE_TRANSIENT.
                sqlite3_result_text(context, text, -1, unsafeBitCast(-1, to: sqlite3_destructor_type.self))
            }, nil, nil, nil)
        sqlite3_create_function_v2(
            connection.handle, "acs_has", 2, SQLITE_UTF8 | SQLITE_DETERMINISTIC | SQLITE_DIRECTONLY, nil,
            { context, _, values in
                func text(_ value: OpaquePointer?) -> String {
                    let bytes = UnsafeBufferPointer(
                        start: sqlite3_value_text(value), count: Int(sqlite3_value_bytes(value)))
                    return String(decoding: bytes, as: UTF8.self)
                }
                let isFound: Bool = RecordQuery.Test.has(text(values?[1])).isMet(by: .json(text(values?[0])))
                sqlite3_result_int(context, isFound ? 1 : 0)
            }, nil, nil, nil)
    }

    private static func parsed(_ text: String) -> JSONValue? {
        try? JSONValue(parsing: text.utf8, maximumValueCount: .max)
    }

    private static func normalized(_ value: JSONValue) -> JSONValue {
        switch value {
        case .null, .boolean, .string: value
        case .number(let text):
            number(ArraySlice(text.utf8)).map { .number(String(decoding: $0, as: UTF8.self)) } ?? value
        case .array(let values): .array(values.map(normalized))
        case .object(let object):
            .object(
                JSONObject(
                    object.members.sorted { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) }
                        .map { ($0.name, normalized($0.value)) }))
        }
    }

    /// The number as its significant digits and an exponent, without rounding; `nil` if the exponent is huge.
    private static func number(_ word: ArraySlice<UInt8>) -> [UInt8]? {
        let zero: UInt8 = UInt8(ascii: "0")
        let sign: ArraySlice<UInt8> = word.prefix(word.first == UInt8(ascii: "-") ? 1 : 0)
        let mantissa: ArraySlice<UInt8> = word.dropFirst(sign.count).prefix { $0 | 0x20 != UInt8(ascii: "e") }
        let power: ArraySlice<UInt8> = word[mantissa.endIndex...].dropFirst()
        let whole: ArraySlice<UInt8> = mantissa.prefix { $0 != UInt8(ascii: ".") }
        let fraction: ArraySlice<UInt8> = mantissa.dropFirst(whole.count + 1)
        var digits: [UInt8] = Array(whole) + Array(fraction)
        guard let written = power.isEmpty ? 0 : Int32(String(decoding: power, as: UTF8.self)) else { return nil }
        var exponent: Int = Int(written) - fraction.count
        while digits.last == zero {
            digits.removeLast()
            exponent += 1
        }
        guard let start = digits.firstIndex(where: { $0 != zero }) else { return [zero] }
        var bytes: [UInt8] = Array(sign)
        bytes += digits[start...]
        bytes += "e\(exponent)".utf8
        return bytes
    }
}

extension FieldValue.Content {
    /// The value that another program has written, as the API would store it.
    var compacted: Self {
        guard case .json(let text) = self else { return self }
        let compact: String = JSONText.compact(text)
        return compact == "null" ? .null : .json(compact)
    }

    /// Whether the two are one value, however their JSON is spelled.
    package func isSameValue(as other: Self) -> Bool {
        // Texts are compared byte for byte, which `==` does not do.
        switch (self, other) {
        case (.string(let left), .string(let right)): left.utf8.elementsEqual(right.utf8)
        case (.json(let left), .json(let right)):
            left.utf8.elementsEqual(right.utf8)
                || JSONText.comparable(left).utf8.elementsEqual(JSONText.comparable(right).utf8)
        default: self == other
        }
    }
}
