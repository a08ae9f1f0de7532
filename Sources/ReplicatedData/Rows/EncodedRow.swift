internal import Transport

/// A row with its one encoding (see `RowCodec`). These bytes travel, are hashed for the tree, and are relayed. Encoding
/// is the expensive part, so the bytes are kept with the row.
package struct EncodedRow: Hashable, Sendable {
    /// A decoded row of either kind. Each is one reference, so a row is cheap to copy.
    package enum Body: Hashable, Sendable {
        indirect case todo(Row)
        case record(UserRecord)
    }

    private enum Content: Sendable {
        case decoded(Body)
        /// See `packed`.
        indirect case packed(RowKey)
        /// See `withDelta`.
        indirect case written(EncodedRow, delta: [UInt8])
    }

    /// A row that travels is little larger than this. See `parts`.
    package static let maxPartBytes = Row.maxTextBytes

    private let content: Content
    /// The row's encoding: an array of its own, or a slice of the message that brought the row. A slice keeps the whole
    /// message alive. For a row that is kept for long, use `compacted`.
    package let bytes: ArraySlice<UInt8>
    /// In a list of rows: the next one is of the same batch, so no message and no transaction should end here.
    package var isJoinedToNext: Bool = false
    /// Among a node's commits: a repeated request has only met this row, and has not changed it.
    package var isResent: Bool = false

    package init(_ row: consuming Row) {
        bytes = RowCodec.encode(row)[...]
        content = .decoded(.todo(row))
    }

    package init(_ record: UserRecord) { self.init(.record(record), bytes: RowCodec.encode(record)[...]) }

    /// `bytes` must be the encoding of `body`.
    init(_ body: Body, bytes: ArraySlice<UInt8>) { (content, self.bytes) = (.decoded(body), bytes) }

    private init(packing row: EncodedRow) {
        content = .packed(row.key)
        // The encoder's array has spare capacity.
        bytes = row.bytes.withUnsafeBufferPointer { [UInt8]($0) }[...]
    }

    private init(_ row: EncodedRow, delta: [UInt8]) {
        content = .written(row, delta: delta)
        bytes = row.bytes
    }

    /// A tombstone without fields. It names a row by its key and its stamp of presence.
    package init(naming header: RowHeader) {
        let presence = Register(Presence.deleted, header.presenceStamp)
        switch header.key.kind {
        case .todo: self.init(Row(key: header.key.text, presence: presence, text: nil, completed: nil))
        case .record: self.init(UserRecord(key: header.key, presence: presence))
        }
    }

    /// A row that has nothing but the key of a record.
    package init(naming key: RowKey) { self.init(UserRecord(key: key, presence: Register(.deleted, .least))) }

    /// A row has one encoding, so the bytes decide.
    package static func == (left: Self, right: Self) -> Bool { left.bytes == right.bytes }

    package func hash(into hasher: inout Hasher) { hasher.combine(bytes) }

    /// Replication itself reads only `header` and `bytes`.
    @inline(__always) package var body: Body { if case .decoded(let body) = content { body } else { unpack() } }

    /// The same row in less memory. Decoded entries take up to twelve times their encoding, so a record with many of them
    /// keeps only its bytes. Each use of its `body`, `record` or `header` then decodes it.
    package var packed: EncodedRow {
        if case .written(let row, let delta) = content { return EncodedRow(row.packed, delta: delta) }
        guard case .decoded(.record(let record)) = content, record.entries.count > 64 else { return self }
        return EncodedRow(packing: self)
    }

    /// The same row for the broadcast, after this node has written it over `old`.
    package func withDelta(from old: EncodedRow?) -> EncodedRow {
        guard RecordDelta.rowSizes.contains(bytes.count), let old = old?.record,
            let delta = RecordDelta.encoded(from: old, to: self)
        else { return self }
        return EncodedRow(self, delta: delta)
    }

    /// See `parts`. It decodes no packed row.
    fileprivate var hasParts: Bool {
        switch content {
        case .written(let row, _): row.hasParts
        case .decoded, .packed: bytes.count > Self.maxPartBytes
        }
    }

    /// The encoded `RecordDelta` that may travel in place of `bytes`.
    package var delta: [UInt8]? { if case .written(_, let delta) = content { delta } else { nil } }

    @inline(never)
    private func unpack() -> Body {
        if case .written(let row, _) = content { return row.body }
        var reader: ByteReader = ByteReader(Array(bytes))
        guard let row = try? RowCodec.decode(from: &reader) else { preconditionFailure("a packed row is invalid") }
        return row.body
    }

    /// The todo. Only for a row that is known to be one.
    package var row: Row {
        guard case .todo(let row) = body else { preconditionFailure("a record was taken for a todo") }
        return row
    }

    /// `nil` for a todo.
    package var record: UserRecord? { if case .record(let record) = body { record } else { nil } }

    /// Computed, so that a row takes no more memory.
    package var header: RowHeader {
        switch body {
        case .todo(let row): row.header
        case .record(let record): record.header
        }
    }

    /// The key of the row.
    package var key: RowKey {
        switch content {
        case .decoded(.todo(let row)): RowKey(.todo, row.key)
        case .decoded(.record(let record)): record.key
        case .packed(let key): key
        case .written(let row, _): row.key
        }
    }

    /// The first version of replication that can carry the row.
    package var wireVersion: UInt8 { record?.wireVersion ?? 1 }

    /// The same row with a copy of its bytes.
    package var compacted: EncodedRow {
        guard var reader = record.map({ _ in ByteReader(Array(bytes)) }), let copy = try? RowCodec.decode(from: &reader)
        else { return EncodedRow(body, bytes: Array(bytes)[...]) }
        return copy
    }

    /// The least upper bound of two versions of one row. Mostly that is one of them, and keeps its bytes.
    package func merged(with other: EncodedRow) -> EncodedRow {
        guard let record, let theirs = other.record else {
            let merged: Row = row.merged(with: other.row)
            return merged == row ? self : merged == other.row ? other : EncodedRow(merged)
        }
        let merged: UserRecord = record.merged(with: theirs)
        return merged == record ? self : merged == theirs ? other : EncodedRow(merged)
    }
}

extension [EncodedRow] {
    /// The rows as they travel. Merges can make a record larger than any message. Such a record goes as several records
    /// with some of its fields each, and the receiver's merges join them again.
    package var parts: [EncodedRow] {
        guard contains(where: { $0.hasParts }) else { return self }
        return flatMap { row -> [EncodedRow] in
            guard row.hasParts, let record = row.record else { return [row] }
            return record.parts(maxBytes: EncodedRow.maxPartBytes).map { EncodedRow($0) }
        }
    }
}
