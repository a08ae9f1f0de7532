internal import ACSReplicatedData
internal import ACSStore

/// The collection of simulated clients. Its records have the fields of a todo, so most checkers judge them as todos, a counter and a set.
/// A key with the collection's name before it is that of a record.
enum Things {
    /// What one process declares. A node has another one at each start.
    enum Declaration: CaseIterable {
        case whole
        /// With other names for the columns, and an index.
        case renamed
        /// A create lacks `completed`, and an update has to keep it.
        case textOnly
        case none
        /// `textOnly` with the column `expires_at`. Only scripts choose it.
        case leases

        static let allCases: [Declaration] = [.whole, .renamed, .textOnly, .none]

        var textColumn: String? { self == .none ? nil : self == .renamed ? "title" : "text" }
        var hasCompleted: Bool { self == .whole || self == .renamed }

        func layouts(historyMilliseconds: Int64 = Things.historyMilliseconds) -> [CollectionLayout] {
            guard let textColumn else { return [] }
            let columns = [
                CollectionLayout.Column(textColumn, .string, storedAs: "text"),
                hasCompleted ? CollectionLayout.Column("completed", .boolean) : nil,
                hasCompleted
                    ? CollectionLayout.Column("count", .integer, kind: self == .whole ? .counter : .plain) : nil,
                self == .leases ? CollectionLayout.Column.expiresAt : nil,
            ]
            let indexes = self == .renamed ? [["completed", textColumn]] : []
            var layout = CollectionLayout(name, fields: columns.compactMap { $0 }, indexes: indexes)
            layout?.history = HistoryLimits(milliseconds: historyMilliseconds, bytes: 64 << 10)
            return [layout].compactMap { $0 }
        }
    }

    static let name = "things"
    /// The record that clients fill and never delete. See `Faults.smallLimits`.
    static let floor: String = "things/floor"
    static let (text, completed) = (ArraySlice("text".utf8), ArraySlice("completed".utf8))
    static let count: ArraySlice<UInt8> = ArraySlice("count".utf8)
    static let tags: ArraySlice<UInt8> = ArraySlice("tags".utf8)
    /// No wrong clock makes a conflict expire.
    static let historyMilliseconds: Int64 = 36_500 * 86_400_000

    /// A default that makes a record large enough for deltas.
    static let notes: RecordWrite.Value = (
        ArraySlice("notes".utf8), FieldValue(.string(String(repeating: "n", count: 900)))
    )

    /// Whether the record gets `notes`: three of ten numbered ones do.
    static func isLarge(_ key: ByteString) -> Bool { key.string.last.map { "147".contains($0) } == true }

    /// Whether the record is among this share of the numbered ones. See `Faults.plainRecords`.
    static func isPlain(_ key: String, share: Double) -> Bool {
        key.last?.wholeNumberValue.map { Double($0) < share * 10 } == true
    }

    /// Whether no second client creates a record with this key.
    static func isCreatedOnce(_ key: ByteString) -> Bool {
        key.utf8.starts(with: SiteKeys.key("own-", at: SiteKeys.site(of: key)).utf8)
    }

    static func key(_ text: ByteString) -> RowKey {
        let isThing: Bool = text.utf8.starts(with: "\(name)/".utf8) || text.utf8.starts(with: SiteKeys.prefix.utf8)
        return RowKey(isThing || RowKey(.record, text).isBookkeeping ? .record : .todo, text)
    }

    /// The fields that a write names.
    static func values(of write: ClientWrite) -> [RecordWrite.Value] {
        let (text, completed): (String?, Bool?) =
            switch write.kind {
            case .create(let text): (text, nil)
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
    /// A record of `Things` as a todo. A default, and a field that a living record lacks, have the least stamp.
    var todo: Row { todo { $0.shown($1) } }

    /// The same with only the writes of the latest life. While presence stays, no stamp of this todo goes back.
    var latestTodo: Row {
        todo { all, name in all.first { $0.name == name && $0.life >= header.presenceStamp } }
    }

    private func todo(_ choose: ([UserRecord.Field], ArraySlice<UInt8>) -> UserRecord.Field?) -> Row {
        guard let record else { return row }
        func field(_ name: ArraySlice<UInt8>) -> UserRecord.Field? {
            choose(record.fields, name) ?? (record.isDeleted ? nil : .init(name: name, value: .null, stamp: .least))
        }
        return Row(
            key: record.key.text, presence: record.presence,
            text: field(Things.text).map {
                Register(ByteString(String(decoding: $0.value.bytes, as: UTF8.self)), $0.stamp)
            },
            completed: field(Things.completed).map { Register($0.value.content == .boolean(true), $0.stamp) })
    }
}

extension EncodedRow {
    /// A living record with the fields of its earlier version that it lacks, or a todo with the later ones. See
    /// `Mechanism.fieldDrop`.
    func keepingFields(of earlier: EncodedRow?) -> EncodedRow {
        if let earlier, key.kind == .todo {
            return EncodedRow(row.takingFields(of: earlier.row, from: header.presenceStamp.time.successor))
        }
        guard let record, !record.isDeleted, let fields = earlier?.record?.fields else { return self }
        let lacking = fields.shown.filter { record[$0.name] == .null }
        return EncodedRow(
            record.writing(lacking.map { .init(name: $0.name, value: $0.value, stamp: record.presence.stamp) }))
    }
}
