package import Transport

/// One version of a record, without the registers that its writer had stored before. See DESIGN.md, "Deltas".
///
///     kind       u8    0, which no row has
///     size       u32   of the whole row
///     checksum   u64   of the whole row
///     horizon          see `Horizon`
///     repeated   u8 count, and that many indexes u16 into the fields of the patch
///     patch            a record, see `RowCodec`
package struct RecordDelta: Hashable, Sendable {
    /// The first byte of a delta.
    package static let kind: UInt8 = 0
    /// A smaller row fits into a packet, so its delta would not pay for the receiver's read. A larger one travels in parts.
    static let rowSizes: ClosedRange<Int> = 1_024...EncodedRow.maxPartBytes
    private static let minRepeatedBytes: Int = 32

    /// The size of the whole row.
    package let rowBytes: Int
    let checksum: UInt64
    let horizon: Horizon
    /// The fields that were written with the value that they had. They are null in the patch.
    let repeated: [UInt16]
    /// Presence, `since`, marks, and the new registers.
    package let patch: UserRecord

    /// That of the whole row. A compaction has only earlier stamps in its patch.
    var latestStamp: Stamp { max(patch.latestStamp, horizon.latest.first ?? .least) }

    /// The encoded delta of a write; `nil`: it would not save half of the row.
    static func encoded(from old: UserRecord, to row: EncodedRow) -> [UInt8]? {
        guard let new = row.record, !old.isDeleted, !new.isDeleted else { return nil }
        var fields: [UserRecord.Field] = new.fields.subtracting(old.fields)
        var repeated: [UInt16] = []
        for (index, field) in fields.prefix(Int(UInt8.max)).enumerated()
        where field.value.bytes.count >= minRepeatedBytes && old.fields.last(named: field.name)?.value == field.value {
            fields[index] = field.with(.null)
            repeated.append(UInt16(index))
        }
        guard fields.reduce(0, { $0 + $1.value.bytes.count }) < row.bytes.count / 2 else { return nil }
        let delta = RecordDelta(
            rowBytes: row.bytes.count, checksum: checksum(of: row), horizon: Horizon(of: old, at: new.latestStamp.time),
            repeated: repeated, patch: new.with(fields: fields, entries: new.entries.subtracting(old.entries)))
        let bytes: [UInt8] = delta.encoded()
        return bytes.count < row.bytes.count / 2 ? bytes : nil
    }

    /// The writer's row; `nil`: these are not the registers that it had. They may include some that it had replaced.
    func applied(toFields fields: [UserRecord.Field], entries: [UserRecord.Field]) -> EncodedRow? {
        var written: [UserRecord.Field] = patch.fields
        for index in repeated.map({ Int($0) }) {
            guard let earlier = fields.last(named: written[index].name) else { return nil }
            written[index] = written[index].with(earlier.value)
        }
        let record: UserRecord = patch.with(
            fields: fields.interleaved(with: written), entries: entries.interleaved(with: patch.entries))
        let row = EncodedRow(record)
        return row.bytes.count == rowBytes && Self.checksum(of: row) == checksum && record.isValid ? row : nil
    }

    func encoded() -> [UInt8] {
        var bytes: [UInt8] = [Self.kind]
        bytes.append(bigEndian: UInt32(rowBytes))
        bytes.append(bigEndian: checksum)
        horizon.append(to: &bytes)
        bytes.append(UInt8(repeated.count))
        for index in repeated { bytes.append(bigEndian: index) }
        return bytes + RowCodec.encode(patch)
    }

    private static func checksum(of row: EncodedRow) -> UInt64 {
        UInt64(truncatingIfNeeded: row.bytes.withUnsafeBytes { SipHash(key0: 0, key1: 0).hash($0) })
    }
}

extension RecordDelta {
    /// Reads a delta that begins at its kind.
    package init(from reader: inout ByteReader) throws {
        let kind: UInt8 = try reader.integer()
        let size: Int = Int(try reader.integer(UInt32.self))
        let checksum: UInt64 = try reader.integer()
        let horizon: Horizon = try Horizon(from: &reader)
        var repeated: [UInt16] = []
        for _ in 0..<(try reader.integer(UInt8.self)) { repeated.append(try reader.integer()) }
        guard kind == Self.kind, Self.rowSizes.contains(size), let patch = try RowCodec.decode(from: &reader).record,
            repeated.allSatisfy({ Int($0) < patch.fields.count })
        else { throw RowCodec.Failure.invalid }
        self.init(rowBytes: size, checksum: checksum, horizon: horizon, repeated: repeated, patch: patch)
    }
}

extension UserRecord {
    fileprivate func with(fields: [Field], entries: [Field]) -> UserRecord {
        UserRecord(key: key, presence: presence, since: since, fields: fields, entries: entries, marks: marks)
    }
}

extension UserRecord.Field {
    fileprivate func with(_ value: FieldValue) -> Self { Self(name: name, value: value, stamp: stamp, life: life) }
}

extension [UserRecord.Field] {
    fileprivate func last(named name: ArraySlice<UInt8>) -> Element? { last { $0.name == name } }

    /// The registers that `other` lacks. Both are in the order of a record.
    func subtracting(_ other: Self) -> Self {
        var next: Int = 0
        return filter { own in
            while next < other.count {
                if other[next] == own {
                    next += 1
                    return false
                }
                guard other[next].precedes(own) else { break }
                next += 1
            }
            return true
        }
    }
}
