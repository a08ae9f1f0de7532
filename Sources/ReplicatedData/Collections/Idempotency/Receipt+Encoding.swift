internal import Transport

/// The registers of an execution. Each is complete in itself, since a record may travel in parts. Its name is `r`, the
/// execution in hexadecimal, `_` and a running number. Its value has the tag 0, and big-endian integers:
///
///     fingerprint   u64
///     writer        u64
///     writes        u16
///
/// Effects follow up to the end:
///
///     key           u16 length, bytes
///     flags         u8    bit 0 a create; bit 1 a time follows; bit 2 a life follows; bit 3 a digest follows
///     time          u64   else that of the register's stamp, which also has the origin
///     life          stamp else that of the effect; with the time 0, the `since` that the execution has found
///     digest        u32   else 0
///     written       u8 count, and that many u16
///     steps         u16 count, and for each: index u16, status u8
///     increments    u16 count, and for each: the field's name as u8 length and bytes, amount u64,
///                   and u8 1 with a stamp, or u8 0 for the life of the effect
///
/// Stamps are left out where they can be, since `clock --restamp` moves only that of the register.
extension Receipt {
    /// The registers for the effects of one execution.
    static func registers(of effects: [Effect], stamp: Stamp, life: Stamp) -> [UserRecord.Field] {
        guard let header = effects.first?.header else { return [] }
        var start: [UInt8] = []
        start.reserveCapacity(128)
        start.append(bigEndian: header.fingerprint)
        start.append(bigEndian: header.writer)
        start.append(bigEndian: UInt16(header.writeCount))
        var values: [[UInt8]] = [start]
        for effect in effects {
            let bytes: [UInt8] = effect.encoded(in: stamp)
            if values[values.count - 1].count + bytes.count > FieldValue.maxBytes { values.append(start) }
            values[values.count - 1] += bytes
        }
        return values.enumerated().map { (number: Int, bytes: [UInt8]) -> UserRecord.Field in
            let name: [UInt8] = Array("r\(header.execution.hexText)_\(number)".utf8)
            return UserRecord.Field(
                name: name[...], value: FieldValue(tag: 0, bytes: bytes[...]), stamp: stamp, life: life)
        }
    }

    static func effects(in register: UserRecord.Field) throws -> [Effect] {
        let digits = String(decoding: register.name.dropFirst().prefix(16), as: UTF8.self)
        guard let execution = UInt64(digits, radix: 16) else { throw RowCodec.Failure.invalid }
        var reader = ByteReader(register.value.bytes)
        let header = Header(
            execution: execution, fingerprint: try reader.integer(), writer: try reader.integer(),
            writeCount: Int(try reader.integer(UInt16.self)))
        var effects: [Effect] = []
        while !reader.isAtEnd { effects.append(try Effect(from: &reader, header, in: register.stamp)) }
        return effects
    }
}

extension Receipt.Effect {
    fileprivate func encoded(in register: Stamp) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(128)
        bytes.append(bigEndian: UInt16(key.text.utf8.count))
        bytes += key.text.utf8
        let hasTime: Bool = stamp.time != register.time
        let life: Stamp = isIdle ? since : life
        let hasLife: Bool = life != Stamp(time: stamp.time, origin: register.origin)
        bytes.append((isCreate ? 1 : 0) | (hasTime ? 2 : 0) | (hasLife ? 4 : 0) | (mergedDigest != 0 ? 8 : 0))
        if hasTime { bytes.append(bigEndian: stamp.time.rawValue) }
        if hasLife { life.append(to: &bytes) }
        if mergedDigest != 0 { bytes.append(bigEndian: mergedDigest) }
        bytes.append(UInt8(written.count))
        for hash in written { bytes.append(bigEndian: hash) }
        bytes.append(bigEndian: UInt16(steps.count))
        for step in steps {
            bytes.append(bigEndian: UInt16(step.index))
            bytes.append(step.status.rawValue)
        }
        bytes.append(bigEndian: UInt16(increments.count))
        for increment in increments {
            bytes.append(UInt8(increment.field.count))
            bytes += increment.field
            bytes.append(bigEndian: UInt64(bitPattern: increment.amount))
            bytes.append(increment.life == life ? 0 : 1)
            if increment.life != life { increment.life.append(to: &bytes) }
        }
        return bytes
    }

    fileprivate init(from reader: inout ByteReader, _ header: Receipt.Header, in register: Stamp) throws {
        guard let text = ByteString(utf8: try reader.slice(Int(try reader.integer(UInt16.self)))),
            case let key = RowKey(.record, text), key.isRecordKey
        else { throw RowCodec.Failure.invalid }
        let flags: UInt8 = try reader.integer()
        let time: HybridTime = flags & 2 != 0 ? HybridTime(rawValue: try reader.integer()) : register.time
        let stamp = Stamp(time: time, origin: register.origin)
        self.init(header: header, key: key, stamp: stamp, life: flags & 4 != 0 ? try Stamp(from: &reader) : stamp)
        if isIdle { swap(&life, &since) }
        receiptStamp = register
        isCreate = flags & 1 != 0
        if flags & 8 != 0 { mergedDigest = try reader.integer() }
        for _ in 0..<(try reader.integer(UInt8.self)) { written.append(try reader.integer()) }
        for _ in 0..<(try reader.integer(UInt16.self)) {
            let index = Int(try reader.integer(UInt16.self))
            guard index < header.writeCount, let status = Replay.Status(rawValue: try reader.integer()) else {
                throw RowCodec.Failure.invalid
            }
            steps.append((index, status))
        }
        for _ in 0..<(try reader.integer(UInt16.self)) {
            let field: ArraySlice<UInt8> = try reader.slice(Int(try reader.integer(UInt8.self)))
            let amount = Int64(bitPattern: try reader.integer())
            let own: Stamp = try reader.integer(UInt8.self) == 0 ? life : try Stamp(from: &reader)
            increments.append(Receipt.Increment(field: field, amount: amount, life: own, writer: header.writer))
        }
    }
}
