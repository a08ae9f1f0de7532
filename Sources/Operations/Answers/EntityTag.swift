internal import ACSAPIValues
internal import NIOCore

/// A validator of a representation (RFC 9110 §8.8.3). Tags are compared byte for byte.
package struct EntityTag: Sendable, CustomStringConvertible {
    /// The tag as headers carry it: `"…"`, or `W/"…"`.
    package let description: String

    /// - Parameter opaque: the text between the quotes: printable ASCII without quotes.
    package init(isWeak: Bool, opaque: String) { description = "\(isWeak ? "W/" : "")\"\(opaque)\"" }

    /// The strong tag of exactly these bytes.
    init(of bytes: ByteBuffer) {
        self.init(digest: SHA256.hash(Array(bytes.readableBytesView)).prefix(16).reduce(0) { $0 << 8 | UInt128($1) })
    }

    /// The strong tag of a state with this digest: 32 hexadecimal digits.
    package init(digest: UInt128) { self.init(digest, digitCount: 32) }

    /// The strong tag of a version: hexadecimal digits without leading zeros.
    package init(version: UInt64) {
        self.init(UInt128(version), digitCount: max(1, 16 - version.leadingZeroBitCount / 4))
    }

    /// The standard library takes longer to format a number of 128 bits than a digest takes.
    private init(_ number: UInt128, digitCount: Int) {
        description = String(unsafeUninitializedCapacity: 2 + digitCount) { text in
            text[0] = UInt8(ascii: "\"")
            var rest: UInt128 = number
            for index in stride(from: digitCount, to: 0, by: -1) {
                let digit = UInt8(truncatingIfNeeded: rest) & 15
                text[index] = digit < 10 ? UInt8(ascii: "0") + digit : UInt8(ascii: "a") + digit - 10
                rest >>= 4
            }
            text[1 + digitCount] = UInt8(ascii: "\"")
            return 2 + digitCount
        }
    }

    /// Representations with the same weak tag are equivalent, not necessarily identical (RFC 9110 §8.8.1).
    package var isWeak: Bool { description.utf8.first == UInt8(ascii: "W") }

    /// Strong comparison (RFC 9110 §8.8.3.2): the tags are the same, and both are strong.
    func isStronglyEqual(to other: Self) -> Bool { !isWeak && description.isSame(as: other.description) }

    /// Weak comparison (RFC 9110 §8.8.3.2): the tags are the same, except perhaps for `W/`.
    func isWeaklyEqual(to other: Self) -> Bool { quoted.elementsEqual(other.quoted) }

    private var quoted: Substring.UTF8View { description.utf8.dropFirst(isWeak ? 2 : 0) }
}
