internal import ACSReplicatedData
internal import Transport

/// The promises of counters and sets.
extension World {
    private typealias Entry = TallyLedger.Entry

    /// After the healing.
    func checkTallies() {
        for record in reference.replica.sortedRows.compactMap(\.record) where !record.isDeleted {
            let all: [Entry] = (tallies.entries[record.key.text] ?? [:]).values.sorted {
                $0.tally.amount < $1.tally.amount
            }
            guard !all.isEmpty else { continue }
            let base: UserRecord.Field? = record.fields.shown(Things.count)
            let assignments: [Entry] = all.filter(\.tally.isAssignment)
            checkLatest(of: assignments, \.count, in: record, isUnwritten: base == nil) {
                $0.amount == base?.value.count
            }
            checkSum(
                of: all.filter { !$0.tally.isAssignment }, in: record,
                after: assignments.first { $0.tally.amount == base?.value.count }, among: assignments)
            let shown: Set<String> = Set(record.shownTags)
            let edits: [String?: [Entry]] = Dictionary(grouping: all) { $0.tally.tag?.element }
            for element in shown.union(edits.keys.compactMap { $0 }).sorted() {
                let isShown: Bool = shown.contains(element)
                checkLatest(of: edits[element] ?? [], \.element, in: record, isUnwritten: !isShown) {
                    $0.tag?.isAdded == isShown
                }
            }
        }
    }

    /// A full set does not stop the counter beside it.
    func checkRefusal(of write: ClientWrite, over row: EncodedRow, on node: SimulatedNode) {
        guard write.key.string == Things.floor, write.tally != nil, write.tally?.tag == nil, !write.isConditional,
            case .update(let text?, _) = write.kind, let record = row.record, !record.isDeleted,
            !record.entries.isEmpty, text.utf8.count <= record[Things.text].bytes.count
        else { return }
        violate(.counter, "\(node.name) has refused an increment of \(write.key)")
    }

    /// Of the writes to one register, the record shows the latest acknowledged one, or a later one.
    private func checkLatest(
        of entries: [Entry], _ register: (Entry) -> UserRecord.Field?, in record: UserRecord, isUnwritten: Bool,
        isShown: (Tally) -> Bool
    ) {
        let key: ByteString = record.key.text
        let ends: (certain: Stamp, possible: Stamp) = ledger.todos[key]?.ends ?? (.least, .least)
        let shown: [UserRecord.Field?] = entries.filter { isShown($0.tally) }.map(register).filter { write in
            write.map { $0.life >= ends.certain || graveyard.isContested(key, $0.life) } ?? true
        }
        if shown.isEmpty, !isUnwritten {
            let detail: String = "\(key) shows a count or an element that no client has written to it"
            violate(.counter, detail, of: EncodedRow(record), unless: excuse(forDamageTo: record))
        }
        for entry in entries {
            guard let write = register(entry), entry.promised.contains(write), write.life >= ends.possible,
                !shown.contains(where: { $0.map { $0.stamp >= write.stamp } ?? true })
            else { continue }
            let isOutside: Bool = entry.isOutside || dismissed.contains(write.stamp.origin)
            let isCopied: Bool = hasCopiedDisks && excuses.unreliable[write.stamp.origin] != nil
            let cut: Excuse? = isOutside || isCopied ? excuse(forCut: write, of: record) : nil
            if let excuse = graveyard.excuse(for: key, life: write.life) ?? cut {
                excuses.exempt(.init(key: key, stamp: write.stamp), excuse)
            } else {
                violate(.counter, "\(key) lacks the count or the element of \(write.stamp)")
            }
        }
    }

    /// A compaction waits for no node outside the cluster, or whose copy stands in for it. Such a node's addition may go, but only into a rescued copy.
    private func excuse(forCut write: UserRecord.Field, of record: UserRecord) -> Excuse? {
        guard write.value != .null, record.entries.contains(where: \.isCut) else { return nil }
        let isRescued: Bool = lives.rescued[record.key.text]?.contains { $0.entries.contains(write) } == true
        return isRescued ? .rescued : nil
    }

    /// An increment counts once, unless any assignment has seen it. It may be lost if a delete has ended its life.
    private func checkSum(of increments: [Entry], in record: UserRecord, after assignment: Entry?, among all: [Entry]) {
        let (key, sum): (ByteString, Int64) = (record.key.text, record[Things.count].count)
        let ends: (certain: Stamp, possible: Stamp) = ledger.todos[key]?.ends ?? (.least, .least)
        let counted: Set<Int64> = amounts(of: increments, in: record)
        var seen: Set<Int64> = amounts(of: increments, in: assignment?.record)
        for other in all where assignment != nil && isJoined(other, in: record) {
            seen.formUnion(amounts(of: increments, in: other.record))
        }
        var (least, most): (Int64, Int64) = (assignment?.tally.amount ?? 0, assignment?.tally.amount ?? 0)
        // By how much the sum may differ, and why.
        var excusable: [(stamp: Stamp, excuse: Excuse, change: Int64)] = []
        for entry in increments {
            let amount: Int64 = entry.tally.amount
            guard let share = entry.count else {
                most += amount
                continue
            }
            let contest: Excuse? = graveyard.excuse(for: key, life: share.life)
            if share.life >= ends.certain, !seen.contains(amount) {
                most += amount
            } else if let contest, !seen.contains(amount), record.holds(share) {
                excusable.append((share.stamp, contest, amount))
            }
            let mayBeSeen: Bool = assignment != nil && all.contains { $0.record?.holds(share) ?? true }
            let isDue: Bool = entry.promised.contains(share) && share.life >= ends.possible && !mayBeSeen
            if isDue { least += amount }
            // An assignment subtracts what it has seen, even if the share has lost that since.
            if isDue || mayBeSeen, !counted.contains(amount), share.life >= min(record.since, ends.possible),
                let excuse = contest
            {
                excusable.append((share.stamp, excuse, -amount))
            }
        }
        guard sum < least || sum > most else { return }
        excusable.removeAll { ($0.change < 0) != (sum < least) }
        let room: Int64 = excusable.reduce(0) { $0 + $1.change }
        guard sum < least ? sum >= least + room : sum <= most + room else {
            return violate(
                .counter, "\(key) counts \(sum), and clients have added \(least) to \(most)", of: EncodedRow(record),
                unless: excuse(forDamageTo: record))
        }
        for (stamp, excuse, _) in excusable { excuses.exempt(.init(key: key, stamp: stamp), excuse) }
    }

    /// Whether the record must have the offsets of this assignment, even if that has lost. A sum hides the shares that they
    /// belong to.
    private func isJoined(_ assignment: Entry, in record: UserRecord) -> Bool {
        guard let write = assignment.count, assignment.promised.contains(write), !assignment.isOutside else {
            return false
        }
        let key: ByteString = record.key.text
        return write.life >= ledger.todos[key]?.ends.possible ?? .least && record.holds(write)
            && graveyard.excuse(for: key, life: write.life) == nil
            && !record.entries.contains { $0.dropsEntries && !$0.isCut }
    }

    /// The increments that the shares of a record certainly contain: each total, less its amount, is the total before.
    private func amounts(of increments: [Entry], in record: UserRecord?) -> Set<Int64> {
        var found: Set<Int64> = []
        let writes: [(share: UserRecord.Field, amount: Int64)] = increments.compactMap { entry in
            entry.count.map { ($0, entry.tally.amount) }
        }
        for share in record?.entries.shown ?? [] {
            var total: Int64 = share.value.count
            for (write, amount) in writes.reversed()
            where write.name == share.name && write.life == share.life && write.value.count == total {
                found.insert(amount)
                total -= amount
            }
        }
        // A sum counts only if it is what clients have added.
        for sum in record?.entries ?? [] where sum.isNote {
            let amounts: [Int64] = writes.filter { sum.claims($0.share) }.map(\.amount)
            if amounts.reduce(0, +) == sum.value.count { found.formUnion(amounts) }
        }
        return found
    }

    /// A fault has hit the key, and the record has values from the damaged copy, which has lost its stamps.
    func excuse(forDamageTo record: UserRecord) -> Excuse? {
        guard excuses.forgottenKeys[record.key.text] != nil else { return nil }
        return (record.fields + record.entries).contains { $0.life == .least } ? .lostDisk : nil
    }
}
