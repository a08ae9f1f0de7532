internal import ACSReplicatedData
internal import Transport

/// What clients have written to counters and sets.
struct TallyLedger {
    /// A write that a node has taken, and has not refused since.
    struct Entry {
        let tally: Tally
        /// The record after the write; `nil`: the outcome is unknown.
        fileprivate(set) var record: UserRecord?
        /// Its database was new or restored, and had not joined yet.
        fileprivate(set) var isOutside: Bool = false
        /// The registers that were acknowledged, and have not gone with a disk.
        fileprivate(set) var promised: [UserRecord.Field] = []

        /// The share, or the value of an assignment.
        var count: UserRecord.Field? { record?.written.first { $0.name.starts(with: Things.count) } }
        var element: UserRecord.Field? { record?.written.first { $0.name.starts(with: Things.tags) } }
    }

    /// By key and amount.
    private(set) var entries: [ByteString: [Int64: Entry]] = [:]
    /// A generator of its own leaves the other choices of a seed as they are.
    private var generator: SeededGenerator
    private var lastAmount: Int64 = 0

    init(generator: SeededGenerator) { self.generator = generator }

    /// The tally for a write of these keys. `share`: see `Faults.sets`. `shown`: see `Tally.pass`.
    mutating func send(to keys: [String], varying share: Double, passingThrough shown: [String]? = nil) -> Tally {
        lastAmount += 1
        var tally: Tally = Tally(amount: lastAmount)
        if Double.random(in: 0..<1, using: &generator) < share {
            // An assignment would hide the loss of earlier increments.
            if keys != [Things.floor] { tally.vary(using: &generator) }
            if let shown { tally.pass(through: shown, using: &generator) }
        }
        for key in keys { entries[ByteString(key), default: [:]][tally.amount] = Entry(tally: tally) }
        return tally
    }

    mutating func note(_ write: ClientWrite, _ result: DatabaseResult, isAcknowledged: Bool, isOutside: Bool) {
        guard let tally = write.tally else { return }
        if case .refused = result.outcome, result.attempts.isEmpty {
            for key in write.batch + [write.key] { entries[key]?[tally.amount] = nil }
        }
        guard case .written(let row, _) = result.outcome, let record = row.record, !record.isDeleted else { return }
        var entry: Entry = Entry(tally: tally, record: record, isOutside: isOutside)
        if isAcknowledged { entry.promised = [entry.count, entry.element].compactMap { $0 } }
        entries[row.key.text]?[tally.amount] = entry
    }

    /// A database with this record is thrown away. Returns the stamps of the writes that go with it.
    mutating func noteLoss(of record: UserRecord, survivors: [UserRecord]) -> [Stamp] {
        var stamps: [Stamp] = []
        let all: [Entry] = Array((entries[record.key.text] ?? [:]).values)
        // A cut stands for an addition only if a client has replaced that.
        func has(_ write: UserRecord.Field, _ copy: UserRecord) -> Bool {
            guard copy.settles(write) else { return false }
            guard write.value != .null, copy.since <= write.life, write.name.starts(with: Things.tags),
                !copy.hasRegister(for: write)
            else { return true }
            let element: String = String(decoding: write.name.dropFirst(Things.tags.count + 1), as: UTF8.self)
            return all.contains {
                $0.tally.tag?.element == element && $0.element.map { $0.stamp > write.stamp } != false
            }
        }
        for (amount, entry) in entries[record.key.text] ?? [:] {
            for write in entry.promised where has(write, record) && !survivors.contains(where: { has(write, $0) }) {
                entries[record.key.text]?[amount]?.promised.removeAll { $0 == write }
                stamps.append(write.stamp)
            }
        }
        return stamps
    }
}
