internal import Transport

/// Rows in key order: at least one, unless the store has no further row. A donor only passes them on, so the page holds
/// only their encodings.
package struct RowPage: Hashable, Sendable {
    /// No row comes after this page.
    package var isLast: Bool
    /// See `RowBatch.hasSkipped`.
    package var hasSkipped: Bool = false
    private var bytes: [UInt8] = []
    /// Where each row begins in `bytes`, and where the last one ends.
    private var offsets: [Int] = [0]

    package init(rows: [EncodedRow], isLast: Bool) {
        self.isLast = isLast
        for row in rows { append(row.bytes) }
    }

    /// The number of rows.
    package var count: Int { offsets.count - 1 }
    /// The size of their encodings.
    package var byteCount: Int { bytes.count }
    /// Decodes the rows.
    package var rows: [EncodedRow] { (0..<count).compactMap(row) }

    /// The key of the last row.
    package var lastKey: RowKey? { (0..<count).reversed().lazy.compactMap(row).first?.key }

    /// Makes room for so many further bytes.
    package mutating func reserve(_ byteCount: Int) { bytes.reserveCapacity(bytes.count + byteCount) }

    /// Adds the encoding of a valid row.
    package mutating func append(_ encoding: ArraySlice<UInt8>) {
        bytes += encoding
        offsets.append(bytes.count)
    }

    /// The encoding of one row.
    package func encoding(_ index: Int) -> ArraySlice<UInt8> { bytes[offsets[index]..<offsets[index + 1]] }

    private func row(_ index: Int) -> EncodedRow? {
        var reader: ByteReader = ByteReader(Array(encoding(index)))
        return try? RowCodec.decode(from: &reader)
    }
}
