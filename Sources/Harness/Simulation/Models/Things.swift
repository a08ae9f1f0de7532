internal import ACSReplication
internal import ACSStore

/// The collection of simulated clients. Its records have the fields of a todo, so every checker judges them as todos. A key
/// with the collection's name before it is that of a record.
enum Things {
    /// What one process declares. A node has another one at each start.
    enum Declaration: CaseIterable {
        case whole
        /// With other names for the columns, and an index.
        case renamed
        /// A create lacks `completed`, and an update has to keep it.
        case textOnly
        case none

        var textColumn: String? { self == .none ? nil : self == .renamed ? "title" : "text" }
        var hasCompleted: Bool { self == .whole || self == .renamed }

        var layouts: [CollectionLayout] {
            guard let textColumn else { return [] }
            let columns = [
                CollectionLayout.Column(textColumn, .string, storedAs: "text"),
                hasCompleted ? CollectionLayout.Column("completed", .boolean) : nil,
            ]
            let indexes = self == .renamed ? [["completed", textColumn]] : []
            return [CollectionLayout(name, fields: columns.compactMap { $0 }, indexes: indexes)].compactMap { $0 }
        }
    }

    static let name = "things"
    fileprivate static let (text, completed) = (ArraySlice("text".utf8), ArraySlice("completed".utf8))

    static func key(_ text: ByteString) -> RowKey {
        RowKey(text.utf8.starts(with: "\(name)/".utf8) ? .record : .todo, text)
    }

    /// The fields that a write names.
    static func values(of write: ClientWrite) -> [RecordWrite.Value] {
        let (text, completed): (String?, Bool?) =
            switch write.kind {
            case .create(let text): (text, write.declaration.hasCompleted ? false : nil)
            case .update(let text, let completed): (text, completed)
            case .delete: (nil, nil)
            }
        let isCleared = write.clearsUnknownFields && !write.declaration.hasCompleted && text != nil
        return [
            text.map { (Self.text, FieldValue(.string($0))) },
            isCleared ? (Self.completed, .null) : completed.map { (Self.completed, FieldValue(.boolean($0))) },
        ]
        .compactMap { $0 }
    }
}

extension EncodedRow {
    /// A record of `Things` as a todo. A field that a living record lacks counts as written by its create.
    var todo: Row {
        guard let record else { return row }
        let created = record.isDeleted ? nil : record.presence.stamp
        func stamp(_ name: ArraySlice<UInt8>) -> Stamp? { record.fields.first { $0.name == name }?.stamp ?? created }
        return Row(
            key: record.key.text, presence: record.presence,
            text: stamp(Things.text).map {
                Register(ByteString(String(decoding: record[Things.text].bytes, as: UTF8.self)), $0)
            },
            completed: stamp(Things.completed).map { Register(record[Things.completed].content == .boolean(true), $0) })
    }
}

extension EncodedRow {
    /// A living record with the fields of its earlier version that it lacks. See `Mechanism.fieldDrop`.
    func keepingFields(of earlier: EncodedRow?) -> EncodedRow {
        guard let record, !record.isDeleted, let fields = earlier?.record?.fields else { return self }
        let lacking = fields.filter { record[$0.name] == .null }
        return EncodedRow(
            record.writing(lacking.map { .init(name: $0.name, value: $0.value, stamp: record.presence.stamp) }))
    }
}
