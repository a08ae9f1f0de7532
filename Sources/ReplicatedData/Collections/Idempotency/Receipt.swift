internal import Transport

/// What the executions of the requests with one `IdempotencyKey` have done. See DESIGN.md, "Repeated requests".
///
/// A receipt is an ordinary record with a time to live, so nodes of every release replicate it. Each execution writes
/// registers of its own, and a merge keeps them all. They have ids and amounts, and no other value of a record.
package struct Receipt {
    /// What one execution has done to one record.
    struct Effect {
        /// Those of the request.
        let header: Header
        let key: RowKey
        /// That of the record's new registers.
        var stamp: Stamp
        /// That of the receipt's register.
        var receiptStamp: Stamp = .least
        /// The life that the writes belong to.
        var life: Stamp
        /// For one that `isIdle`: that of the record which it has found.
        var since: Stamp = .least
        /// Whether the execution has begun that life.
        var isCreate: Bool = false
        /// The writes to the record, by their places in the request.
        var steps: [(index: Int, status: Replay.Status)] = []
        var increments: [Increment] = []
        /// For an update, the `nameHash` of its values and elements, up to `maxWrittenCount`.
        var written: [UInt16] = []
        /// A hash of what the counters and sets have shown afterwards; 0 in a record that raises no conflicts.
        var mergedDigest: UInt32 = 0
    }

    /// What the effects of one execution share.
    struct Header {
        /// Names the execution. Its stamp cannot, since `clock --restamp` changes that.
        let execution: UInt64
        /// See `IdempotencyKey.fingerprint`.
        let fingerprint: UInt64
        /// See `WriteTerms.writer`.
        let writer: UInt64
        /// The number of writes in the request.
        let writeCount: Int
    }

    /// The sum of an execution's increments of one counter.
    struct Increment {
        let field: ArraySlice<UInt8>
        var amount: Int64
        /// That of the share.
        var life: Stamp
        /// That of the share: at first the one in the header.
        var writer: UInt64
    }

    /// The collection of these records. No declaration can have this name.
    package static let collection: String = "acs_receipts"

    static let prefix: String = collection + "/"

    /// Those of all executions.
    let effects: [Effect]

    /// Whether this is the key of a receipt.
    package static func isKey(_ key: RowKey) -> Bool { key.kind == .record && key.text.utf8.starts(with: prefix.utf8) }

    /// Leaves out the registers that are damaged. A tombstone has no effects.
    init(_ record: UserRecord?) {
        guard let record, !record.isDeleted else {
            effects = []
            return
        }
        effects = record.fields.shown.filter { $0.name != UserRecord.expiryName && $0.stamp != .least }
            .flatMap { (try? Self.effects(in: $0)) ?? [] }
    }

    /// The records that a merge of this receipt may correct.
    package static func repeatedRecords(in record: UserRecord?) -> [RowKey] { duplicates(in: record).keys.sorted() }

    /// For each record that one request has reached several times: those effects, the first one first.
    static func duplicates(in record: UserRecord?) -> [RowKey: [[Effect]]] {
        // The usual receipt has its expiry and one execution.
        guard let record, record.fields.count > 2 else { return [:] }
        return Dictionary(grouping: Receipt(record).effects) { $0.key }.compactMapValues { (all: [Effect]) in
            let requests: [[Effect]] = Dictionary(grouping: all) { $0.header.fingerprint }.values
                .filter { $0.count > 1 }
                .map { $0.sorted { ($0.date, $0.header.execution) < ($1.date, $1.header.execution) } }
            return requests.isEmpty ? nil : requests.sorted { $0[0].header.fingerprint < $1[0].header.fingerprint }
        }
    }
}

extension Receipt.Effect {
    static let maxWrittenCount: Int = 16

    var deletes: Bool { steps.last?.status == .deleted }

    /// Whether it has found nothing to change. Its stamp then has the time 0.
    var isIdle: Bool { stamp.time == .zero }

    /// When it was executed.
    var date: Stamp { isIdle ? receiptStamp : stamp }

    /// The stamp that this repeat stands for. An undo may delete on one node and not on another, and the first one counts.
    /// If that had nothing to do, a delete ends only what had ended before, and a restored life precedes all deletes.
    func date(after first: Self) -> Stamp {
        if first.isIdle, deletes { return first.since }
        if first.isIdle, first.deletes, isCreate { return first.stamp }
        let next: Stamp = deletes ? first.life : first.stamp
        guard deletes != first.deletes, next.time > .zero else { return first.date }
        return next.predecessor
    }

    /// Whether it is an update that has surely not written this value or element.
    func hasLeftAlone(_ field: UserRecord.Field) -> Bool {
        !isCreate && !deletes && field.entryKind != .share && written.count < Self.maxWrittenCount
            && !written.contains(field.nameHash)
    }

    /// The effect with the shares of its increments in other lives. Those of lives that have ended get other writers.
    func movingIncrements(endedBefore since: Stamp, to life: (Receipt.Increment) -> Stamp) -> Self {
        var moved: Self = self
        for (index, old) in increments.enumerated() {
            if old.life < since { moved.increments[index].writer = old.life.revivedWriter(old.writer) }
            moved.increments[index].life = life(moved.increments[index])
        }
        return moved
    }

    /// Whether a node that stores this version has the effect, or has seen it end. A receipt and its records are
    /// separate rows, so an interrupted catch-up may bring one without the other.
    func hasArrived(in record: UserRecord) -> Bool {
        guard record.since <= life else { return true }
        if deletes { return record.isDeleted || record.since >= life }
        return (isCreate ? record.creation(by: header.fingerprint) != nil : hasValues(in: record))
            && increments.allSatisfy { $0.life < record.since || record.includes($0, of: self) }
    }

    /// Whether the effect's life has gone with a collected tombstone. The id may be in use again: a create on a new node
    /// knows of no such delete, so its `since` does not tell.
    ///
    /// - Parameter time: see `WriteTerms.collectedUpTo`.
    func isCollected(upTo time: HybridTime, beside record: UserRecord?) -> Bool {
        guard life.time <= time else { return false }
        guard let record else { return true }
        return record.life != life && !(record.fields + record.entries).contains { $0.life == life }
    }

    /// Records travel whole, so a later register of the same node proves it. Otherwise all values must be overwritten.
    private func hasValues(in record: UserRecord) -> Bool {
        guard !written.isEmpty else { return true }
        let later: [UserRecord.Field] = (record.fields + record.entries).filter { $0.stamp >= stamp }
        return later.contains { $0.stamp.origin == stamp.origin } || Set(later.map(\.nameHash)).isSuperset(of: written)
    }
}

extension UserRecord.Field {
    /// Names a register in a receipt, which must not keep the text of an element.
    var nameHash: UInt16 { UInt16(truncatingIfNeeded: name.withUnsafeBytes { SipHash(key0: 0, key1: 0).hash($0) }) }
}

extension RowKey {
    /// Whether nodes write such records by themselves, for a limited time: conflicts and receipts.
    package var isBookkeeping: Bool { Conflict.isKey(self) || Receipt.isKey(self) }
}
