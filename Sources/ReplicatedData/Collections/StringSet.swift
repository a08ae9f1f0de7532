internal import Transport

/// The value of a field that is a set. As a `FieldValue` it is a JSON array, whose strings ascend by their bytes.
///
/// The JSON is written and read here, since its bytes are stored and hashed, and must never change with a library.
package struct StringSet: Equatable, Sendable {
    /// Longest element, in bytes of UTF-8.
    package static let maxElementBytes: Int = 1_024

    private static let (quote, backslash): (UInt8, UInt8) = (0x22, 0x5c)
    /// The bytes that JSON writes as a backslash and one letter.
    private static let escapes: [(byte: UInt8, letter: UInt8)] = Array(
        zip("\"\\\n\r\t\u{8}\u{c}/".utf8, "\"\\nrtbf/".utf8))

    /// In UTF-8.
    package private(set) var elements: Set<ArraySlice<UInt8>> = []

    /// A set of these strings.
    package init(_ strings: [String] = []) { elements = Set(strings.map { ArraySlice($0.utf8) }) }

    /// Reads a JSON array of strings in any order and spelling; `nil` for any other value.
    package init?(_ value: FieldValue) {
        guard let sorted = Self.sortedElements(of: value) else { return nil }
        elements = Set(sorted)
    }

    /// As `init`, without hashing: the elements in ascending order, each once.
    package static func sortedElements(of value: FieldValue) -> [ArraySlice<UInt8>]? {
        var (rest, found): (ArraySlice<UInt8>, [ArraySlice<UInt8>]) = (value.bytes, [])
        func take(_ symbol: Unicode.Scalar) -> Bool {
            while let first = rest.first, first <= 0x20 { rest.removeFirst() }
            guard rest.first == UInt8(ascii: symbol) else { return false }
            rest.removeFirst()
            return true
        }
        guard value.type == .json, take("[") else { return nil }
        while !take("]") {
            guard found.isEmpty || take(","), take("\""), let element = string(&rest) else { return nil }
            found.append(element)
        }
        let isSorted: Bool = found.indices.dropFirst().allSatisfy { found[$0 - 1].order(to: found[$0]) < 0 }
        return isSorted ? found : Set(found).sorted { $0.order(to: $1) < 0 }
    }

    /// Its approximate size in memory.
    package var byteCount: Int { elements.reduce(0) { $0 + 96 + $1.count } }

    /// Whether the set has this element.
    package subscript(element: ArraySlice<UInt8>) -> Bool {
        get { elements.contains(element) }
        set { if newValue { elements.insert(element) } else { elements.remove(element) } }
    }

    /// Equal sets have equal values.
    package var value: FieldValue { Self.value(ofSorted: elements.sorted { $0.order(to: $1) < 0 }) }

    /// The value of a set whose elements are in ascending order already.
    package static func value(ofSorted elements: [ArraySlice<UInt8>]) -> FieldValue {
        var text: [UInt8] = [UInt8(ascii: "[")]
        for element in elements {
            if text.count > 1 { text.append(UInt8(ascii: ",")) }
            text.append(Self.quote)
            for byte in element {
                if byte >= 0x20, byte != Self.quote, byte != Self.backslash {
                    text.append(byte)
                } else if let escape = Self.escapes.first(where: { $0.byte == byte }) {
                    text += [Self.backslash, escape.letter]
                } else {
                    text += "\\u00\(byte.hexText)".utf8
                }
            }
            text.append(Self.quote)
        }
        text.append(UInt8(ascii: "]"))
        return FieldValue(tag: FieldType.json.rawValue, bytes: text[...])
    }

    /// Reads up to the closing quote.
    private static func string(_ rest: inout ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
        var (bytes, units): ([UInt8], [UInt16]) = ([], [])
        while var byte = rest.popFirst() {
            if byte == backslash, rest.first == UInt8(ascii: "u") {
                guard let unit = UInt16(String(decoding: rest.dropFirst().prefix(4), as: UTF8.self), radix: 16) else {
                    return nil
                }
                units.append(unit)
                rest = rest.dropFirst(5)
                continue
            }
            if !units.isEmpty {
                bytes += String(decoding: units, as: UTF16.self).utf8
                units = []
            }
            guard byte != quote else { return bytes[...] }
            if byte == backslash {
                guard let letter = rest.popFirst(), let escape = escapes.first(where: { $0.letter == letter }) else {
                    return nil
                }
                byte = escape.byte
            }
            bytes.append(byte)
        }
        return nil
    }
}

extension FieldValue {
    /// Whether this is a set beyond the size of a value, as a merge can make it. A record holds it element by element.
    package var isLargeSet: Bool {
        bytes.count > Self.maxBytes
            && StringSet.sortedElements(of: self)?.allSatisfy { $0.count <= StringSet.maxElementBytes } == true
    }
}
