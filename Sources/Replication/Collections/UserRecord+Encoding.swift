internal import Transport

/// The encoding of a record, after its kind; see `RowCodec`. Integers are big-endian.
///
///     flags        u8    bit 0 created (else deleted); the others zero
///     key          u16 length, bytes (UTF-8): see `RowKey.text`
///     presence     stamp
///     created at   u64, milliseconds since 1970 in two's complement    only when created
///     count        u16, and that many fields, ascending by name:
///       name       u8 length, bytes
///       tag        u8    bits 0 to 6: see `FieldValue`; bit 7: a stamp follows, which is later than that of presence
///       value      u8 length below 255, or 255 and a u32 length from 255 on; bytes
extension UserRecord {
    private static let stampFlag: UInt8 = 0x80
    private static let longValue: UInt8 = 255
    private static let maxFieldOverheadBytes = 1 + 1 + 16 + 5

    /// The size of the encoding, at most.
    var maxBodyBytes: Int { fields.reduce(1 + 2 + key.text.utf8.count + 16 + 8 + 2) { $0 + Self.maxBytes(of: $1) } }

    private static func maxBytes(of field: Field) -> Int {
        maxFieldOverheadBytes + field.name.count + field.value.bytes.count
    }

    /// Records whose merge is this one, each with about `maxBytes` of fields at most.
    func parts(maxBytes: Int) -> [UserRecord] {
        var (parts, bytes) = ([[Field]()], 0)
        for field in fields {
            if bytes > 0, bytes + Self.maxBytes(of: field) > maxBytes { (parts, bytes) = (parts + [[]], 0) }
            parts[parts.count - 1].append(field)
            bytes += Self.maxBytes(of: field)
        }
        return parts.map { UserRecord(key: key, presence: presence, validFields: $0) }
    }

    func appendBody(to bytes: inout [UInt8]) {
        bytes.append(isDeleted ? 0 : 1)
        bytes.append(bigEndian: UInt16(key.text.utf8.count))
        bytes.append(contentsOf: key.text.utf8)
        presence.stamp.append(to: &bytes)
        if let createdAtMilliseconds { bytes.append(bigEndian: UInt64(bitPattern: createdAtMilliseconds)) }
        bytes.append(bigEndian: UInt16(fields.count))
        for field in fields {
            bytes.append(UInt8(field.name.count))
            bytes.append(contentsOf: field.name)
            let hasStamp = field.stamp != presence.stamp
            bytes.append(field.value.tag | (hasStamp ? Self.stampFlag : 0))
            if hasStamp { field.stamp.append(to: &bytes) }
            let length = field.value.bytes.count
            bytes.append(UInt8(clamping: length))
            if length >= Self.longValue { bytes.append(bigEndian: UInt32(length)) }
            bytes.append(contentsOf: field.value.bytes)
        }
    }

    /// Refuses every form that `appendBody` does not write. Names and values are slices of the reader's bytes.
    init(body reader: inout ByteReader) throws {
        let flags = try reader.integer(UInt8.self)
        guard flags < 2, let text = ByteString(utf8: try reader.slice(Int(try reader.integer(UInt16.self)))) else {
            throw RowCodec.Failure.invalid
        }
        let stamp = try Stamp(from: &reader)
        let presence: Presence =
            flags == 1 ? .created(atMilliseconds: Int64(bitPattern: try reader.integer(UInt64.self))) : .deleted
        let count = Int(try reader.integer(UInt16.self))
        guard count <= Self.maxFieldCount else { throw RowCodec.Failure.invalid }
        var fields: [Field] = []
        fields.reserveCapacity(count)
        for _ in 0..<count {
            let field = try Self.field(from: &reader, presence: stamp)
            guard fields.last?.name.lexicographicallyPrecedes(field.name) != false else {
                throw RowCodec.Failure.invalid
            }
            fields.append(field)
        }
        self.init(key: RowKey(.record, text), presence: Register(presence, stamp), validFields: fields)
    }

    private static func field(from reader: inout ByteReader, presence: Stamp) throws -> Field {
        let name = try reader.slice(Int(try reader.integer(UInt8.self)))
        let tag = try reader.integer(UInt8.self)
        let stamp = tag & stampFlag != 0 ? try Stamp(from: &reader) : presence
        let short = try reader.integer(UInt8.self)
        let length = short == longValue ? Int(try reader.integer(UInt32.self)) : Int(short)
        guard tag & stampFlag == 0 || stamp > presence, length >= short else { throw RowCodec.Failure.invalid }
        return Field(
            name: name, value: FieldValue(tag: tag & ~stampFlag, bytes: try reader.slice(length)), stamp: stamp)
    }
}
