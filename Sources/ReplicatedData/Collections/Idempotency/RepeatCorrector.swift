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
    var wallReading: WallReading { get }
    var contestedMerges: ContestedMerges { get set }

    /// The record with this key, with all writes that the store knows of.
    mutating func latest(_ key: RowKey) throws(Failure) -> (stored: Stored, row: EncodedRow)?
    /// See `RecordWriter.terms`.
    func terms(for key: RowKey) -> WriteTerms
    /// The stamp of a new life.
    mutating func creation(after earlier: HybridTime) throws(Failure) -> Stamp
    /// The receipts that are linked to this record, in a fixed order.
    func receipts(of record: RowKey, includingSettled: Bool) throws(Failure) -> [RowKey]
    /// The keys of the living records that begin with this text, in a fixed order.
    func keys(startingWith prefix: String) throws(Failure) -> [RowKey]
    /// Sets or removes a link.
    mutating func link(_ record: RowKey, to receipt: RowKey, as link: RepeatLink?) throws(Failure)
    /// Stores and broadcasts a write of this node.
    mutating func store(correction: EncodedRow, over old: Stored) throws(Failure)
    /// See `RowMerger.keep`.
    mutating func keep(_ conflicts: [Conflict], of record: UserRecord) throws(Failure)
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
            if Conflict.isWithdrawn(new), let conflict = old.flatMap(Conflict.init) { note(due: conflict.key) }
            if mayHaveLinks { note(conflict: new) }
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

extension RepeatCorrector {
    /// Call this after the writes and merges of a transaction. A compaction then never precedes a correction that is due.
    package mutating func correct(_ news: RepeatNews) throws(Failure) {
        for (record, receipt, state) in news.links { try link(record, to: receipt, as: state) }
        var replaced: [RowKey: UserRecord] = [:]
        for record in news.replaced.reversed() where news.records[record.key] != nil { replaced[record.key] = record }
        // The receipt of a batch lists all its records.
        var read: [RowKey: [RowKey: [[Receipt.Effect]]]] = [:]
        for (key, isAltered) in news.records.sorted(by: { $0.key < $1.key }) {
            var receipts: [RowKey] = try receipts(of: key, includingSettled: isAltered)
            if !contestedMerges.merges(of: key).isEmpty {
                guard isAltered || !receipts.isEmpty else { continue }
                if !isAltered { receipts = try self.receipts(of: key, includingSettled: true) }
            } else if receipts.isEmpty {
                continue
            }
            guard let record = try latest(key)?.row.record else { continue }
            var requests: [[Receipt.Effect]] = []
            for receipt in receipts {
                if read[receipt] == nil { read[receipt] = Receipt.duplicates(in: try latest(receipt)?.row.record) }
                let listed: [[Receipt.Effect]] = read[receipt]?[key] ?? []
                let isSettled: Bool = listed.joined().allSatisfy { $0.hasArrived(in: record) }
                try link(key, to: receipt, as: listed.isEmpty ? nil : isSettled ? .settled : .open)
                requests += listed
            }
            try correct(record, after: replaced[key], by: requests)
            for effects in requests where !record.marks.isEmpty { try dismissConflicts(of: key, among: effects) }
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
        let versions: [UserRecord] =
            merges.flatMap(\.versions) + [replaced, record].filter(isIncluded).compactMap(\.self)
        let aliases = StampAliases(in: versions, requests: requests)
        let listed: [Conflict] = merges.flatMap(\.listed)
        guard !aliases.isEmpty || !requests.isEmpty else { return try relist(listed, of: record) }

        let remerge = Remerge(versions, in: record, aliases, requests: requests, listed: listed)
        var corrected: UserRecord =
            remerge.changesLife
            ? try remerge.renewed(on: nodeID) { (time) throws(Failure) in try creation(after: time) }
            : remerge.record(terms(for: record.key).compaction)
        let hasMoved: Bool = corrected != record
        if !corrected.isDeleted { corrected = corrected.correctingIncrements(of: corrected.placing(requests, aliases)) }

        func isStanding(_ old: Conflict) -> Bool {
            remerge.conflicts.contains { remerge.isSame($0, old) && ($0.lost, $0.kept) == (old.lost, old.kept) }
        }
        for conflict in listed where !isStanding(conflict) { try withdraw(conflict) }
        let standing: [Conflict] = listed.filter(isStanding)
        let new: [Conflict] = remerge.conflicts.filter { new in !standing.contains { remerge.isSame($0, new) } }
        try relist(standing, of: record)
        try keep(new, of: record)

        if hasMoved { merges.append(ContestedMerges.Merge([EncodedRow(record)], listed: [], at: wallReading)) }
        for index in merges.indices { merges[index].listed.removeAll { !isStanding($0) } }
        // They follow from all these merges, so they are forgotten with the first.
        if !merges.isEmpty { merges[0].listed += new.map(\.copy) }
        contestedMerges.set(merges, of: record.key)
        if corrected != record, let stored = try latest(record.key)?.stored {
            try store(correction: EncodedRow(corrected), over: stored)
        }
    }

    private mutating func withdraw(_ conflict: Conflict) throws(Failure) {
        guard let (stored, row) = try latest(conflict.ownKey), let own = row.record, Conflict(own) != nil else {
            return
        }
        try store(correction: EncodedRow(Conflict.withdrawal(of: own, by: nodeID)), over: stored)
    }

    /// A value may have lost to a repeat on one node, and to another write on this one.
    private mutating func relist(_ conflicts: [Conflict], of record: UserRecord) throws(Failure) {
        for conflict in conflicts where Conflict.isWithdrawn(try latest(conflict.ownKey)?.row.record) {
            try keep([conflict], of: record)
        }
    }

    /// The value of a request is no conflict if the winner had seen any execution. Otherwise it is listed once, for the last.
    private mutating func dismissConflicts(of key: RowKey, among effects: [Receipt.Effect]) throws(Failure) {
        var standing: [Conflict] = []
        for effect in effects.reversed() {
            for own in try keys(startingWith: Conflict.keyPrefix(of: key.collection, at: effect.stamp.time)) {
                guard let (stored, row) = try latest(own), let record = row.record, let conflict = Conflict(record),
                    conflict.key == key, conflict.stamp == effect.stamp, !conflict.isAssignment
                else { continue }
                let others: [Stamp] = effect.equals(for: conflict, among: effects)
                guard
                    others.contains(where: { other in
                        conflict.seen.contains { $0.origin == other.origin && $0 >= other }
                    })
                        || standing.contains(where: { $0.field == conflict.field && others.contains($0.stamp) })
                else {
                    standing.append(conflict)
                    continue
                }
                let next = Stamp(time: record.latestStamp.time.successor, origin: nodeID)
                if let blank = try? record.applying(conflict.dismissal.changes, at: next, terms(for: own)) {
                    try store(correction: EncodedRow(blank), over: stored)
                }
            }
        }
    }
}

extension Receipt.Effect {
    /// The other executions that stand for this one. The conflict of a counter or a set also stands for earlier writes of
    /// its side.
    fileprivate func equals(for conflict: Conflict, among effects: [Self]) -> [Stamp] {
        let isMerging: Bool = conflict.lost.type == .json || increments.contains { $0.field == conflict.field }
        return effects.filter { $0.stamp != stamp && $0.stamp.time > .zero }
            .filter { !isMerging || $0.mergedDigest == mergedDigest }.map(\.stamp)
    }
}

extension UserRecord {
    /// The requests with their increments in the lives to which corrections have moved them.
    fileprivate func placing(_ requests: [[Receipt.Effect]], _ earlier: StampAliases) -> [[Receipt.Effect]] {
        guard hasAliases else { return requests }
        let own = StampAliases(in: [self])
        return requests.map { effects in
            effects.map { (effect: Receipt.Effect) -> Receipt.Effect in
                effect.movingIncrements { (increment: Receipt.Increment) -> Stamp in
                    let share: Field? = entries.shown(EntryKind.share.name(increment.field, effect.header.writer))
                    guard let life = share?.life, earlier.life(own[life]) == earlier.life(increment.life) else {
                        return increment.life
                    }
                    return life
                }
            }
        }
    }
}
