/// Deltas that a store is to turn into their writers' rows. It only reads for that.
package struct Rebuilding: Hashable, Sendable {
    /// A request ends with the message that brings its rows to this size.
    package static let maxRowBytes: Int = 2 << 20
    /// The same for its deltas. Those of one record take quadratic time.
    package static let maxCount: Int = 256
    /// A forged delta may understate its size, so the work has a limit of its own.
    private static let maxReadBytes: Int = 4 * maxRowBytes

    let deltas: [RecordDelta]
    /// Whole rows that have arrived beside the deltas, and are not stored yet.
    let unmerged: [EncodedRow]

    /// Creates a request from its parts.
    package init(deltas: [RecordDelta], unmerged: [EncodedRow]) {
        self.deltas = deltas
        self.unmerged = unmerged
    }

    /// The row of each delta; `nil` where this node lacks a register of it.
    package func rows(stored: (RowKey) -> EncodedRow?, replaced: (ReplacedRegisters.Query) -> UserRecord.Field?)
        -> [EncodedRow?]
    {
        var rows: [EncodedRow?] = Array(repeating: nil, count: deltas.count)
        var readBytes: Int = 0
        let arrived: [RowKey: [EncodedRow]] = Dictionary(grouping: unmerged, by: \.key)
        let places: [RowKey: [Int]] = Dictionary(grouping: deltas.indices) { deltas[$0].patch.key }
        for (key, indices) in places.sorted(by: { $0.key < $1.key }) where readBytes < Self.maxReadBytes {
            var known = Registers()
            for row in [stored(key)].compactMap({ $0 }) + arrived[key, default: []] { known.add(row) }
            // A write is stamped later than all that it has seen, whichever of them arrives first.
            for index in indices.sorted(by: { deltas[$0].latestStamp < deltas[$1].latestStamp })
            where readBytes < Self.maxReadBytes {
                let delta: RecordDelta = deltas[index]
                readBytes += known.largestRowBytes
                rows[index] = delta.applied(
                    toFields: Self.registers(known.fields, seenBy: delta, replaced),
                    entries: Self.registers(known.entries, seenBy: delta, replaced))
                if indices.count > 1, let row = rows[index] { known.add(row) }
            }
        }
        return rows
    }

    /// Takes back the writes that are concurrent with the delta.
    private static func registers(
        _ known: [UserRecord.Field], seenBy delta: RecordDelta,
        _ replaced: (ReplacedRegisters.Query) -> UserRecord.Field?
    ) -> [UserRecord.Field] {
        var unseen: [ArraySlice<UInt8>] = []
        for field in known where !delta.horizon.covers(field) && unseen.last != field.name { unseen.append(field.name) }
        guard !unseen.isEmpty else { return known }
        let earlier: [UserRecord.Field] = unseen.compactMap {
            replaced(ReplacedRegisters.Query(key: delta.patch.key, name: $0, horizon: delta.horizon))
        }
        return known.filter(delta.horizon.covers).interleaved(with: earlier)
    }

    /// All registers of several versions of a record, also those that a merge would drop.
    private struct Registers {
        var fields: [UserRecord.Field] = []
        var entries: [UserRecord.Field] = []
        var largestRowBytes: Int = 0

        mutating func add(_ row: EncodedRow) {
            guard let record = row.record else { return }
            fields = fields.interleaved(with: record.fields)
            entries = entries.interleaved(with: record.entries)
            largestRowBytes = max(largestRowBytes, row.bytes.count)
        }
    }
}
