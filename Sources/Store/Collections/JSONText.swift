internal import ACSReplication
internal import CACSSQLite

/// Writes a JSON text anew, since programs spell one value in many ways. A text that is no JSON stays as it is.
struct JSONText {
    /// As in the API.
    private static let maxDepth: Int = 64
    /// The letters after a backslash, and the bytes that they stand for.
    private static let escapes: [(letter: UInt8, byte: UInt8)] = Array(
        zip("\"\\btnfr".utf8, "\"\\\u{8}\t\n\u{c}\r".utf8))

    private var rest: ArraySlice<UInt8>
    private let isForComparison: Bool

    /// The form in which the API stores a value: no blanks, and no needless escapes.
    static func compact(_ text: String) -> String { rewritten(text, isForComparison: false) }

    /// A form that equal values share: also the members in order, and one spelling for each number.
    static func comparable(_ text: String) -> String { rewritten(text, isForComparison: true) }

    /// Gives the connection `comparable` as the function `acs_json`.
    static func register(on connection: borrowing Connection) {
        sqlite3_create_function_v2(
            connection.handle, "acs_json", 1, SQLITE_UTF8 | SQLITE_DETERMINISTIC | SQLITE_DIRECTONLY, nil,
            { context, _, values in
                guard let start = sqlite3_value_text(values?[0]) else { return sqlite3_result_null(context) }
                let text: String = JSONText.comparable(String(cString: start))
                // The last argument is SQLITE_TRANSIENT.
                sqlite3_result_text(context, text, -1, unsafeBitCast(-1, to: sqlite3_destructor_type.self))
            }, nil, nil, nil)
    }

    private static func rewritten(_ text: String, isForComparison: Bool) -> String {
        var reader: Self = Self(rest: ArraySlice(text.utf8), isForComparison: isForComparison)
        guard let bytes = reader.value(depth: 1), reader.peek() == nil else { return text }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// The next byte that is no blank.
    private mutating func peek() -> UInt8? {
        rest = rest.drop { $0 == 0x20 || $0 == 0x09 || $0 == 0x0a || $0 == 0x0d }
        return rest.first
    }

    private mutating func take(_ mark: Unicode.Scalar) -> Bool {
        guard peek() == UInt8(ascii: mark) else { return false }
        rest.removeFirst()
        return true
    }

    private mutating func value(depth: Int) -> [UInt8]? {
        if take("\"") { return string() }
        if take("[") { return list(from: "[", to: "]", depth: depth) }
        if take("{") { return list(from: "{", to: "}", depth: depth) }
        let word: ArraySlice<UInt8> = rest.prefix { $0 > 0x20 && !",:[]{}\"".utf8.contains($0) }
        rest.removeFirst(word.count)
        guard !word.isEmpty else { return nil }
        return isForComparison ? Self.number(word) ?? Array(word) : Array(word)
    }

    /// An array or an object, after its first byte.
    private mutating func list(from start: Unicode.Scalar, to end: Unicode.Scalar, depth: Int) -> [UInt8]? {
        guard depth <= Self.maxDepth else { return nil }
        var items: [[UInt8]] = []
        while !take(end) {
            guard items.isEmpty || take(",") else { return nil }
            var name: [UInt8] = []
            if start == "{" {
                guard take("\""), let text = string(), take(":") else { return nil }
                name = text + [UInt8(ascii: ":")]
            }
            guard let value = value(depth: depth + 1) else { return nil }
            items.append(name + value)
        }
        if isForComparison, start == "{" { items.sort { $0.lexicographicallyPrecedes($1) } }
        var bytes: [UInt8] = [UInt8(ascii: start)]
        bytes += items.joined(separator: ",".utf8)
        return bytes + [UInt8(ascii: end)]
    }

    /// A string, after its first quote.
    private mutating func string() -> [UInt8]? {
        var bytes: [UInt8] = [UInt8(ascii: "\"")]
        while let byte = rest.popFirst() {
            guard byte == UInt8(ascii: "\\") else {
                bytes.append(byte)
                if byte == UInt8(ascii: "\"") { return bytes }
                continue
            }
            guard let scalar = escaped() else { return nil }
            if let short = Self.escapes.first(where: { UInt32($0.byte) == scalar.value }) {
                bytes += [UInt8(ascii: "\\"), short.letter]
            } else if scalar.value < 0x20 {
                bytes += ((scalar.value < 0x10 ? "\\u000" : "\\u00") + String(scalar.value, radix: 16)).utf8
            } else {
                bytes += scalar.utf8
            }
        }
        return nil
    }

    /// The character that follows a backslash; `nil` also for half of a surrogate pair.
    private mutating func escaped() -> Unicode.Scalar? {
        guard let letter = rest.popFirst() else { return nil }
        if letter == UInt8(ascii: "/") { return "/" }
        guard letter == UInt8(ascii: "u") else {
            return Self.escapes.first { $0.letter == letter }.map { Unicode.Scalar($0.byte) }
        }
        guard let first = codeUnit() else { return nil }
        guard (0xd800..<0xdc00).contains(first) else { return Unicode.Scalar(first) }
        guard rest.starts(with: "\\u".utf8) else { return nil }
        rest.removeFirst(2)
        guard let second = codeUnit(), (0xdc00..<0xe000).contains(second) else { return nil }
        let high: UInt32 = (first - 0xd800) << 10
        return Unicode.Scalar(0x10000 + high + (second - 0xdc00))
    }

    private mutating func codeUnit() -> UInt32? {
        defer { rest = rest.dropFirst(4) }
        return UInt32(String(decoding: rest.prefix(4), as: UTF8.self), radix: 16)
    }

    /// The number as its significant digits and an exponent, without rounding; `nil` for another word.
    private static func number(_ word: ArraySlice<UInt8>) -> [UInt8]? {
        let zero: UInt8 = UInt8(ascii: "0")
        let sign: ArraySlice<UInt8> = word.prefix(word.first == UInt8(ascii: "-") ? 1 : 0)
        let mantissa: ArraySlice<UInt8> = word.dropFirst(sign.count).prefix { $0 | 0x20 != UInt8(ascii: "e") }
        let power: ArraySlice<UInt8> = word[mantissa.endIndex...].dropFirst()
        let whole: ArraySlice<UInt8> = mantissa.prefix { $0 != UInt8(ascii: ".") }
        let fraction: ArraySlice<UInt8> = mantissa.dropFirst(whole.count + 1)
        var digits: [UInt8] = Array(whole) + Array(fraction)
        guard !digits.isEmpty, digits.allSatisfy({ $0 &- zero < 10 }),
            let written = power.isEmpty ? 0 : Int32(String(decoding: power, as: UTF8.self))
        else { return nil }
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
    func isSameValue(as other: Self) -> Bool {
        if FieldValue(self) == FieldValue(other) { return true }
        guard case .json(let left) = self, case .json(let right) = other else { return false }
        return JSONText.comparable(left).utf8.elementsEqual(JSONText.comparable(right).utf8)
    }
}
