package import ACSAPIValues
package import ACSNodeConfiguration
package import ACSReplicatedData
package import ACSStore
internal import CACSSodium
internal import Foundation

/// The ids of a collection with a `key`.
extension CollectionDeclaration {
    /// The field of a key that has only one. Its value can name a record.
    package var soleKey: CollectionLayout.Column? { key.count == 1 ? key[0] : nil }

    /// The value of `soleKey` that a text stands for.
    func keyValue(of text: String) -> FieldValue.Content? {
        soleKey.flatMap { $0.type.content(of: $0.type.json(ofText: text)) }
    }

    /// The id of a new record whose `soleKey` is this text; `nil`: no key can be that.
    package func derivedID(ofKey text: String) -> String? {
        keyValue(of: text).flatMap { value in derivedID { _ in FieldValue(value) } }
    }

    /// Whether the id is a UUID of version 8.
    package static func looksDerived(_ id: String) -> Bool { UUID(uuidString: id).map { $0.uuid.6 >> 4 == 8 } ?? false }

    /// The id of a new record with this body; `nil` without a key, and if a field of the key has no valid value.
    package func derivedID(of body: JSONObject) -> String? {
        derivedID { field in (body[field.name] ?? field.defaultValue).flatMap(field.value) ?? .null }
    }

    /// The id that the values of this record give.
    package func derivedID(of record: UserRecord) -> String? {
        derivedID { FieldValue(record.content(of: $0.column)) }
    }

    /// A UUID of version 8 from a SHA-256 (RFC 9562, B.2). The hash takes the values in the order of their stored names,
    /// each behind its length in four bytes, big-endian. Stored ids depend on this, so it must never change.
    private func derivedID(_ value: (FieldDeclaration) -> FieldValue) -> String? {
        guard !key.isEmpty else { return nil }
        let values: [FieldValue] = fields.filter { key.contains($0.column) }
            .sorted { $0.column.storedName.lexicographicallyPrecedes($1.column.storedName) }.map(value)
        guard !values.contains(.null) else { return nil }
        let input: [UInt8] = values.flatMap {
            withUnsafeBytes(of: UInt32($0.bytes.count).bigEndian, Array.init) + $0.bytes
        }
        var hash: [UInt8] = Array(repeating: 0, count: Int(crypto_hash_sha256_BYTES))
        crypto_hash_sha256(&hash, input, UInt64(input.count))
        hash[6] = hash[6] & 0x0f | 0x80
        hash[8] = hash[8] & 0x3f | 0x80
        return hash.withUnsafeBytes { UUID(uuid: $0.load(as: uuid_t.self)) }.uuidString.lowercased()
    }
}
