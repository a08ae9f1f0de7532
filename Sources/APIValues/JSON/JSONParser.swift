/// The reason why the parser rejects a text.
package struct JSONSyntaxError: Error, Equatable, CustomStringConvertible {
    /// The fault without its place.
    package var message: String
    /// In bytes from the start of the text.
    package var offset: Int

    package init(message: String, offset: Int) { (self.message, self.offset) = (message, offset) }

    /// The fault and its place.
    package var description: String { "\(message) at byte \(offset)" }

    /// An example for the OpenAPI document.
    package static let sample = Self(message: "expected a value", offset: 0)
}

/// Reads JSON (RFC 8259) from untrusted bytes, strictly.
///
/// Foundation's readers keep the last of several members with the same name, accept names as equal that are equivalent
/// in Unicode, and repair broken surrogate pairs. This parser keeps the bytes of strings, and throws an error for:
///
/// - bytes that are not UTF-8, and half a surrogate pair
/// - a name that occurs twice in an object (RFC 7493)
/// - a number beyond the range of a double
/// - nesting deeper than `maximumDepth`, and more than `maximumValueCount` values
package struct JSONParser {
    /// The default bound on the levels of one text.
    package static let maximumDepth = 64
    /// The default bound on the values of one text.
    package static let maximumValueCount = 10_000

    private let bytes: UnsafeBufferPointer<UInt8>
    private let valueLimit: Int
    private let depthLimit: Int
    private var position = 0
    private var valueCount = 0

    /// Reads a whole text, with at most so many values and levels.
    package static func parse(
        _ bytes: some Collection<UInt8>, maximumValueCount: Int = maximumValueCount, maximumDepth: Int = maximumDepth
    ) throws(JSONSyntaxError) -> JSONValue {
        func read(_ buffer: UnsafeBufferPointer<UInt8>) -> Result<JSONValue, JSONSyntaxError> {
            var parser = JSONParser(bytes: buffer, valueLimit: maximumValueCount, depthLimit: maximumDepth)
            return Result { () throws(JSONSyntaxError) in try parser.document() }
        }
        return try (bytes.withContiguousStorageIfAvailable(read) ?? Array(bytes).withUnsafeBufferPointer(read)).get()
    }

    private init(bytes: UnsafeBufferPointer<UInt8>, valueLimit: Int, depthLimit: Int) {
        (self.bytes, self.valueLimit, self.depthLimit) = (bytes, valueLimit, depthLimit)
    }

    private mutating func document() throws(JSONSyntaxError) -> JSONValue {
        let value = try value(depth: 1)
        skipSpace()
        guard position == bytes.count else { throw error("unexpected text after the value") }
        return value
    }

    private mutating func value(depth: Int) throws(JSONSyntaxError) -> JSONValue {
        skipSpace()
        valueCount += 1
        guard valueCount <= valueLimit else { throw error("more than \(valueLimit) values") }
        guard let first = current else { throw error("unexpected end") }
        switch first {
        case UInt8(ascii: "{"): return .object(try object(depth: depth))
        case UInt8(ascii: "["): return .array(try array(depth: depth))
        case UInt8(ascii: "\""): return .string(try string())
        case UInt8(ascii: "t"): return try word("true", .boolean(true))
        case UInt8(ascii: "f"): return try word("false", .boolean(false))
        case UInt8(ascii: "n"): return try word("null", .null)
        case UInt8(ascii: "-"), UInt8(ascii: "0")...UInt8(ascii: "9"): return .number(try number())
        default: throw error("unexpected character")
        }
    }

    private mutating func object(depth: Int) throws(JSONSyntaxError) -> JSONObject {
        guard depth <= depthLimit else { throw error("nested deeper than \(depthLimit)") }
        var object = JSONObject()
        var names = NameSet()
        position += 1
        skipSpace()
        if take(UInt8(ascii: "}")) { return object }
        object.members.reserveCapacity(depth == 1 ? 8 : 4)
        repeat {
            skipSpace()
            guard current == UInt8(ascii: "\"") else { throw error("expected a member name") }
            let start = position
            let name = try string()
            guard names.insert(name, after: object.members) else {
                throw JSONSyntaxError(message: "a member name given twice", offset: start)
            }
            skipSpace()
            guard take(UInt8(ascii: ":")) else { throw error("expected ':'") }
            object.members.append(JSONObject.Member(name: name, value: try value(depth: depth + 1)))
            skipSpace()
        } while take(UInt8(ascii: ","))
        guard take(UInt8(ascii: "}")) else { throw error("expected ',' or '}'") }
        return object
    }

    private mutating func array(depth: Int) throws(JSONSyntaxError) -> [JSONValue] {
        guard depth <= depthLimit else { throw error("nested deeper than \(depthLimit)") }
        var values: [JSONValue] = []
        position += 1
        skipSpace()
        if take(UInt8(ascii: "]")) { return values }
        repeat {
            values.append(try value(depth: depth + 1))
            skipSpace()
        } while take(UInt8(ascii: ","))
        guard take(UInt8(ascii: "]")) else { throw error("expected ',' or ']'") }
        return values
    }

    private mutating func word(_ word: StaticString, _ value: JSONValue) throws(JSONSyntaxError) -> JSONValue {
        let end = position + word.utf8CodeUnitCount
        let letters = UnsafeBufferPointer(start: word.utf8Start, count: word.utf8CodeUnitCount)
        guard end <= bytes.count, bytes[position..<end].elementsEqual(letters) else {
            throw error("unexpected character")
        }
        position = end
        return value
    }

    private mutating func number() throws(JSONSyntaxError) -> String {
        let start = position
        _ = take(UInt8(ascii: "-"))
        if !take(UInt8(ascii: "0")) { try digits() }
        if take(UInt8(ascii: ".")) { try digits() }
        let hasExponent: Bool = take(UInt8(ascii: "e")) || take(UInt8(ascii: "E"))
        if hasExponent {
            if !take(UInt8(ascii: "+")) { _ = take(UInt8(ascii: "-")) }
            try digits()
        }
        let text = String(decoding: bytes.extracting(start..<position), as: UTF8.self)
        // The largest double has 309 digits.
        guard !hasExponent && position - start < 309 || Double(text)?.isFinite == true else {
            throw JSONSyntaxError(message: "a number beyond the range of a double", offset: start)
        }
        return text
    }

    private mutating func digits() throws(JSONSyntaxError) {
        let start = position
        while let current, (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(current) { position += 1 }
        guard position > start else { throw error("expected a digit") }
    }
}

// MARK: - Strings

extension JSONParser {
    private mutating func string() throws(JSONSyntaxError) -> String {
        position += 1
        let start = position
        // Most strings have no escapes and are copied once.
        position =
            bytes[start...].firstIndex { $0 == UInt8(ascii: "\"") || $0 == UInt8(ascii: "\\") || $0 < 0x20 }
            ?? bytes.count
        if current == UInt8(ascii: "\"") {
            defer { position += 1 }
            return try text(bytes.extracting(start..<position).span, from: start)
        }
        var unescaped = Array(bytes[start..<position])
        while let byte = current {
            switch byte {
            case UInt8(ascii: "\""):
                position += 1
                return try text(unescaped.span, from: start)
            case UInt8(ascii: "\\"):
                try escape(into: &unescaped)
            case 0..<0x20:
                throw error("a control character in a string")
            default:
                unescaped.append(byte)
                position += 1
            }
        }
        throw error("a string without end")
    }

    private func text(_ bytes: Span<UInt8>, from start: Int) throws(JSONSyntaxError) -> String {
        do { return String(copying: try UTF8Span(validating: bytes)) } catch {
            throw JSONSyntaxError(message: "not UTF-8 in the string", offset: start)
        }
    }

    private mutating func escape(into bytes: inout [UInt8]) throws(JSONSyntaxError) {
        position += 1
        let letter = current
        position += 1
        switch letter {
        case UInt8(ascii: "\""), UInt8(ascii: "\\"), UInt8(ascii: "/"): bytes.append(letter ?? 0)
        case UInt8(ascii: "b"): bytes.append(0x08)
        case UInt8(ascii: "f"): bytes.append(0x0c)
        case UInt8(ascii: "n"): bytes.append(0x0a)
        case UInt8(ascii: "r"): bytes.append(0x0d)
        case UInt8(ascii: "t"): bytes.append(0x09)
        case UInt8(ascii: "u"): bytes.append(contentsOf: UTF8.encode(try escapedScalar()) ?? .init())
        default:
            position -= 1
            throw error("unknown escape")
        }
    }

    /// After `\u`: four hexadecimal digits. A character beyond the basic plane takes two escapes, a surrogate pair.
    private mutating func escapedScalar() throws(JSONSyntaxError) -> Unicode.Scalar {
        let start = position - 2
        let first = try hexadecimal()
        if let scalar = Unicode.Scalar(first) { return scalar }
        if first < 0xdc00, take(UInt8(ascii: "\\")), take(UInt8(ascii: "u")) {
            let second = try hexadecimal()
            if (0xdc00...0xdfff).contains(second),
                let scalar = Unicode.Scalar(0x10000 + (UInt32(first) - 0xd800) << 10 + UInt32(second) - 0xdc00)
            {
                return scalar
            }
        }
        throw JSONSyntaxError(message: "half a surrogate pair", offset: start)
    }

    private mutating func hexadecimal() throws(JSONSyntaxError) -> UInt16 {
        var value: UInt16 = 0
        for _ in 0..<4 {
            guard let digit = current?.hexDigit else { throw error("expected a hexadecimal digit") }
            value = value << 4 | UInt16(digit)
            position += 1
        }
        return value
    }
}

// MARK: - Bytes

extension JSONParser {
    private var current: UInt8? { position < bytes.count ? bytes[position] : nil }

    private mutating func take(_ byte: UInt8) -> Bool {
        guard current == byte else { return false }
        position += 1
        return true
    }

    private mutating func skipSpace() {
        while let current, current == 0x20 || current == 0x0a || current == 0x0d || current == 0x09 { position += 1 }
    }

    private func error(_ message: String) -> JSONSyntaxError { JSONSyntaxError(message: message, offset: position) }
}

/// The names of one object. A few names are compared one by one, many are hashed.
private struct NameSet {
    /// A name that is compared and hashed by its bytes.
    private struct Name: Hashable {
        let text: String

        static func == (left: Self, right: Self) -> Bool { left.text.isSame(as: right.text) }
        func hash(into hasher: inout Hasher) {
            var text = text
            text.withUTF8 { hasher.combine(bytes: UnsafeRawBufferPointer($0)) }
        }
    }

    private static let fewCount = 8
    private var many: Set<Name> = []

    /// Returns `false` if one of the earlier members has the name.
    mutating func insert(_ name: String, after earlier: [JSONObject.Member]) -> Bool {
        guard earlier.count > Self.fewCount else {
            return !earlier.indices.contains { earlier[$0].name.isSame(as: name) }
        }
        if many.isEmpty {
            many.reserveCapacity(4 * Self.fewCount)
            for member in earlier { many.insert(Name(text: member.name)) }
        }
        return many.insert(Name(text: name)).inserted
    }
}
