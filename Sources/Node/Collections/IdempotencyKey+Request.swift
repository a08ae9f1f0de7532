package import ACSAPIValues
package import ACSReplicatedData
internal import CACSSodium
internal import struct Foundation.UUID
internal import Transport

extension IdempotencyKey {
    /// For a key that is not valid.
    package static let expectation: String = "a key of 1 to 255 characters of printable ASCII"

    /// Whether a client may choose this key. Clients encode other characters in several ways, and bytes that are no UTF-8
    /// all read as one character, so that different keys would count as one.
    package static func isValid(_ text: String) -> Bool {
        (1...255).contains(text.utf8.count) && text.utf8.allSatisfy { (0x20...0x7e).contains($0) }
    }

    /// The key for a client's request. Nodes of two releases have to agree on these hashes, so they must never change.
    ///
    /// - Parameters:
    ///   - text: the key that the client has chosen.
    ///   - caller: whose key it is.
    ///   - request: all that decides what the request does. The order of an object's members does not count.
    package init(_ text: String, of caller: String, request: JSONValue) {
        var input: [UInt8] = []
        input.reserveCapacity(256)
        input.append(sized: caller)
        input.append(sized: text)
        let ofKey: UInt128 = input.sha256Prefix
        input.append(canonical: request)
        self.init(
            hashOfKey: ofKey, fingerprint: UInt64(truncatingIfNeeded: input.sha256Prefix), tick: Self.tick(in: text))
    }

    /// The 60 bits of time and counter in a UUID of version 7.
    private static func tick(in text: String) -> UInt64? {
        guard text.utf8.count == 36, text.utf8.dropFirst(14).first == UInt8(ascii: "7"),
            let id = UUID(uuidString: text)
        else { return nil }
        let start: UInt64 = withUnsafeBytes(of: id.uuid) { UInt64(bigEndian: $0.loadUnaligned(as: UInt64.self)) }
        return (start >> 16) << 12 | start & 0xfff
    }
}

extension [UInt8] {
    fileprivate var sha256Prefix: UInt128 {
        var hash = [UInt8](repeating: 0, count: Int(crypto_hash_sha256_BYTES))
        crypto_hash_sha256(&hash, self, UInt64(count))
        return hash.withUnsafeBytes { UInt128(bigEndian: $0.loadUnaligned(as: UInt128.self)) }
    }

    fileprivate mutating func append(sized text: String) {
        append(bigEndian: UInt32(text.utf8.count))
        append(contentsOf: text.utf8)
    }

    fileprivate mutating func append(canonical value: JSONValue) {
        switch value {
        case .null: append(0)
        case .boolean(let isTrue): append(isTrue ? 2 : 1)
        case .number(let text):
            append(3)
            append(sized: text)
        case .string(let text):
            append(4)
            append(sized: text)
        case .array(let items):
            append(5)
            append(bigEndian: UInt32(items.count))
            for item in items { append(canonical: item) }
        case .object(let object):
            append(6)
            append(bigEndian: UInt32(object.members.count))
            for member in object.members.sorted(by: { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) }) {
                append(sized: member.name)
                append(canonical: member.value)
            }
        }
    }
}
