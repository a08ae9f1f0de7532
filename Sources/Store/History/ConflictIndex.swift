internal import ACSReplicatedData
internal import ACSRuntime

/// Finds the conflicts of a record. It is only in memory, and names at least the conflicts that any new snapshot has. A
/// reader checks each one against its own record. See DESIGN.md, "The conflicts of a record".
final class ConflictIndex: Sendable {
    /// One conflict of one record.
    struct Entry: Hashable, Sendable {
        /// The hash of the record's key, which takes less memory than the key.
        fileprivate let record: Int
        /// The id of the conflict's own record, without its prefix and its site.
        fileprivate let number: UInt128

        /// `nil` for a dismissed conflict, and for any other record.
        init?(_ own: UserRecord?) {
            guard let own, let conflict = Conflict(own), let number = Conflict.number(in: own.key, of: conflict.key)
            else { return nil }
            record = conflict.key.hashValue
            self.number = number
        }
    }

    /// How far the stored conflicts have been read.
    struct Progress: Equatable, Sendable {
        /// Grows each time that the reading begins anew.
        fileprivate var round: Int = 0
        fileprivate(set) var last: RowKey?
        fileprivate(set) var isComplete: Bool = false
    }

    /// By record, ascending.
    private let numbers = LockedBox<[Int: [UInt128]]>([:])
    private let reading = LockedBox(Progress())
    private let total = LockedBox<Int>(0)

    var progress: Progress { reading.value }

    /// The number of entries.
    var count: Int { total.value }

    /// The keys after `last` of the own records of the conflicts that a record may have, ascending.
    func candidates(of key: RowKey, after last: RowKey?) -> some Sequence<RowKey> {
        let all: [UInt128] = numbers.update { $0[key.hashValue] } ?? []
        let ownKey: (UInt128) -> RowKey = { Conflict.ownKey(numbered: $0, of: key) }
        let start: Int = last.map { last in all.count(ofFirst: { ownKey($0) <= last }) } ?? 0
        return all[start...].lazy.map(ownKey)
    }

    /// Call this before the commit that stores the conflict.
    func insert(_ entry: Entry) {
        numbers.update { all in
            let place: Int = all[entry.record]?.count(ofFirst: { $0 < entry.number }) ?? 0
            guard all[entry.record]?.dropFirst(place).first != entry.number else { return }
            all[entry.record, default: []].insert(entry.number, at: place)
            total.update { $0 += 1 }
        }
    }

    /// Call this after the commit that has dismissed or removed the conflict.
    func remove(_ entry: Entry) {
        numbers.update { all in
            let place: Int = all[entry.record]?.count(ofFirst: { $0 < entry.number }) ?? 0
            guard all[entry.record]?.dropFirst(place).first == entry.number else { return }
            all[entry.record]?.remove(at: place)
            total.update { $0 -= 1 }
            if all[entry.record]?.isEmpty == true { all[entry.record] = nil }
        }
    }

    /// Takes the stored conflicts that follow `start`. An empty page is the last.
    func add(_ page: [Item], after start: Progress) {
        for case let entry? in page.map({ Entry($0.record) }) { insert(entry) }
        reading.update { progress in
            guard progress == start else { return }
            progress.last = page.last?.key
            progress.isComplete = page.isEmpty
        }
    }

    /// Records have changed in another way than by the writer's writes, as by a repair.
    func readAnew() { reading.update { $0 = Progress(round: $0.round + 1) } }
}

extension [UInt128] {
    /// How many numbers meet a condition that only the first ones meet. A binary search.
    fileprivate func count(ofFirst isEarly: (UInt128) -> Bool) -> Int {
        var low: Int = 0
        var high: Int = count
        while low < high {
            let middle: Int = (low + high) / 2
            if isEarly(self[middle]) { low = middle + 1 } else { high = middle }
        }
        return low
    }
}

extension Reader {
    /// Hands over the own record of each conflict of a record that is not dismissed, in the order of their keys, while
    /// `take` returns `true`. The index must be complete.
    func conflicts(of key: RowKey, after last: RowKey? = nil, in index: ConflictIndex, _ take: (UserRecord) -> Bool)
        throws(StoreError)
    {
        for ownKey in index.candidates(of: key, after: last) {
            guard let own = try record(ownKey)?.record, Conflict(own)?.key == key else { continue }
            guard take(own) else { return }
        }
    }
}
