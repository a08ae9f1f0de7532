internal import ACSAPIValues

/// Texts as segments of a path (RFC 3986 §2.1).
package enum PercentEncoding {
    /// Encodes every byte except letters, digits and the ASCII characters of `kept`.
    package static func encode(_ text: String, keeping kept: String = "") -> String {
        func isKept(_ byte: UInt8) -> Bool {
            (byte | 0x20) &- UInt8(ascii: "a") < 26 || byte &- UInt8(ascii: "0") < 10 || kept.utf8.contains(byte)
        }
        var text: String = text
        if text.withUTF8({ $0.allSatisfy(isKept) }) { return text }
        var encoded: [UInt8] = []
        encoded.reserveCapacity(3 * text.utf8.count)
        for byte in text.utf8 {
            if isKept(byte) {
                encoded.append(byte)
            } else {
                encoded += ((byte < 16 ? "%0" : "%") + String(byte, radix: 16, uppercase: true)).utf8
            }
        }
        return String(decoding: encoded, as: UTF8.self)
    }

    /// The decoded text. A plus sign stays a plus sign. `nil` if a percent sign has no two hexadecimal digits after it,
    /// or the bytes are not UTF-8.
    package static func decode(_ bytes: Substring.UTF8View) -> String? {
        bytes.withBytes { text(of: $0, plus: UInt8(ascii: "+")) }
    }

    /// The same for a part of a form, where a plus sign stands for a blank.
    static func decodeForm(_ bytes: Substring.UTF8View) -> String? {
        bytes.withBytes { text(of: $0, plus: UInt8(ascii: " ")) }
    }

    /// Whether the bytes are `text`, before or after decoding.
    static func matches(_ bytes: Substring.UTF8View, _ text: String) -> Bool {
        bytes.isSame(as: text)
            || bytes.withBytes { $0.contains(UInt8(ascii: "%")) } && decode(bytes)?.isSame(as: text) == true
    }

    /// Foundation's `removingPercentEncoding` takes bytes that are not UTF-8 once a `%00` has come.
    private static func text(of bytes: UnsafeBufferPointer<UInt8>, plus: UInt8) -> String? {
        guard bytes.contains(where: { $0 == UInt8(ascii: "%") || $0 == UInt8(ascii: "+") }) else {
            return String(decoding: bytes, as: UTF8.self)
        }
        var decoded: [UInt8] = []
        decoded.reserveCapacity(bytes.count)
        var rest: UnsafeBufferPointer<UInt8>.Iterator = bytes.makeIterator()
        while let byte = rest.next() {
            if byte == UInt8(ascii: "%") {
                guard let high = rest.next()?.hexDigit, let low = rest.next()?.hexDigit else { return nil }
                decoded.append(high << 4 | low)
            } else {
                decoded.append(byte == UInt8(ascii: "+") ? plus : byte)
            }
        }
        return String(validating: decoded, as: UTF8.self)
    }
}
