/// A bearer token: 16 to 512 bytes in the form that RFC 6750 §2.1 calls b64token. Neither printing nor reflection shows
/// the bytes.
package struct AccessToken: Sendable, Equatable, CustomStringConvertible, CustomDebugStringConvertible,
    CustomReflectable
{
    /// Accepted lengths.
    package static let byteCounts = 16...512

    /// The token itself, which is secret.
    package let bytes: [UInt8]

    /// `nil` if `text` is not a valid token.
    package init?(_ text: some StringProtocol) {
        let bytes = Array(text.utf8)
        let characters = bytes.prefix { $0 != UInt8(ascii: "=") }
        guard Self.byteCounts.contains(bytes.count), !characters.isEmpty, characters.allSatisfy(Self.isTokenCharacter),
            bytes.dropFirst(characters.count).allSatisfy({ $0 == UInt8(ascii: "=") })
        else { return nil }
        self.bytes = bytes
    }

    /// Shows no byte of the token.
    package var description: String { "AccessToken(redacted)" }
    /// Shows no byte of the token.
    package var debugDescription: String { description }
    /// Empty, so reflection shows no byte of the token.
    package var customMirror: Mirror { Mirror(self, children: []) }

    private static func isTokenCharacter(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"):
            true
        default: "-._~+/".utf8.contains(byte)
        }
    }
}
