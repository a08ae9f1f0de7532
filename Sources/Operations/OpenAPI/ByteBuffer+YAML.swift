internal import ACSAPIValues
internal import NIOCore

/// Writes JSON values in YAML's block style. A general emitter takes ten times as long.
extension ByteBuffer {
    /// A longer key needs the explicit form (YAML 1.2.2 §8.2.2). An escape takes up to six characters for a byte.
    private static let maxSimpleKeyBytes: Int = 160
    /// YAML 1.1 reads these as other types.
    private static let reservedWords: Set<String> = ["null", "true", "false", "yes", "no", "on", "off", "y", "n"]

    /// Writes a member of an object that lies within `depth` others, from the start of its first line.
    mutating func writeYAML(_ name: String, _ value: JSONValue?, depth: Int) {
        indent(depth)
        writeMember(name, value, depth: depth)
    }

    /// Without a value, the members of an object follow.
    private mutating func writeMember(_ name: String, _ value: JSONValue?, depth: Int) {
        let isExplicit: Bool = name.utf8.count > Self.maxSimpleKeyBytes
        if isExplicit { writeStaticString("? ") }
        if Self.isPlain(name) { writeString(name) } else { writeQuoted(name) }
        if isExplicit {
            writeStaticString("\n")
            indent(depth)
        }
        switch value {
        case nil: writeStaticString(":\n")
        case .object(let object)? where !object.members.isEmpty:
            writeStaticString(":\n")
            indent(depth + 1)
            writeValue(.object(object), depth: depth + 1)
        case .array(let values)? where !values.isEmpty:
            writeStaticString(":\n")
            indent(depth)
            writeValue(.array(values), depth: depth)
        case let value?:
            writeStaticString(": ")
            writeValue(value, depth: depth)
        }
    }

    /// The first line is indented already.
    private mutating func writeValue(_ value: JSONValue, depth: Int) {
        switch value {
        case .object(let object) where !object.members.isEmpty:
            for (index, member) in object.members.enumerated() {
                if index > 0 { indent(depth) }
                writeMember(member.name, member.value, depth: depth)
            }
        case .array(let values) where !values.isEmpty:
            for (index, value) in values.enumerated() {
                if index > 0 { indent(depth) }
                writeStaticString("- ")
                writeValue(value, depth: depth + 1)
            }
        // In quotes, so that no reader takes it for a number or a date.
        case .string(let text):
            writeQuoted(text)
            writeStaticString("\n")
        case .null, .boolean, .number, .array, .object:
            writeJSON(value)
            writeStaticString("\n")
        }
    }

    private mutating func indent(_ depth: Int) { writeRepeatingByte(UInt8(ascii: " "), count: 2 * depth) }

    /// YAML has the escapes of JSON, but needs them for further characters (§5.1, and the line breaks of YAML 1.1).
    private mutating func writeQuoted(_ text: String) {
        var text: String = text
        guard text.withUTF8({ $0.contains { $0 >= 0x7f } }) else { return writeJSON(text) }
        for scalar in JSONValue.string(text).serialized.unicodeScalars {
            switch scalar.value {
            case 0x7f...0x9f, 0x2028, 0x2029, 0xfeff, 0xfffe, 0xffff:
                writeString("\\u" + String(0x10000 + scalar.value, radix: 16).dropFirst())
            default: writeString(String(scalar))
            }
        }
    }

    /// Whether no reader could misread the key without quotes.
    private static func isPlain(_ key: String) -> Bool {
        func isLetter(_ byte: UInt8) -> Bool { (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte | 0x20) }
        func isPart(_ byte: UInt8) -> Bool {
            isLetter(byte) || (UInt8(ascii: "-")...UInt8(ascii: "9")).contains(byte) || byte == UInt8(ascii: "_")
                || byte == UInt8(ascii: "+")
        }
        guard key.utf8.first.map(isLetter) == true, key.utf8.allSatisfy(isPart) else { return false }
        return key.utf8.count > 5 || !reservedWords.contains(key.lowercased())
    }
}
