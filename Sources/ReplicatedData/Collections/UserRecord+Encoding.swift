internal import Transport

/// The encoding of a record, after its kind; see `RowCodec`. Integers are big-endian. A *size* is a u8 below 255, or 255
/// and a u32 from 255 on.
///
///     flags        u8    bit 0 created (else deleted), bit 1 the form of version 4, bit 2 it has an `EntryNote`
///     key          u16 length, bytes (UTF-8): see `RowKey.text`
///     presence     stamp
///     created at   u64, milliseconds since 1970 in two's complement    only when created
///
/// A record that version 3 can carry (see `wireVersion`) goes on with:
///
///     count        u16, and that many fields, ascending by name:
///       name       u8 length, bytes
///       tag        u8    bits 0 to 6: see `FieldValue`; bit 7: a stamp follows, which is later than that of presence
///       value      size, bytes
///
/// Any other record goes on with:
///
///     since        stamp
///     marks        size, and that many stamps
///     fields       size, and that many registers in their order; then the same for the entries:
///       name       size, bytes
///       tag        u8    see `FieldValue`
///       form       u8    0 to 2 for the stamp: that of presence, the least, one that follows;
///                        plus 0, 4 or 8 for the life: that of presence, the stamp, one that follows. The first that fits
///       value      size, bytes
extension UserRecord {
    private static let stampFlag: UInt8 = 0x80
    private static let maxFieldOverheadBytes = 5 + 2 + 2 * 16 + 5

    private var notesFlag: UInt8 { hasNotes ? 4 : 0 }

    /// The size of the encoding, at most.
    var maxBodyBytes: Int {
        let head: Int = 1 + 2 + key.text.utf8.count + 16 + 8 + 16 + 11 + 16 * marks.count
        return entries.reduce(fields.reduce(head) { $0 + Self.maxBytes(of: $1) }) { $0 + Self.maxBytes(of: $1) }
    }

    private static func maxBytes(of field: Field) -> Int {
        maxFieldOverheadBytes + field.name.count + field.value.bytes.count
    }

    /// Records whose merge is this one, each with about `maxBytes` of registers.
    func parts(maxBytes: Int) -> [UserRecord] {
        var (parts, bytes) = ([[Field]()], 0)
        for field in fields + entries {
            if bytes > 0 && bytes + Self.maxBytes(of: field) > maxBytes { (parts, bytes) = (parts + [[]], 0) }
            parts[parts.count - 1].append(field)
            bytes += Self.maxBytes(of: field)
        }
        return parts.map { part in
            UserRecord(
                key: key, presence: presence, since: since, fields: part.filter { $0.entryKind == nil },
                entries: part.filter { $0.entryKind != nil }, marks: marks)
        }
    }

    func appendBody(to bytes: inout [UInt8]) {
        let hasLives: Bool = wireVersion >= WireVersion.lives
        bytes.append((isDeleted ? 0 : 1) | (hasLives ? 2 : 0) | notesFlag)
        bytes.append(bigEndian: UInt16(key.text.utf8.count))
        bytes.append(contentsOf: key.text.utf8)
        presence.stamp.append(to: &bytes)
        if let createdAtMilliseconds { bytes.append(bigEndian: UInt64(bitPattern: createdAtMilliseconds)) }
        guard !hasLives else {
            since.append(to: &bytes)
            bytes.append(size: marks.count)
            for mark in marks { mark.append(to: &bytes) }
            append(fields, to: &bytes)
            return append(entries, to: &bytes)
        }
        bytes.append(bigEndian: UInt16(fields.count))
        for field in fields {
            bytes.append(UInt8(field.name.count))
            bytes.append(contentsOf: field.name)
            let hasStamp = field.stamp != presence.stamp
            bytes.append(field.value.tag | (hasStamp ? Self.stampFlag : 0))
            if hasStamp { field.stamp.append(to: &bytes) }
            bytes.append(sized: field.value.bytes)
        }
    }

    private func append(_ registers: [Field], to bytes: inout [UInt8]) {
        bytes.append(size: registers.count)
        for field in registers {
            let form: UInt8 = Self.form(field.stamp, field.life, presence: presence.stamp)
            bytes.append(sized: field.name)
            bytes.append(field.value.tag)
            bytes.append(form)
            if form & 2 != 0 { field.stamp.append(to: &bytes) }
            if form & 8 != 0 { field.life.append(to: &bytes) }
            bytes.append(sized: field.value.bytes)
        }
    }

    private static func form(_ stamp: Stamp, _ life: Stamp, presence: Stamp) -> UInt8 {
        (stamp == presence ? 0 : stamp == .least ? 1 : 2) + (life == presence ? 0 : life == stamp ? 4 : 8)
    }

    /// Refuses every form that `appendBody` does not write. Names and values are slices of the reader's bytes.
    convenience init(body reader: inout ByteReader) throws {
        let flags = try reader.integer(UInt8.self)
        guard flags < 8, let text = ByteString(utf8: try reader.slice(Int(try reader.integer(UInt16.self)))) else {
            throw RowCodec.Failure.invalid
        }
        let stamp = try Stamp(from: &reader)
        let presence: Presence =
            flags & 1 != 0 ? .created(atMilliseconds: Int64(bitPattern: try reader.integer(UInt64.self))) : .deleted
        var (since, marks, fields, entries): (Stamp, [Stamp], [Field], [Field]) = (stamp, [], [], [])
        if flags & 2 != 0 {
            since = try Stamp(from: &reader)
            for _ in 0..<(try reader.size()) { marks.append(try Stamp(from: &reader)) }
            fields = try Self.registers(from: &reader, presence: stamp)
            entries = try Self.registers(from: &reader, presence: stamp)
        } else {
            let count: Int = Int(try reader.integer(UInt16.self))
            fields.reserveCapacity(min(count, Self.maxFieldCount))
            for _ in 0..<count { fields.append(try Self.field(from: &reader, presence: stamp)) }
        }
        self.init(
            key: RowKey(.record, text), presence: Register(presence, stamp), since: since, fields: fields,
            entries: entries, marks: marks)
        guard self.since == since, self.marks == marks, self.fields == fields, self.entries == entries,
            flags & 4 == notesFlag, (flags & 2 != 0) == (wireVersion >= WireVersion.lives)
        else { throw RowCodec.Failure.invalid }
    }

    private static func field(from reader: inout ByteReader, presence: Stamp) throws -> Field {
        let name = try reader.slice(Int(try reader.integer(UInt8.self)))
        let tag = try reader.integer(UInt8.self)
        let stamp = tag & stampFlag != 0 ? try Stamp(from: &reader) : presence
        guard tag & stampFlag == 0 || stamp > presence else { throw RowCodec.Failure.invalid }
        return Field(
            name: name, value: FieldValue(tag: tag & ~stampFlag, bytes: try reader.slice(try reader.size())),
            stamp: stamp)
    }

    private static func registers(from reader: inout ByteReader, presence: Stamp) throws -> [Field] {
        let count: Int = try reader.size()
        var all: [Field] = []
        all.reserveCapacity(min(count, maxFieldCount))
        for _ in 0..<count {
            let name: ArraySlice<UInt8> = try reader.slice(try reader.size())
            let (tag, form): (UInt8, UInt8) = (try reader.integer(), try reader.integer())
            let stamp: Stamp = form & 2 != 0 ? try Stamp(from: &reader) : form & 1 != 0 ? .least : presence
            let life: Stamp = form & 8 != 0 ? try Stamp(from: &reader) : form & 4 != 0 ? stamp : presence
            guard tag < stampFlag, form == Self.form(stamp, life, presence: presence) else {
                throw RowCodec.Failure.invalid
            }
            let value: FieldValue = FieldValue(tag: tag, bytes: try reader.slice(try reader.size()))
            all.append(Field(name: name, value: value, stamp: stamp, life: life))
        }
        return all
    }
}

extension RowCodec {
    /// Reads only the beginning of an encoding; `nil`: it is not that of a record.
    package static func head(ofRecord bytes: UnsafeRawBufferPointer) -> (key: UnsafeRawBufferPointer, isDeleted: Bool)?
    {
        guard bytes.count >= 4, bytes[0] == RowKey.Kind.record.rawValue else { return nil }
        let end: Int = 4 + (Int(bytes[2]) << 8 | Int(bytes[3]))
        guard end <= bytes.count else { return nil }
        return (UnsafeRawBufferPointer(rebasing: bytes[4..<end]), bytes[1] & 1 == 0)
    }
}

extension EncodedRow {
    /// See `UserRecord.hasNotes`. It decodes no packed row.
    package var hasNotes: Bool { bytes.first == RowKey.Kind.record.rawValue && bytes[bytes.startIndex + 1] & 4 != 0 }
}

extension [UInt8] {
    fileprivate mutating func append(size: Int) {
        append(UInt8(clamping: size))
        if size >= UInt8.max { append(bigEndian: UInt32(size)) }
    }

    fileprivate mutating func append(sized bytes: ArraySlice<UInt8>) {
        append(size: bytes.count)
        append(contentsOf: bytes)
    }
}

extension ByteReader {
    fileprivate mutating func size() throws -> Int {
        let short: UInt8 = try integer()
        let size: Int = short == .max ? Int(try integer(UInt32.self)) : Int(short)
        guard size >= short else { throw RowCodec.Failure.invalid }
        return size
    }
}
