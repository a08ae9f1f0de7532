internal import ACSAPIValues

/// The value of `Host`: a host and perhaps a port, or nothing (RFC 9110 §7.2, RFC 3986 §3.2.2).
enum HostField {
    /// Whether `value` has only valid characters in valid places. Does not check that the text in brackets is an
    /// address.
    static func isSound(_ value: String) -> Bool {
        var value: String = value
        return value.withUTF8 { isSound(bytes: $0) }
    }

    private static func isSound(bytes: UnsafeBufferPointer<UInt8>) -> Bool {
        var rest: Slice<UnsafeBufferPointer<UInt8>> = bytes[...]
        if rest.first == UInt8(ascii: "[") {
            guard let end = rest.firstIndex(of: UInt8(ascii: "]")) else { return false }
            let address = rest[..<end].dropFirst()
            guard !address.isEmpty, address.allSatisfy({ isNameByte($0) || $0 == UInt8(ascii: ":") }) else {
                return false
            }
            rest = rest[end...].dropFirst()
        } else {
            let end = rest.firstIndex(of: UInt8(ascii: ":")) ?? rest.endIndex
            guard isName(rest[..<end]) else { return false }
            rest = rest[end...]
        }
        guard let colon = rest.first else { return true }
        return colon == UInt8(ascii: ":") && rest.dropFirst().allSatisfy { (0x30...0x39).contains($0) }
    }

    /// Whether `bytes` are a `reg-name` of RFC 3986.
    private static func isName(_ bytes: Slice<UnsafeBufferPointer<UInt8>>) -> Bool {
        var escapeDigits = 0
        for byte in bytes {
            if escapeDigits > 0 {
                guard byte.hexDigit != nil else { return false }
                escapeDigits -= 1
            } else if byte == UInt8(ascii: "%") {
                escapeDigits = 2
            } else if !isNameByte(byte) {
                return false
            }
        }
        return escapeDigits == 0
    }

    /// Whether `byte` is one of `unreserved` or `sub-delims`.
    private static func isNameByte(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"):
            true
        // - . _ ~ ! $ & ' ( ) * + , ; =
        case 0x2d, 0x2e, 0x5f, 0x7e, 0x21, 0x24, 0x26...0x2c, 0x3b, 0x3d: true
        default: false
        }
    }
}
