/// A row with its one encoding (see `RowCodec`). These bytes travel, are hashed for the tree, and are relayed. Encoding
/// is the expensive part, so the bytes are kept with the row.
package struct EncodedRow: Hashable, Sendable {
    /// The decoded todo. Replication itself reads only `header` and `bytes`.
    package let row: Row
    /// The row's encoding: an array of its own, or a slice of the message that brought the row. A slice keeps the whole
    /// message alive. For a row that is kept for long, use `init(_:)` or `compacted`.
    package let bytes: ArraySlice<UInt8>

    /// Encodes the row.
    package init(_ row: consuming Row) {
        bytes = RowCodec.encode(row)[...]
        self.row = row
    }

    /// `bytes` must be the encoding of `row`.
    init(row: Row, bytes: ArraySlice<UInt8>) {
        self.row = row
        self.bytes = bytes
    }

    /// A tombstone without fields. It names a row by its key and its stamp of presence.
    init(naming header: RowHeader) {
        self.init(Row(key: header.key, presence: Register(.deleted, header.presenceStamp), text: nil, completed: nil))
    }

    /// Computed, so that a row takes no more memory.
    package var header: RowHeader { row.header }

    /// The key of the row.
    package var key: ByteString { row.key }

    /// The same row with a copy of its bytes.
    package var compacted: EncodedRow { EncodedRow(row: row, bytes: Array(bytes)[...]) }
}
