internal import ACSAPIValues

/// Texts as segments of a path (RFC 3986 §2.1).
package enum PercentEncoding {
    /// Encodes every byte except letters, digits and the ASCII characters of `kept`.
    package static func encode(_ text: String, keeping kept: String = "") -> String {
        func isKept(_ byte: UInt8) -> Bool {
            (byte | 0x20) &- UInt8(ascii: "a") < 26 || byte &- UInt8(ascii: "0") < 10 || kept.utf8.contains(byte)
        }
        if text.utf8.allSatisfy(isKept) { return text }
        return text.utf8.map { byte in
            isKept(byte)
                ? String(Unicode.Scalar(byte)) : (byte < 16 ? "%0" : "%") + String(byte, radix: 16, uppercase: true)
        }.joined()
    }

    /// The decoded text. A plus sign stays a plus sign. `nil` if a percent sign has no two hexadecimal digits after it,
    /// or the bytes are not UTF-8.
    package static func decode(_ bytes: Substring.UTF8View) -> String? {
        guard bytes.contains(UInt8(ascii: "%")) else { return String(Substring(bytes)) }
        var decoded: [UInt8] = []
        var rest = bytes
        while let byte = rest.popFirst() {
            if byte == UInt8(ascii: "%") {
                guard let high = rest.popFirst()?.hexDigit, let low = rest.popFirst()?.hexDigit else { return nil }
                decoded.append(high << 4 | low)
            } else {
                decoded.append(byte)
            }
        }
        return String(validating: decoded, as: UTF8.self)
    }
}
