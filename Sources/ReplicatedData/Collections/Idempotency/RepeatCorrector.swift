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

    /// The record with this key, with all writes that the store knows of.
    mutating func latest(_ key: RowKey) throws(Failure) -> (stored: Stored, row: EncodedRow)?
    /// See `RecordWriter.terms`.
    func terms(for key: RowKey) -> WriteTerms
    /// The receipts that are linked to this record, in a fixed order.
    func receipts(of record: RowKey, includingSettled: Bool) throws(Failure) -> [RowKey]
    /// The keys of the living records that begin with this text, in a fixed order.
    func keys(startingWith prefix: String) throws(Failure) -> [RowKey]
    /// Sets or removes a link.
    mutating func link(_ record: RowKey, to receipt: RowKey, as link: RepeatLink?) throws(Failure)
    /// Stores and broadcasts a write of this node.
    mutating func store(correction: EncodedRow, over old: Stored) throws(Failure)
    /// Lists the values of a record that a correction is about to delete.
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

    package init() {}

    /// Whether there is nothing to do.
    package var isEmpty: Bool { links.isEmpty && records.isEmpty }
    /// Whether links are to be set or removed.
    package var hasLinks: Bool { !links.isEmpty }

    /// Call this for each change of a receipt.
    package mutating func note(receipt key: RowKey, from old: UserRecord?, to new: UserRecord?) {
        let listed: [RowKey] = Receipt.repeatedRecords(in: new)
        for record in Set(Receipt.repeatedRecords(in: old)).subtracting(listed).sorted() {
            links.append((record, key, nil))
        }
        for record in listed {
            links.append((record, key, .open))
            records[record] = records[record] ?? false
        }
    }

    /// Call this for each other record that a merge changes, unless the store has no link at all.
    package mutating func note(merged new: UserRecord, over old: UserRecord?) {
        guard !Conflict.isKey(new.key) else { return note(conflict: new) }
        let isAltered: Bool =
            new.since != old?.since || new.presence != old?.presence
            || !new.entries.lazy.filter(\.isShareTime).elementsEqual((old?.entries ?? []).lazy.filter(\.isShareTime))
        records[new.key] = isAltered || records[new.key] == true
    }

    /// The same for the record of a conflict that this node has found.
    package mutating func note(conflict record: UserRecord) {
        if let conflict = Conflict(record) { records[conflict.key] = true }
    }
}

extension RepeatCorrector {
    /// Call this after the writes and merges of a transaction. A compaction then never precedes a correction that is due.
    package mutating func correct(_ news: RepeatNews) throws(Failure) {
        for (record, receipt, state) in news.links { try link(record, to: receipt, as: state) }
        // The receipt of a batch lists all its records.
        var read: [RowKey: [RowKey: [[Receipt.Effect]]]] = [:]
        for key in news.records.keys.sorted() {
            let receipts: [RowKey] = try receipts(of: key, includingSettled: news.records[key] == true)
            for receipt in receipts where read[receipt] == nil {
                read[receipt] = Receipt.duplicates(in: try latest(receipt)?.row.record)
            }
            if !receipts.isEmpty { try correct(key, by: receipts.map { ($0, read[$0]?[key] ?? []) }) }
        }
    }

    private mutating func correct(_ key: RowKey, by receipts: [(key: RowKey, requests: [[Receipt.Effect]])])
        throws(Failure)
    {
        guard let (stored, row) = try latest(key), let record = row.record else { return }
        var requests: [[Receipt.Effect]] = []
        for (receipt, listed) in receipts {
            let isSettled: Bool = listed.joined().allSatisfy { $0.hasArrived(in: record) }
            try link(key, to: receipt, as: listed.isEmpty ? nil : isSettled ? .settled : .open)
            requests += listed
        }
        for effects in requests where !record.marks.isEmpty { try dismissConflicts(of: record, among: effects) }
        guard !record.isDeleted else { return }
        if let effects = requests.first(where: { record.isRevived(by: $0) }) {
            let tombstone: UserRecord = record.swept(by: nodeID)
            try keep(record.conflicts(besides: effects.map(\.stamp), endedBy: tombstone), of: record)
            return try store(correction: EncodedRow(tombstone), over: stored)
        }
        let corrected: UserRecord = record.correctingIncrements(of: requests)
        if corrected != record { try store(correction: EncodedRow(corrected), over: stored) }
        try dismissAssignments(in: corrected, among: requests.joined())
    }

    /// An assignment that has met only repeats has met no increment, once these are taken back.
    private mutating func dismissAssignments(in corrected: UserRecord, among effects: some Sequence<Receipt.Effect>)
        throws(Failure)
    {
        let counters: Set<ArraySlice<UInt8>> = Set(effects.flatMap { $0.increments.map(\.field) })
        for name in counters.sorted(by: { $0.lexicographicallyPrecedes($1) }) {
            guard let stamp = corrected.undisturbedAssignment(of: name) else { continue }
            let found: [RowKey] = try keys(
                startingWith: Conflict.keyPrefix(of: corrected.key.collection, at: stamp.time))
            try dismiss(found) { $0.isAssignment && $0.key == corrected.key && $0.field == name }
        }
    }

    private mutating func dismissConflicts(of merged: UserRecord, among effects: [Receipt.Effect]) throws(Failure) {
        var found: [RowKey] = []
        for effect in effects {
            found += try keys(startingWith: Conflict.keyPrefix(of: merged.key.collection, at: effect.stamp.time))
        }
        try dismiss(found) { $0.key == merged.key && !$0.isAssignment && merged.isRedundant($0, among: effects) }
    }

    /// Takes the keys of the conflicts' own records.
    private mutating func dismiss(_ found: [RowKey], where isRedundant: (Conflict) -> Bool) throws(Failure) {
        for own in found {
            guard let (stored, row) = try latest(own), let record = row.record, let conflict = Conflict(record),
                isRedundant(conflict)
            else { continue }
            let next = Stamp(time: record.latestStamp.time.successor, origin: nodeID)
            if let blank = try? record.applying(conflict.dismissal.changes, at: next, terms(for: own)) {
                try store(correction: EncodedRow(blank), over: stored)
            }
        }
    }
}

extension UserRecord {
    /// Whether a conflict of this record only stems from the repeat of a request with these effects. The last execution
    /// stands for all, and it is no conflict either if the write that has beaten it had seen an earlier one.
    fileprivate func isRedundant(_ conflict: Conflict, among effects: [Receipt.Effect]) -> Bool {
        guard let lost = effects.first(where: { $0.stamp == conflict.stamp }), let last = effects.last else {
            return false
        }
        // The conflict of a counter or a set also stands for earlier writes of its side.
        let isMerging: Bool = conflict.lost.type == .json || lost.increments.contains { $0.field == conflict.field }
        return effects.contains { (other: Receipt.Effect) -> Bool in
            other.stamp != lost.stamp && (hasMark(for: other.stamp) || other.stamp == last.stamp)
                && (!isMerging || other.mergedDigest == lost.mergedDigest)
        }
    }
}
