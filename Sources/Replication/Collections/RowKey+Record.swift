/// The keys of records.
extension RowKey {
    /// Longest name of a collection or a field, in bytes.
    package static let maxNameBytes = 64
    /// Longest id, in Unicode scalars.
    package static let maxIDLength = 200

    private static let slash = UInt8(ascii: "/")

    /// The key of a record; `nil`: the name or the id is not valid.
    package init?(collection: String, id: String) {
        guard Self.isCollectionName(collection.utf8) else { return nil }
        self.init(.record, ByteString(collection + "/" + id))
        guard isRecordKey else { return nil }
    }

    /// The collection of a record.
    package var collection: String { part { $0.prefix { $0 != Self.slash } } }

    /// The id of a record within its collection.
    package var id: String { part { $0.drop { $0 != Self.slash }.dropFirst() } }

    private func part(_ cut: (UnsafeBufferPointer<UInt8>) -> Slice<UnsafeBufferPointer<UInt8>>) -> String {
        var string: String = text.string
        return string.withUTF8 { String(decoding: UnsafeBufferPointer(rebasing: cut($0)), as: UTF8.self) }
    }

    /// Whether the text is a valid name, a slash and a valid id.
    package var isRecordKey: Bool {
        let bytes = text.utf8
        guard kind == .record, let slash = bytes.firstIndex(of: Self.slash), Self.isCollectionName(bytes[..<slash])
        else { return false }
        let scalarCount = bytes[slash...].count { $0 & 0xc0 != 0x80 } - 1
        return (1...Self.maxIDLength).contains(scalarCount)
    }

    /// Whether the bytes match `[a-z][a-z0-9_]*`, within the limit.
    package static func isCollectionName(_ bytes: some Collection<UInt8>) -> Bool {
        isFieldName(bytes) && !bytes.contains { (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains($0) }
    }

    /// Whether the bytes match `[A-Za-z][A-Za-z0-9_]*`, within the limit.
    package static func isFieldName(_ bytes: some Collection<UInt8>) -> Bool {
        func isLetter(_ byte: UInt8) -> Bool { (byte | 0x20) &- UInt8(ascii: "a") < 26 }
        return bytes.count <= maxNameBytes && bytes.first.map(isLetter) == true
            && bytes.allSatisfy { isLetter($0) || $0 &- UInt8(ascii: "0") < 10 || $0 == UInt8(ascii: "_") }
    }
}
