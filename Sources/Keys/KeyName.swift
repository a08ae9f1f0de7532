internal import Transport

/// The short name of a key: eight hexadecimal digits, or `clear` for no key.
///
/// The name is a one-way function of the key. It is safe to log and to send in clear.
public struct KeyName: Hashable, Sendable, CustomStringConvertible {
    /// The name of `Keyring.Entry.clear`.
    public static let clear = KeyName(number: 0)

    /// The name in messages. Only `clear` has 0.
    package let number: UInt32

    /// Every number is a name.
    package init(number: UInt32) { self.number = number }

    /// The first four bytes of a subkey that has no other use.
    public init(of key: ClusterKey) {
        let bits = key.subkey(for: ClusterKey.Purpose("acs-name")).withBytes {
            UnsafeRawPointer($0).loadUnaligned(as: UInt32.self)
        }
        number = max(1, UInt32(bigEndian: bits))
    }

    /// Reads eight hexadecimal digits in lower case. `nil` for any other text.
    package init?(digits text: String) {
        let isDigits = text.utf8.count == 8 && text.utf8.allSatisfy { "0123456789abcdef".utf8.contains($0) }
        guard isDigits, let number = UInt32(text, radix: 16) else { return nil }
        self.number = number
    }

    /// The name for people.
    public var description: String { self == .clear ? "clear" : number.hexText }
}
