internal import Transport

/// What a node's writes of records depend on, besides the record.
package struct WriteTerms: Sendable {
    /// The share that this node's increments go to. The node must have the latest version of each such share.
    package var writer: UInt64
    /// See `ReplicaGC.collectedUpTo`.
    package var collectedUpTo: HybridTime
    /// Whether a first create gets a mark too, as all later writes do. A history takes a version without marks for one
    /// that may hide other writes.
    package var keepsHistory: Bool
    /// `off` until every replica can carry notes.
    package var compaction: Compaction
    /// What the write has to keep to.
    package var limits: RecordLimits

    package init(
        writer: UInt64, collectedUpTo: HybridTime = .zero, keepsHistory: Bool = false,
        compaction: Compaction = .off, limits: RecordLimits = .standard
    ) {
        self.writer = writer
        (self.collectedUpTo, self.keepsHistory) = (collectedUpTo, keepsHistory)
        self.compaction = compaction
        self.limits = limits
    }
}

/// What one write does to the fields of a record. Fields that it does not name stay as they are.
package struct FieldChanges: Sendable {
    /// A change of a field that merges with concurrent ones.
    package enum Operation: Sendable {
        /// The result on this node must lie within the range, or closer to it than before.
        case add(Int64, within: ClosedRange<Int64>)
        case edit(adding: StringSet, removing: StringSet)
    }

    /// Their names differ.
    package var values: [RecordWrite.Value]
    /// For fields that are not among `values`.
    package var operations: [(name: ArraySlice<UInt8>, operation: Operation)] = []
    /// The fields that are sets. A value for one of them writes its difference from what the record shows.
    package var sets: [ArraySlice<UInt8>] = []

    package init(_ values: [RecordWrite.Value] = []) { self.values = values }
}

/// The versions that a node's own writes make. Each `stamp` must be later than all in the record.
extension UserRecord {
    /// A new life with only its defaults. It ends the lives of `old`, and those of collected records. It does not end
    /// that of a concurrent create.
    package convenience init(
        creating key: RowKey, atMilliseconds: Int64, defaults: [RecordWrite.Value] = [], over old: UserRecord?,
        at stamp: Stamp, _ terms: WriteTerms
    ) {
        let ended: Stamp = Self.end(of: old, collectedUpTo: terms.collectedUpTo, before: stamp)
        self.init(
            key: key, presence: Register(.created(atMilliseconds: atMilliseconds), stamp),
            since: ended,
            fields: defaults.map {
                Field(name: $0.name, value: $0.value, stamp: .least, life: stamp)
            },
            marks: old?.marksAfterEnd(by: stamp)
                ?? (terms.keepsHistory ? [Stamp(time: .zero, origin: stamp.origin)] : []))
    }

    /// The tombstone that ends this record.
    package func deleted(at stamp: Stamp) -> UserRecord {
        UserRecord(key: key, presence: Register(.deleted, stamp), marks: marksAfterEnd(by: stamp))
    }

    /// `nil`: there is no register to write.
    package func applying(_ changes: FieldChanges, at stamp: Stamp, _ terms: WriteTerms) throws(FieldRejection)
        -> UserRecord?
    {
        // A damaged record has lost its stamps, and any sound copy ends its life.
        let life: Stamp = self.life != .least ? self.life : stamp
        var (plain, new): ([Field], [Field]) = ([], [])
        plain.reserveCapacity(changes.values.count)
        func edit(_ name: ArraySlice<UInt8>, _ adding: Set<ArraySlice<UInt8>>, _ removing: Set<ArraySlice<UInt8>>)
            throws(FieldRejection)
        {
            // `checkRoom` would reject these too, but only after all entries were made and sorted.
            let cannotFit: Bool =
                adding.count > max(terms.limits.entryCount, entries.count)
                || new.count + removing.count - entries.count > max(terms.limits.entryCount, RecordLimits.maxListCount)
            if cannotFit { throw FieldRejection(name, .tooManyEntries) }
            for element in adding.union(removing) {
                let value: FieldValue = removing.contains(element) ? .null : FieldValue(.boolean(true))
                new.append(Field(name: EntryKind.element.name(name, element), value: value, stamp: stamp, life: life))
            }
        }
        for (name, value) in changes.values {
            if changes.sets.contains(name), let (adding, removing) = difference(of: name, to: value) {
                try edit(name, adding, removing)
                continue
            }
            plain.append(Field(name: name, value: value, stamp: stamp, life: life))
            for share in entries.shown(.share, of: name) {
                let offset: ArraySlice<UInt8> = EntryKind.offset.name(name, share.suffix)
                new.append(Field(name: offset, value: share.value, stamp: stamp, life: share.life))
            }
            if hasNotes { new += offsetsOfSums(of: name, at: stamp) }
            if !entries.isEmpty { new += shareTimes(of: name, assignedAt: stamp) }
        }
        for (name, operation) in changes.operations {
            switch operation {
            case .add(let amount, let range):
                new.append(try share(of: name, adding: amount, within: range, stamp, life, terms.writer))
            case .edit(let adding, let removing): try edit(name, adding.elements, removing.elements)
            }
        }
        guard !plain.isEmpty || !new.isEmpty else { return nil }
        let marks: [Stamp] = marksAfterWriting(plain, entries: new, by: stamp, terms)
        let seen: [Field] = new.isEmpty ? [] : seenNotes(for: new, at: stamp, life: life, terms.compaction)
        let result: UserRecord = writing(plain, entries: seen.isEmpty ? new : new + seen, marks: marks)
        try checkRoom(for: new, in: result, terms.limits)
        return result
    }

    /// `nil` if one of the two values cannot be written element by element.
    private func difference(of name: ArraySlice<UInt8>, to value: FieldValue)
        -> (adding: Set<ArraySlice<UInt8>>, removing: Set<ArraySlice<UInt8>>)?
    {
        func set(_ value: FieldValue) -> Set<ArraySlice<UInt8>>? { value == .null ? [] : StringSet(value)?.elements }
        guard let old = set(self[name]), let new = set(value),
            old.symmetricDifference(new).allSatisfy({ $0.count <= StringSet.maxElementBytes })
        else { return nil }
        return (new.subtracting(old), old.subtracting(new))
    }

    /// A share stays in the life in which it began. Otherwise it would carry increments over a delete of that life.
    private func share(
        of name: ArraySlice<UInt8>, adding amount: Int64, within range: ClosedRange<Int64>, _ stamp: Stamp,
        _ life: Stamp, _ writer: UInt64
    ) throws(FieldRejection) -> Field {
        let own: ArraySlice<UInt8> = EntryKind.share.name(name, writer)
        let old: Field? = entries.shown(own)
        let result: Int128 = Int128(self[name].count) + Int128(amount)
        if amount < 0, result < range.lowerBound { throw FieldRejection(name, .below(range.lowerBound)) }
        if amount > 0, result > range.upperBound { throw FieldRejection(name, .above(range.upperBound)) }
        if let old, contribution(of: old, base: fields.shown(name)).addingReportingOverflow(amount).overflow {
            throw FieldRejection(name, amount < 0 ? .below(.min) : .above(.max))
        }
        let total: FieldValue = FieldValue(.integer((old?.value.count ?? 0) &+ amount))
        return Field(name: own, value: total, stamp: stamp, life: old?.life ?? life)
    }

    /// A full record refuses only new elements. It still takes increments, and removals of the elements that a set has.
    private func checkRoom(for new: [Field], in result: UserRecord, _ limits: RecordLimits) throws(FieldRejection) {
        var grown: Set<ArraySlice<UInt8>> = []
        var bases: [ArraySlice<UInt8>: StringSet] = [:]
        let isFull: Bool = result.entryCount > limits.entryCount
        for entry in new where entry.entryKind == .element {
            let name: ArraySlice<UInt8> = entry.fieldName
            if isFull, entries.shown(entry.name) == nil {
                let base: StringSet = bases[name] ?? fields.shown(name).flatMap { StringSet($0.value) } ?? StringSet()
                bases[name] = base
                guard entry.value == .null, base[entry.suffix] else { throw FieldRejection(name, .tooManyEntries) }
            }
            if grown.insert(name).inserted, case let size = result[name].bytes.count, size > limits.setBytes,
                size > self[name].bytes.count
            {
                throw FieldRejection(name, .tooLarge)
            }
        }
    }
}
