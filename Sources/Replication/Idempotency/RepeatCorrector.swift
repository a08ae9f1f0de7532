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
    /// Sets or removes a link.
    mutating func link(_ record: RowKey, to receipt: RowKey, as link: RepeatLink?) throws(Failure)
    /// Stores and broadcasts a write of this node.
    mutating func store(correction: EncodedRow, over old: Stored) throws(Failure)
}

/// The state of a link: see `RepeatCorrector`.
package enum RepeatLink: Sendable {
    /// An execution has not reached the record, so each merge may bring it.
    case open
    /// Only an assignment, a create or a delete can call for a further correction.
    case settled
}

/// The changes of one transaction that may call for corrections.
package struct RepeatNews: Sendable {
    fileprivate var links: [(record: RowKey, receipt: RowKey, link: RepeatLink?)] = []
    /// For each record: whether its settled links count too.
    fileprivate var records: [RowKey: Bool] = [:]

    /// No changes.
    package init() {}

    /// Whether there is nothing to do.
    package var isEmpty: Bool { links.isEmpty && records.isEmpty }
    /// Whether links are to be set or removed.
    package var hasLinks: Bool { !links.isEmpty }

    /// Call this for each change of a receipt.
    package mutating func note(receipt key: RowKey, from old: UserRecord?, to new: UserRecord?) {
        let listed: [RowKey: [[Receipt.Effect]]] = Receipt.duplicates(in: new)
        for record in Receipt.duplicates(in: old).keys.sorted() where listed[record] == nil {
            links.append((record, key, nil))
        }
        for record in listed.keys.sorted() {
            links.append((record, key, .open))
            records[record] = records[record] ?? false
        }
    }

    /// Call this for each other record that a merge changes, unless the store has no link at all.
    package mutating func note(merged new: UserRecord, over old: UserRecord?) {
        let isAltered: Bool =
            new.since != old?.since || new.presence != old?.presence
            || !new.entries.lazy.filter(\.isShareTime).elementsEqual((old?.entries ?? []).lazy.filter(\.isShareTime))
        records[new.key] = isAltered || records[new.key] == true
    }
}

extension RepeatCorrector {
    /// Call this after the writes and merges of a transaction. A compaction then never precedes a correction that is due.
    package mutating func correct(_ news: RepeatNews) throws(Failure) {
        for (record, receipt, state) in news.links { try link(record, to: receipt, as: state) }
        for key in news.records.keys.sorted() {
            let receipts: [RowKey] = try receipts(of: key, includingSettled: news.records[key] == true)
            if !receipts.isEmpty { try correct(key, by: receipts) }
        }
    }

    private mutating func correct(_ key: RowKey, by receipts: [RowKey]) throws(Failure) {
        guard let (stored, row) = try latest(key), let record = row.record else { return }
        let terms: WriteTerms = terms(for: key)
        var requests: [[Receipt.Effect]] = []
        for receipt in receipts {
            let listed: [[Receipt.Effect]] = Receipt.duplicates(in: try latest(receipt)?.row.record)[key] ?? []
            let isSettled: Bool = listed.joined().allSatisfy {
                $0.hasArrived(in: record, collectedUpTo: terms.collectedUpTo)
            }
            try link(key, to: receipt, as: listed.isEmpty ? nil : isSettled ? .settled : .open)
            requests += listed
        }
        guard !record.isDeleted else { return }
        let corrected: UserRecord =
            requests.contains { record.isRevived(by: $0) }
            ? record.swept(by: nodeID) : record.correctingIncrements(of: requests, terms.compaction)
        if corrected != record { try store(correction: EncodedRow(corrected), over: stored) }
    }
}
