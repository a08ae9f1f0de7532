package import ACSReplicatedData
internal import Transport

/// The corrections of repeated requests, without the mechanisms that are off.
extension MemoryReplica: RepeatCorrector {
    /// Call this after writes and merges.
    mutating func correctRepeats() {
        let news: RepeatNews = exchange(&repeatNews, with: RepeatNews())
        if !news.isEmpty { correct(news) }
    }

    /// See the protocol.
    package var wallReading: WallReading { correctionTime.forWrite(arrivedAt: oldestArrival) }

    /// See the protocol.
    package var timeBeforeCreate: HybridTime { gc.timeBeforeCreate(by: nodeID, at: correctionTime) }

    package func latest(_ key: RowKey) -> (stored: EncodedRow, row: EncodedRow)? { self[key].map { ($0, $0) } }

    package func terms(for key: RowKey) -> WriteTerms {
        var result: WriteTerms = terms
        if key.isBookkeeping { result.keepsHistory = false }
        if !without.contains(.collectedKeys) { result.collectedUpTo = gc.collectedUpTo(key) }
        return result
    }

    package func receipts(of record: RowKey, includingSettled: Bool) -> [RowKey] {
        (repeatLinks[record] ?? [:]).filter { includingSettled || $0.value == .open }.keys.sorted()
    }

    /// See the protocol. It is asked only for conflicts, which all have a time to live.
    package func keys(startingWith prefix: String) -> [RowKey] {
        expiries.keys.filter { $0.text.utf8.starts(with: prefix.utf8) }.sorted()
    }

    /// See the protocol. The model never forgets one.
    package func displaced(_ id: DisplacedVersion.ID) -> EncodedRow? { displacedRows[id] }

    package mutating func link(_ record: RowKey, to receipt: RowKey, as link: RepeatLink?) {
        repeatLinks[record, default: [:]][receipt] = link
        if repeatLinks[record]?.isEmpty == true { repeatLinks[record] = nil }
    }

    package mutating func store(correction: EncodedRow, over old: EncodedRow) {
        let isOff: Bool = without.contains(correction.header.isDeleted ? .repeatedDelete : .corrections)
        guard Conflict.isKey(correction.key) ? !without.contains(.repeatedConflicts) : !isOff else { return }
        if correction.header.presenceStamp != old.header.presenceStamp {
            gc.noteSuperseded(old.header, at: correctionTime)
            noteWrite(of: correction, over: old, at: correctionTime)
        }
        writtenByMerges.append(put(correction).withDelta(from: old))
    }

    package mutating func keep(_ conflict: Conflict, of versions: [UserRecord], at wall: WallReading) {
        if !without.contains(.repeatedDelete) { _ = keep([conflict], of: versions, at: wall) }
    }
}

extension EncodedRow {
    /// See `Mechanism.shareTimes`.
    var withoutShareTimes: EncodedRow {
        guard let record else { return self }
        return EncodedRow(
            UserRecord(
                key: key, presence: record.presence, since: record.since, fields: record.fields,
                entries: record.entries.filter { !$0.isShareTime }, marks: record.marks))
    }
}
