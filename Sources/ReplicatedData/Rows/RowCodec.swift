package import Transport

/// The only byte form of a row, on the wire and for the hash:
///
///     kind    u8    1: a todo, 2: a record
///     body    of that kind, see `Row+Encoding` and `UserRecord+Encoding`
///
/// A row has exactly one encoding. The decoder refuses any other, and rows that are not valid. Rows follow each other
/// without lengths, so a message with an unknown kind cannot be read at all.
package enum RowCodec {
    /// Why bytes are not a row.
    package enum Failure: Error, Hashable, Sendable {
        case truncated
        case invalid
        /// A kind of record that a later version of the program may know.
        case unknownKind
    }

    /// The encoding of a row.
    package static func encode(_ row: Row) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(1 + row.maxBodyBytes)
        append(row, to: &bytes)
        return bytes
    }

    static func encode(_ record: UserRecord) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(1 + record.maxBodyBytes)
        bytes.append(RowKey.Kind.record.rawValue)
        record.appendBody(to: &bytes)
        return bytes
    }

    /// Appends the encoding of a row.
    package static func append(_ row: Row, to bytes: inout [UInt8]) {
        bytes.append(Row.kind)
        row.appendBody(to: &bytes)
    }

    /// Reads the next row and keeps its bytes with it. After an error, the position of the reader is undefined.
    package static func decode(from reader: inout ByteReader) throws(Failure) -> EncodedRow {
        do {
            let rest = reader.rest
            switch RowKey.Kind(rawValue: try reader.integer()) {
            case .todo:
                let row = try Row(body: &reader)
                guard row.isValid else { throw Failure.invalid }
                return EncodedRow(.todo(row), bytes: rest[..<reader.position])
            case .record:
                let record = try UserRecord(body: &reader)
                guard record.isValid else { throw Failure.invalid }
                return EncodedRow(.record(record), bytes: rest[..<reader.position])
            case nil: throw Failure.unknownKind
            }
        } catch let failure as Failure {
            throw failure
        } catch {
            throw .truncated
        }
    }

    /// The rows from here to the end of a message.
    package static func decodeAll(from reader: inout ByteReader) throws(Failure) -> [EncodedRow] {
        var rows: [EncodedRow] = []
        while !reader.isAtEnd { rows.append(try decode(from: &reader)) }
        return rows
    }
}
