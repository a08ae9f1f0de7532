/// The keys of records.
extension RowKey {
    /// Longest name of a collection or a field, in bytes.
    package static let maxNameBytes = 64
    /// Longest id, in Unicode scalars.
    package static let maxIDLength = 200

    /// The key of a shared record; `nil`: the name or the id is not valid.
    package init?(collection: String, id: String) {
        self.init(.record, ByteString(collection + "/" + id))
        // A slash in `collection` would move the rest of it into the id.
        guard withParts({ $0.count == collection.utf8.count && Self.areValid($0, $1) }), site == nil else { return nil }
    }

    /// The collection of a record. That of a site's record ends with `siteMark`.
    package var collection: String { withParts { name, _ in String(decoding: name, as: UTF8.self) } }

    /// The id of a record within its collection.
    package var id: String { withParts { _, id in String(decoding: id, as: UTF8.self) } }

    /// The bytes of `collection` and `id`, valid until `body` returns.
    @inline(__always)
    package func withParts<Value>(_ body: (UnsafeBufferPointer<UInt8>, UnsafeBufferPointer<UInt8>) -> Value) -> Value {
        var string: String = text.string
        return string.withUTF8 { bytes in
            let end: Int = bytes.firstIndex(of: UInt8(ascii: "/")) ?? bytes.count
            return body(.init(rebasing: bytes[..<end]), .init(rebasing: bytes[min(end + 1, bytes.count)...]))
        }
    }

    /// Whether the text is a valid name, a slash and a valid id.
    package var isRecordKey: Bool { kind == .record && withParts(Self.areValid) }

    private static func areValid(_ name: UnsafeBufferPointer<UInt8>, _ id: UnsafeBufferPointer<UInt8>) -> Bool {
        (isCollectionName(name) || areOfSite(name, id)) && !id.isEmpty
            && (id.count <= maxIDLength || id.count(where: { $0 & 0xc0 != 0x80 }) <= maxIDLength)
    }

    /// Whether the bytes match `[a-z][a-z0-9_]*`, within the limit.
    package static func isCollectionName(_ bytes: some Collection<UInt8>) -> Bool {
        isFieldName(bytes) && !bytes.contains { (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains($0) }
    }

    /// Whether the bytes match `[A-Za-z][A-Za-z0-9_]*`, within the limit.
    package static func isFieldName(_ bytes: some Collection<UInt8>) -> Bool {
        bytes.count <= maxNameBytes && bytes.first.map(isLetter) == true && bytes.allSatisfy(isWordByte)
    }

    /// Whether the byte is a letter, a digit or `_`.
    @inline(__always)
    static func isWordByte(_ byte: UInt8) -> Bool {
        isLetter(byte) || byte &- UInt8(ascii: "0") < 10 || byte == UInt8(ascii: "_")
    }

    @inline(__always)
    private static func isLetter(_ byte: UInt8) -> Bool { (byte | 0x20) &- UInt8(ascii: "a") < 26 }
}
