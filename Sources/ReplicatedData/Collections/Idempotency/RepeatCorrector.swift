package import Transport

/// What the corrections of repeated requests need of a store, within one transaction.
///
/// A receipt may come before the executions that it lists. So the store keeps *links* from each record to the receipts that
/// list it twice. They are as durable as the rows, and go with their receipts.
package protocol RepeatCorrector {
    /// A record as the store has it.
    associatedtype Stored
    associatedtype Failure: Error

    var nodeID: NodeID { get }
    /// As for the oldest write that waits, since its stamp has to follow those of corrections.
    var wallReading: WallReading { get }
    var contestedMerges: ContestedMerges { get set }
    /// See `ReplicaGC.timeBeforeCreate`.
    var timeBeforeCreate: HybridTime { get }

    /// The record with this key, with all writes that the store knows of.
    mutating func latest(_ key: RowKey) throws(Failure) -> (stored: Stored, row: EncodedRow)?
    /// See `RecordWriter.terms`.
    func terms(for key: RowKey) -> WriteTerms
    /// The receipts that are linked to this record, in a fixed order.
    func receipts(of record: RowKey, includingSettled: Bool) throws(Failure) -> [RowKey]
    /// The keys of the living records that begin with this text, in a fixed order.
    func keys(startingWith prefix: String) throws(Failure) -> [RowKey]
    /// The row of one of the `RecordPlan.displaced`, while the store keeps it.
    func displaced(_ id: DisplacedVersion.ID) throws(Failure) -> EncodedRow?
    /// Sets or removes a link.
    mutating func link(_ record: RowKey, to receipt: RowKey, as link: RepeatLink?) throws(Failure)
    /// Stores and broadcasts a write of this node.
    mutating func store(correction: EncodedRow, over old: Stored) throws(Failure)
    /// See `RowMerger.keep`. The last of the versions is the stored one, which is rescued if the list has no room.
    mutating func keep(_ conflict: Conflict, of versions: [UserRecord], at wall: WallReading) throws(Failure)
}

/// The state of a link: see `RepeatCorrector`.
package enum RepeatLink: Sendable {
    /// An execution has not reached the record, so each merge may bring it.
    case open
    /// Only an assignment, a create, a delete or a conflict can call for a further correction.
    case settled
}

/// The changes of one transaction that may call for corrections.
package struct RepeatNews: Sendable {
    fileprivate var links: [(record: RowKey, receipt: RowKey, link: RepeatLink?)] = []
    /// For each record: whether its settled links count too.
    fileprivate var records: [RowKey: Bool] = [:]
    /// The versions that merges have replaced, in their order.
    fileprivate var replaced: [UserRecord] = []
    /// Whether there is work for a store without any link.
    package private(set) var isUrgent: Bool = false

    package init() {}

    /// The records that a merge has changed, and that may need a correction.
    package var mergedKeys: Set<RowKey> { Set(replaced.lazy.map(\.key).filter { records[$0] != nil }) }
    /// Whether there is nothing to do.
    package var isEmpty: Bool { links.isEmpty && records.isEmpty }

    /// Call this for each change of a receipt.
    package mutating func note(receipt key: RowKey, from old: UserRecord?, to new: UserRecord?) {
        let listed: [RowKey] = Receipt.repeatedRecords(in: new)
        for record in Set(Receipt.repeatedRecords(in: old)).subtracting(listed).sorted() {
            links.append((record, key, nil))
        }
        isUrgent = isUrgent || !listed.isEmpty
        for record in listed {
            links.append((record, key, .open))
            records[record] = records[record] ?? false
        }
    }

    /// Call this for each other record that a merge changes.
    package mutating func note(merged new: UserRecord, over old: UserRecord?, mayHaveLinks: Bool) {
        guard !Conflict.isKey(new.key) else {
            if mayHaveLinks { note(conflict: Conflict.isWithdrawn(new) ? old ?? new : new) }
            return
        }
        // A node that has a write, and lacks the receipt before it, replaces that write without a contest.
        if let old { replaced.append(old) }
        guard mayHaveLinks else { return }
        let isAltered: Bool =
            new.since != old?.since || new.presence != old?.presence
            || !new.entries.lazy.filter(\.isShareTime).elementsEqual((old?.entries ?? []).lazy.filter(\.isShareTime))
        records[new.key] = isAltered || records[new.key] == true
    }

    /// The same for the record of a conflict that this node has found, unless the store has no link at all.
    package mutating func note(conflict record: UserRecord) {
        if let conflict = Conflict(record) { records[conflict.key] = true }
    }

    /// Has the record corrected by all that is known of it.
    package mutating func note(due key: RowKey) {
        records[key] = true
        isUrgent = true
    }
}

/// A repeat, the first execution of its request, and the row of its `DisplacedVersion`.
private typealias Displacement = (effect: Receipt.Effect, first: Receipt.Effect, row: EncodedRow)

extension RepeatCorrector {
    /// Call this after the writes and merges of a transaction. A compaction then never precedes a correction that is due.
    package mutating func correct(_ news: RepeatNews) throws(Failure) {
        for (record, receipt, state) in news.links { try link(record, to: receipt, as: state) }
        var replaced: [RowKey: UserRecord] = [:]
        for record in news.replaced.reversed() where news.records[record.key] != nil { replaced[record.key] = record }
        // The receipt of a batch lists all its records.
        var read: [RowKey: [RowKey: [[Receipt.Effect]]]] = [:]
        for (key, isAltered) in news.records.sorted(by: { $0.key < $1.key }) {
            let open: [RowKey] = try receipts(of: key, includingSettled: false)
            guard isAltered || !open.isEmpty else { continue }
            let isContested: Bool = !contestedMerges.merges(of: key).isEmpty
            let receipts: [RowKey] = isAltered || isContested ? try receipts(of: key, includingSettled: true) : open
            guard isContested || !receipts.isEmpty, let record = try latest(key)?.row.record else { continue }
            let wasOpen: Set<RowKey> = Set(open)
            var requests: [[Receipt.Effect]] = []
            for receipt in receipts {
                if read[receipt] == nil { read[receipt] = Receipt.duplicates(in: try latest(receipt)?.row.record) }
                let listed: [[Receipt.Effect]] = read[receipt]?[key] ?? []
                let isSettled: Bool = listed.joined().allSatisfy { $0.hasArrived(in: record) }
                if listed.isEmpty || isSettled == wasOpen.contains(receipt) {
                    try link(key, to: receipt, as: listed.isEmpty ? nil : isSettled ? .settled : .open)
                }
                requests += listed
            }
            for receipt in receipts {
                for effects in read[receipt]?[key] ?? [] { try withdrawConflicts(of: key, among: effects, in: receipt) }
            }
            try correct(record, after: replaced[key], by: requests)
        }
    }

    /// `replaced`: the record before the merges of this transaction.
    private mutating func correct(_ record: UserRecord, after replaced: UserRecord?, by requests: [[Receipt.Effect]])
        throws(Failure)
    {
        // A rollback, a rescue or a collected tombstone may have taken a version away.
        func isIncluded(_ version: UserRecord?) -> Bool { version.map(record.merged) == record }
        let oldest: Int64 = wallReading.milliseconds - ContestedMerges.lifeMilliseconds
        var merges: [ContestedMerges.Merge] = contestedMerges.merges(of: record.key).filter { merge in
            merge.milliseconds > oldest && merge.versions.allSatisfy(isIncluded)
        }
        let displaced: [Displacement] = try displacements(by: requests).filter { isIncluded($0.row.record) }
        // They are remembered like merges, since conflicts follow from them.
        let unknown: [EncodedRow] = displaced.map(\.row).filter { row in !merges.contains { $0.has(row) } }
        merges.insert(contentsOf: unknown.map { ContestedMerges.Merge([$0], listed: [], at: wallReading) }, at: 0)
        // A delete that has seen that version may lie behind a repeated one, so it must bring no life back.
        let before: UserRecord? = replaced?.isDeleted == true || replaced?.since == record.since ? replaced : nil
        let versions: [UserRecord] =
            merges.flatMap(\.versions) + [before, record].filter(isIncluded).compactMap(\.self)
        let aliases = StampAliases(in: versions, requests: requests)
        let listed: [Conflict] = merges.flatMap(\.listed)
        guard !aliases.isEmpty || !requests.isEmpty || listed.contains(where: \.isAssignment) else { return }

        let remerge = Remerge(versions, in: record, aliases, requests: requests, listed: listed)
        let compaction: Compaction = terms(for: record.key).compaction
        // A new life has to reach all replicas long before a watermark covers it.
        let age = Int64(min(compaction.retention / Duration.milliseconds(2), Double(Stamp.maxMilliseconds)))
        let earliest: HybridTime = max(
            timeBeforeCreate, HybridTime(milliseconds: max(wallReading.stampMilliseconds - age, 0)))
        var corrected: UserRecord =
            remerge.changesLife ? remerge.renewed(on: nodeID, after: earliest) : remerge.record(compaction)
        let hasMoved: Bool = corrected != record
        if !corrected.isDeleted { corrected = corrected.correctingIncrements(of: corrected.placing(requests, aliases)) }

        let executions: [Stamp: [Receipt.Effect]] = Dictionary(
            requests.flatMap { effects in effects.map { ($0.stamp, effects) } }, uniquingKeysWith: { first, _ in first }
        )
        var right: [Conflict] = remerge.conflicts.filter { !$0.wasSeen(among: executions[$0.stamp] ?? []) }
        for (effect, first, row) in displaced where aliases.meetsSuccessor(effect, of: first, in: versions) {
            right += row.record?.conflicts(withWriteAt: effect.stamp, in: record) ?? []
        }
        func isStanding(_ old: Conflict) -> Bool {
            right.contains { remerge.isSame($0, old) && ($0.lost, $0.kept) == (old.lost, old.kept) }
        }
        for conflict in listed where !isStanding(conflict) { try withdraw(conflict.ownKey) }
        var new: [Conflict] = []
        // A stamp of now would advance the clock before the writes that wait.
        let arrived: WallReading = wallReading.forWrite(arrivedAt: record.latestStamp.time.milliseconds)
        for conflict in right {
            let keys: [RowKey] =
                [conflict.ownKey] + conflict.twins(among: executions[conflict.stamp] ?? []).map(\.ownKey)
            var found: [UserRecord] = []
            for own in keys { found += [try latest(own)?.row.record].compactMap(\.self) }
            // Another node may have withdrawn a conflict that was none in its own merges.
            let isNew: Bool = !listed.contains { remerge.isSame($0, conflict) && isStanding($0) }
            let lacksReceipt: Bool =
                executions[conflict.stamp] == nil && found.contains(where: Conflict.isWithdrawnForSiteReceipt)
            if found.allSatisfy(Conflict.isWithdrawn), !lacksReceipt, isNew || !found.isEmpty {
                try keep(conflict, of: versions, at: arrived)
            }
            if isNew { new.append(conflict) }
        }

        if hasMoved { merges.append(ContestedMerges.Merge([EncodedRow(record)], listed: [], at: wallReading)) }
        for index in merges.indices { merges[index].listed.removeAll { !isStanding($0) } }
        // They follow from all these merges, so they are forgotten with the first.
        if !merges.isEmpty { merges[0].listed += new.map(\.copy) }
        contestedMerges.set(merges, of: record.key)
        if corrected != record, let stored = try latest(record.key)?.stored {
            try store(correction: EncodedRow(corrected), over: stored)
        }
    }

    /// What this node's repeats have replaced, the oldest first.
    private func displacements(by requests: [[Receipt.Effect]]) throws(Failure) -> [Displacement] {
        var found: [Displacement] = []
        for effects in requests {
            for effect in effects.dropFirst() where effect.receiptStamp.origin == nodeID {
                let id = DisplacedVersion.ID(time: effect.receiptStamp.time, record: effect.key)
                if let row = try displaced(id) { found.append((effect, effects[0], row)) }
            }
        }
        return found.sorted { $0.effect.date < $1.effect.date }
    }

    private mutating func withdraw(_ key: RowKey, forSiteReceipt: Bool = false) throws(Failure) {
        guard let (stored, row) = try latest(key), let own = row.record, Conflict(own) != nil else { return }
        let tombstone: UserRecord = Conflict.withdrawal(of: own, by: nodeID, forSiteReceipt: forSiteReceipt)
        try store(correction: EncodedRow(tombstone), over: stored)
    }

    /// The value of a request is no conflict if the winner had seen any execution. Otherwise it is listed once, for the last.
    private mutating func withdrawConflicts(of key: RowKey, among effects: [Receipt.Effect], in receipt: RowKey)
        throws(Failure)
    {
        var needless: Set<RowKey> = []
        for effect in effects.reversed() {
            for own in try keys(startingWith: Conflict.keyPrefix(of: key.collection, at: effect.stamp.time)) {
                guard let conflict = try latest(own)?.row.record.flatMap(Conflict.init), conflict.key == key else {
                    continue
                }
                if needless.contains(own) || conflict.wasSeen(among: effects) {
                    try withdraw(own, forSiteReceipt: receipt.site != key.site)
                } else if conflict.stamp == effect.stamp {
                    needless.formUnion(conflict.twins(among: effects).map(\.ownKey))
                }
            }
        }
    }
}

extension Conflict {
    /// The same conflict for each other execution of its request. That of a counter or a set also stands for earlier writes
    /// of its side.
    fileprivate func twins(among effects: [Receipt.Effect]) -> [Conflict] {
        guard let own = effects.first(where: { $0.stamp == stamp }) else { return [] }
        let isMerging: Bool = lost.type == .json || own.increments.contains { $0.field == field }
        return effects.filter { $0.stamp != stamp && !$0.isIdle }
            .filter { !isMerging || $0.mergedDigest == own.mergedDigest }
            .map { Conflict(key: key, field: field, lost: lost, kept: kept, stamp: $0.stamp) }
    }

    /// Whether the winner had seen another execution.
    fileprivate func wasSeen(among effects: [Receipt.Effect]) -> Bool {
        twins(among: effects).contains { twin in seen.contains { $0.origin == twin.stamp.origin && $0 >= twin.stamp } }
    }
}

extension UserRecord {
    /// The requests with their increments in the lives to which corrections have moved them.
    fileprivate func placing(_ requests: [[Receipt.Effect]], _ earlier: StampAliases) -> [[Receipt.Effect]] {
        guard hasAliases else { return requests }
        let own = StampAliases(in: [self])
        return requests.map { effects in
            effects.map { (effect: Receipt.Effect) -> Receipt.Effect in
                effect.movingIncrements(endedBefore: since) { (increment: Receipt.Increment) -> Stamp in
                    let share: Field? = entries.shown(EntryKind.share.name(increment.field, increment.writer))
                    guard let life = share?.life, earlier.life(own[life]) == earlier.life(increment.life) else {
                        return increment.life
                    }
                    return life
                }
            }
        }
    }
}
