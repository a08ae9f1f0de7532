/// The type of a value. The raw value is its tag in a record; null has the tag 0.
package enum FieldType: UInt8, CaseIterable, Sendable {
    case boolean = 1
    case integer, number, string, timestamp, json
}

/// The value of a field, as a tag and bytes. Replication only compares these, so it also carries tags that it does not
/// know. Each initialiser gives equal values equal bytes:
///
///     boolean              one byte, 0 or 1
///     integer, timestamp   the shortest two's complement, big-endian; 0 has no byte. A timestamp is milliseconds since 1970
///     number               IEEE 754 binary64, big-endian; finite, and never -0
///     string, json         UTF-8
package struct FieldValue: Hashable, Sendable {
    /// A value that this program can read.
    package enum Content: Hashable, Sendable {
        case null
        case boolean(Bool)
        case integer(Int64)
        case number(Double)
        case string(String)
        case timestamp(milliseconds: Int64)
        /// The compact text of a JSON value other than null.
        case json(String)
    }

    /// Longest value, in bytes.
    package static let maxBytes = 64 * 1024
    /// A cleared field.
    package static let null = FieldValue(tag: 0, bytes: [])

    /// Below 128.
    let tag: UInt8
    /// May be a slice of a record.
    package let bytes: ArraySlice<UInt8>

    init(tag: UInt8, bytes: ArraySlice<UInt8>) { (self.tag, self.bytes) = (tag, bytes) }

    /// A number must be finite.
    package init(_ content: Content) {
        switch content {
        case .null: self = .null
        case .boolean(let value): self.init(.boolean, [value ? 1 : 0])
        case .integer(let value): self.init(.integer, Self.shortest(value))
        case .number(let value):
            precondition(value.isFinite, "a number that JSON cannot hold")
            self.init(.number, withUnsafeBytes(of: (value == 0 ? 0 : value).bitPattern.bigEndian, Array.init))
        case .string(let text): self.init(.string, Array(text.utf8))
        case .timestamp(let milliseconds): self.init(.timestamp, Self.shortest(milliseconds))
        case .json(let text): self.init(.json, Array(text.utf8))
        }
    }

    private init(_ type: FieldType, _ bytes: [UInt8]) { self.init(tag: type.rawValue, bytes: bytes[...]) }

    /// `nil` for null, and for an unknown tag.
    package var type: FieldType? { FieldType(rawValue: tag) }

    /// `nil`: the tag is unknown, or the bytes are no value of that type.
    package var content: Content? {
        switch type {
        case nil: return self == .null ? .null : nil
        case .boolean: return bytes.count == 1 && bytes[bytes.startIndex] < 2 ? .boolean(bytes.first == 1) : nil
        case .integer: return integer.map(Content.integer)
        case .number:
            guard bytes.count == 8, let bits = integer else { return nil }
            let value = Double(bitPattern: UInt64(bitPattern: bits))
            return value.isFinite ? .number(value) : nil
        case .string: return ByteString(utf8: bytes).map { .string($0.string) }
        case .timestamp: return integer.flatMap { Row.createdRange.contains($0) ? .timestamp(milliseconds: $0) : nil }
        case .json: return ByteString(utf8: bytes).map { .json($0.string) }
        }
    }

    /// Whether `content` is a string or JSON, whose text is then `bytes`.
    package var isText: Bool {
        guard type == .string || type == .json else { return false }
        return bytes.withUnsafeBufferPointer { buffer in
            do { _ = try UTF8Span(validating: buffer.span) } catch { return false }
            return true
        }
    }

    /// What a field that is declared with this type shows: null for a value of another type. An integer and a number
    /// with exactly the same value count as both.
    package func content(as declared: FieldType) -> Content {
        if type == declared { return content ?? .null }
        switch (content, declared) {
        case (.integer(let value), .number): return Double(exactly: value).map(Content.number) ?? .null
        case (.number(let value), .integer): return Int64(exactly: value).map(Content.integer) ?? .null
        default: return .null
        }
    }

    /// Whether a field of this type shows null, although it has a value.
    package func isHidden(as declared: FieldType) -> Bool {
        tag != 0 && type != declared && content(as: declared) == .null
    }

    private var integer: Int64? {
        guard bytes.count <= 8 else { return nil }
        return bytes.reduce((bytes.first ?? 0) < 0x80 ? 0 : -1) { $0 << 8 | Int64($1) }
    }

    private static func shortest(_ value: Int64) -> [UInt8] {
        let bitCount = value == 0 ? 0 : 65 - (value < 0 ? ~value : value).leadingZeroBitCount
        return withUnsafeBytes(of: value.bigEndian) {
            Array(UnsafeRawBufferPointer(rebasing: $0.suffix((bitCount + 7) / 8)))
        }
    }
}

extension FieldValue: ReplicatedValue {
    /// Orders by tag, then by bytes.
    package func precedes(_ other: Self) -> Bool {
        tag == other.tag ? bytes.lexicographicallyPrecedes(other.bytes) : tag < other.tag
    }
}
