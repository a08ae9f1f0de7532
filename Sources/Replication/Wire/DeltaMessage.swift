internal import ACSReplicatedData
internal import Transport

/// A short form of the `changes` message with the same header, in which a `RecordDelta` stands for some rows.
package struct DeltaMessage: Hashable, Sendable {
    /// The header, and the rows that have come whole.
    private(set) var changes: ReplicationMessage.Changes
    private(set) var deltas: [RecordDelta] = []
    /// Where the row of each delta stands among all rows.
    private var places: [Int] = []

    /// Reads what follows the header.
    init(_ header: ReplicationMessage.Changes, from reader: inout ByteReader) throws {
        changes = header
        while !reader.isAtEnd {
            if reader.rest.first == RecordDelta.kind {
                places.append(changes.rows.count + deltas.count)
                deltas.append(try RecordDelta(from: &reader))
            } else {
                changes.rows.append(try RowCodec.decode(from: &reader))
            }
        }
        guard !deltas.isEmpty, rowBytes <= Rebuilding.maxRowBytes else { throw ReplicationMessage.Failure.malformed }
    }

    /// The short form of the message with these rows; `nil`: none of them has a delta.
    static func encode(_ rows: ArraySlice<EncodedRow>, of whole: [UInt8]) -> [UInt8]? {
        guard whole.count <= Rebuilding.maxRowBytes, rows.contains(where: { $0.delta != nil }) else { return nil }
        var bytes: [UInt8] = [WireVersion.deltas, ReplicationMessage.Kind.deltas.rawValue]
        bytes += whole[2..<ReplicationMessage.changesHeaderBytes]
        for row in rows { bytes += row.delta?[...] ?? row.bytes }
        return bytes
    }

    /// The size of the rows that the deltas stand for.
    var rowBytes: Int { deltas.reduce(0) { $0 + $1.rowBytes } }

    /// The records that `rows` lacks. All fail if the store could not read.
    func failedKeys(in rows: ArraySlice<EncodedRow?>) -> Set<RowKey> {
        let failed: [RecordDelta] = rows.isEmpty ? deltas : zip(deltas, rows).compactMap { $1 == nil ? $0 : nil }
        return Set(failed.map(\.patch.key))
    }

    /// The whole message, given the row of each delta; `nil` if one is missing, so that a batch stays together.
    func completed(with rows: ArraySlice<EncodedRow?>) -> ReplicationMessage.Changes? {
        guard rows.count == places.count else { return nil }
        var whole: ReplicationMessage.Changes = changes
        for (place, row) in zip(places, rows) {
            guard let row else { return nil }
            whole.rows.insert(row, at: place)
        }
        return whole
    }
}
