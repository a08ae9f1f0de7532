internal import ACSReplicatedData

/// Rows from a peer, merged in parts so that no transaction is long.
///
/// Not `Sendable`: handed over under the queue's lock, and then used by the writer alone.
final class MergeRequest {
    let rows: [EncodedRow]
    let bytes: Int
    private let mode: MergeMode
    private let floor: Watermark
    private let reply: Reply<MergeOutcome>
    private var outcome = MergeOutcome(isNews: [])
    /// The result for the rows that are being written.
    private var part = MergeOutcome(isNews: [])
    /// Set once a part has left rows out. The deletes of all parts are committed, since they make room.
    private var refusal: StoreError?
    private(set) var isFinished = false

    init(
        rows: [EncodedRow], from floor: Watermark = Watermark(), mode: MergeMode = .ordinary,
        reply: @escaping Reply<MergeOutcome>
    ) {
        self.floor = floor
        self.mode = mode
        self.rows = rows
        self.reply = reply
        bytes = rows.reduce(0) { $0 + $1.bytes.count }
    }

    var endsBackfill: Bool { mode == .backfill(isLast: true) }

    /// Number of rows that are committed.
    var doneCount: Int { outcome.isNews.count }

    /// Merges the rows of `range`, which follow the committed ones. If a local request waits, it stops after
    /// `WriteQueue.maxMergeRows` further rows. May be called again after the transaction was rolled back.
    func run(_ range: Range<Int>, _ transaction: inout Transaction) throws(StoreError) {
        part = MergeOutcome(isNews: [])
        part.isNews.reserveCapacity(range.count)
        if mode == .ordinary { try transaction.noteLoads(in: rows[range]) }
        var rest: Range<Int> = range
        repeat {
            let usual: Range<Int> = rest.prefix(WriteQueue.maxMergeRows)
            let lastOfBatch: Int? = rows[rest].dropFirst(max(usual.count - 1, 0)).firstIndex { !$0.isJoinedToNext }
            let end: Int = lastOfBatch.map { $0 + 1 } ?? rest.upperBound
            try merge(rest.lowerBound..<end, &transaction)
            rest = end..<rest.upperBound
        } while !rest.isEmpty && !transaction.context.queue.hasLocalRequests
        guard case .backfill(let isLast) = mode else { return }
        let gained: [EncodedRow] = zip(rows[range], part.isNews).compactMap { $1 ? $0 : nil }
        try transaction.noteBackfill(of: gained, isOver: isLast && rest.lowerBound == rows.count)
    }

    private func merge(_ range: Range<Int>, _ transaction: inout Transaction) throws(StoreError) {
        let isSorted: Bool = mode != .ordinary && refusal == nil && transaction.room?.admitsMerges != false
        let (wall, trust) = (transaction.wallReading, transaction.state.gc.trust(in: floor))
        if isSorted, mode == .bulkLoad, let last = range.last { transaction.changes.lastBulkKey = rows[last].key }
        let matches: [RowTables.Match]? = isSorted ? try transaction.matches(of: rows[range]) : nil
        // These are written last, so they share their statements also where stored keys lie between them.
        var admitted: [EncodedRow] = []
        for index in range {
            let row: EncodedRow = rows[index]
            let header: RowHeader = row.header
            let match: RowTables.Match = matches?[index - range.lowerBound] ?? .other
            // The merge of an earlier row may have written a conflict.
            let isNew: Bool = match == .absent && !Conflict.isKey(header.key)
            if match == .equal {
                part.note(.known, of: header, at: wall)
            } else if isNew, transaction.admitNew(row, header, trust, at: wall) {
                part.note(.news(over: nil), of: header, at: wall)
                admitted.append(row)
            } else {
                let step: MergeOutcome.Step = try transaction.merge(row, trust, isNew: isNew, at: wall)
                part.note(step, of: header, at: wall)
                if step == .lacksRoom { refusal = .diskFull(path: transaction.path) }
            }
        }
        try transaction.insert(admitted[...], from: mode == .bulkLoad ? .bulkLoad : .peer)
    }

    /// Notes the commit of a part. After the last part it sends the result.
    func answer() {
        if doneCount == 0 {
            outcome = part
        } else {
            outcome.isNews += part.isNews
            outcome.refused += part.refused
            outcome.postponedCount += part.postponedCount
            outcome.outlivedCount += part.outlivedCount
            outcome.aheadCount += part.aheadCount
            outcome.passedOverCount += part.passedOverCount
            outcome.furthestAhead = [outcome.furthestAhead, part.furthestAhead].compactMap { $0 }.max()
        }
        guard doneCount == rows.count else { return }
        isFinished = true
        reply(refusal.map(Result.failure) ?? .success(outcome))
    }

    func fail(_ error: StoreError) {
        isFinished = true
        reply(.failure(error))
    }

    /// Tells the caller that the disk hangs. For any thread, also while the writer merges a part.
    func giveUp() { reply(.failure(.diskHangs)) }
}
