internal import ACSReplicatedData
internal import Transport

/// What clients with keys have sent, what nodes have executed, and what the clients were told.
///
/// Each amount for a counter is another power of 8. So the digits of its value tell how often each request has counted.
struct RepeatLedger {
    /// What one request does to one record.
    struct Part {
        /// The share or the text that each execution has written, or may have.
        fileprivate(set) var writes: [UserRecord.Field] = []
        /// Those whose commit has succeeded. A later share of its process covers the stamp of a failed one too.
        fileprivate(set) var committed: [UserRecord.Field] = []
        /// The stamps of those executions that have created the record.
        fileprivate(set) var creates: [Stamp] = []
        /// All executions have gone with their disks, and no node has answered with success since.
        fileprivate(set) var isLost: Bool = false
        /// The texts whose last copy went with a disk.
        fileprivate(set) var lostTexts: Set<FieldValue> = []
    }

    struct Entry {
        let request: KeyedRequest
        fileprivate(set) var isAcknowledged: Bool = false
        fileprivate(set) var parts: [ByteString: Part] = [:]
        /// The nodes whose registers in the receipt went with a disk, or were only on a damaged one.
        fileprivate(set) var lostOrigins: Set<NodeID> = []

        /// The wall times of the nodes that have executed it.
        fileprivate var arrivals: [Int64] = []

        /// How far these are apart. Only clocks that are wrong by half a day can end a receipt within a run.
        var spanMilliseconds: Int64 { (arrivals.max() ?? 0) - (arrivals.min() ?? 0) }
        var receipt: ByteString { request.receipt.text }
    }

    /// The amounts that fit into one counter.
    static let digitCount: Int = 20

    /// By the number of the request.
    private(set) var entries: [UInt64: Entry] = [:]
    /// For each counter, the record after each assignment.
    private(set) var assignments: [ByteString: [UserRecord]] = [:]
    /// For each record of these requests, the versions that merges have met or left.
    private(set) var merged: [ByteString: Set<Row>] = [:]
    /// The records of each receipt.
    private var records: [ByteString: [ByteString]] = [:]
    /// A generator of its own leaves the other choices of a seed as they are.
    private var generator: SeededGenerator
    private var lastNumber: UInt64 = 0

    init(generator: SeededGenerator) { self.generator = generator }

    static func amount(ofDigit digit: Int) -> Int64 { 1 << (3 * digit) }

    /// How often the amount is in the sum: from -4 to 3.
    static func count(of amount: Int64, in sum: Int64) -> Int {
        let bias: Int64 = (0..<digitCount).reduce(0) { $0 + 4 * Self.amount(ofDigit: $1) }
        return Int((sum &+ bias) >> amount.trailingZeroBitCount & 7) - 4
    }

    mutating func pick(_ count: Int) -> Int { Int.random(in: 0..<count, using: &generator) }

    mutating func pause(upTo longest: Duration) -> Duration { generator.duration(in: .zero...longest) }

    mutating func nextNumber() -> UInt64 {
        lastNumber += 1
        return lastNumber
    }

    /// Whether a keyed request names this record.
    func knows(_ key: ByteString) -> Bool { merged[key] != nil }

    /// A client sends the request.
    mutating func note(_ request: KeyedRequest) {
        guard entries[request.number] == nil else { return }
        let keys: [ByteString] = [request.orderKey].compactMap(\.self) + request.increments.map(\.key)
        var entry = Entry(request: request)
        for key in keys {
            entry.parts[key] = Part()
            merged[key] = merged[key] ?? []
        }
        entries[request.number] = entry
        records[entry.receipt] = keys
    }

    /// Takes the result of any write.
    mutating func note(_ write: ClientWrite, _ result: DatabaseResult, isAcknowledged: Bool, isDiskDamaged: Bool) {
        var rows: [EncodedRow] = result.attempts.map(\.row)
        if case .written(let row, _) = result.outcome { rows.append(row) }
        guard var entry = write.keyed.flatMap({ entries[$0.number] }) else {
            if write.record != nil, knows(write.key) {
                assignments[write.key, default: []] += rows.compactMap(\.record)
            }
            return
        }
        for record in rows.compactMap(\.record) {
            let name: ArraySlice<UInt8> = record.key.text == entry.request.orderKey ? Things.text : Things.count
            entry.parts[record.key.text]?.writes += record.written.filter { $0.name.starts(with: name) }.prefix(1)
            if record.presence.stamp == record.latestStamp {
                entry.parts[record.key.text]?.creates.append(record.presence.stamp)
            }
        }
        if case .written(let row, _) = result.outcome, let share = entry.parts[row.key.text]?.writes.last {
            entry.parts[row.key.text]?.committed.append(share)
        }
        if let arrival = write.arrival, !rows.isEmpty { entry.arrivals.append(arrival) }
        switch result.outcome {
        case .written where isAcknowledged, .replayed where isAcknowledged:
            entry.isAcknowledged = true
            for key in entry.parts.keys where !isDiskDamaged { entry.parts[key]?.isLost = false }
        default: break
        }
        entries[entry.request.number] = entry
    }

    /// A database has merged these rows, and may have corrected their records.
    mutating func note(merged rows: [EncodedRow], in replica: any Replica) {
        let own: [EncodedRow] = rows.filter { knows($0.key.text) }
        let keys: [ByteString] = own.map(\.key.text) + rows.flatMap { records[$0.key.text] ?? [] }
        guard !keys.isEmpty else { return }
        let stored: [ByteString: EncodedRow] = replica.rows
        for row in own + keys.compactMap({ stored[$0] }) { merged[row.key.text]?.insert(row.todo) }
    }

    /// A database with these rows is thrown away or damaged.
    mutating func noteLoss(of lost: [ByteString: EncodedRow], survivors: [[ByteString: EncodedRow]]) {
        func copies(of key: ByteString) -> [UserRecord] { survivors.compactMap { $0[key]?.record } }
        for (number, var entry) in entries {
            for register in lost[entry.receipt]?.record?.fields ?? []
            where !copies(of: entry.receipt).contains(where: { $0.hasRegister(for: register) }) {
                entry.lostOrigins.insert(register.stamp.origin)
            }
            for (key, part) in entry.parts {
                let others: [UserRecord] = copies(of: key)
                let kept: [UserRecord.Field] = part.writes.filter { write in others.contains { $0.settles(write) } }
                guard let record = lost[key]?.record else { continue }
                if kept.isEmpty, part.writes.contains(where: record.settles) { entry.parts[key]?.isLost = true }
                if !others.contains(where: { $0[Things.text] == record[Things.text] }) {
                    entry.parts[key]?.lostTexts.insert(record[Things.text])
                }
            }
            entries[number] = entry
        }
    }
}
