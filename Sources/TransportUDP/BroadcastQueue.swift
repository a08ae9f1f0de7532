internal import DequeModule
internal import Transport

/// The broadcasts of one channel that are still to be repeated. The order is memberlist's: first the least often sent,
/// among them the longest that fits, among those the newest.
///
/// The cost of a take does not depend on the number of broadcasts: they are sorted by times sent and by length, and a
/// bit for each length shows whether there are any. The queue is bounded by bytes; above the limit it drops the oldest
/// broadcasts and counts them.
struct BroadcastQueue: Sendable {
    private struct Entry: Sendable {
        var part: [UInt8]
        var key: String?
        var transmits: Int
        /// Whether every peer was already sent the part. A repetition then only helps peers that have lost it.
        var isEverywhere: Bool
    }

    /// The overhead in bytes that counts for each entry.
    private static let entryBytes = 64

    /// The numbers of removed entries are deleted from the buckets when they outnumber the others by more than this.
    private static let maxGone = 1_024

    private let maxBytes: Int
    private var entries: [Int: Entry] = [:]
    private var numberByKey: [String: Int] = [:]
    /// The numbers of the entries, by times sent. An entry that was taken is in no bucket until `putBack`.
    private var buckets: [Bucket] = []
    /// The numbers by age. Some may belong to removed entries.
    private var age = Deque<Int>()
    private var taken: [Int] = []
    private var nextNumber = 0
    /// The numbers in all buckets, including those of removed entries. Such a number is skipped when its turn comes:
    /// removing it at once would mean searching all entries of its length.
    private var filedCount = 0
    private(set) var bytes = 0
    /// Entries dropped for room since the start, without those that every peer was already sent.
    private(set) var droppedCount = 0

    init(maxBytes: Int) { self.maxBytes = maxBytes }

    var isEmpty: Bool { entries.isEmpty }
    var count: Int { entries.count }
    var hasTaken: Bool { !taken.isEmpty }

    /// Adds a part that was already sent `transmits` times, with `isEverywhere` to every peer. Removes a queued part
    /// with the same key.
    mutating func add(_ part: [UInt8], key: String?, transmits: Int, isEverywhere: Bool = false) {
        if let key { removeReplaced(by: key) }
        let number = nextNumber
        nextNumber += 1
        entries[number] = Entry(part: part, key: key, transmits: transmits, isEverywhere: isEverywhere)
        if let key { numberByKey[key] = number }
        bytes += part.count + Self.entryBytes
        age.append(number)
        file(number, length: part.count, transmits: transmits)
        while bytes > maxBytes, let oldest = age.popFirst() {
            if let dropped = remove(oldest), !dropped.isEverywhere { droppedCount += 1 }
        }
        if age.count > 2 * entries.count + 64 { age.removeAll { entries[$0] == nil } }
    }

    /// Removes the queued part with this key, which a newer message makes pointless. The newer one need not be queued
    /// itself.
    mutating func removeReplaced(by key: String) {
        if let older = numberByKey[key] { remove(older) }
    }

    /// Takes the best part of at most `length` bytes. It cannot be taken again until `putBack`.
    mutating func take(atMost length: Int) -> [UInt8]? {
        guard length > 0 else { return nil }
        for transmits in buckets.indices {
            while let number = buckets[transmits].take(atMost: length) {
                filedCount -= 1
                guard let entry = entries[number] else { continue }
                taken.append(number)
                return entry.part
            }
        }
        return nil
    }

    /// Counts one more transmission for each taken part. Queues it again, or removes it if it has reached `limit`.
    mutating func putBack(limit: Int) {
        for number in taken {
            guard let index = entries.index(forKey: number) else { continue }
            entries.values[index].transmits += 1
            let entry: Entry = entries.values[index]
            if entry.transmits >= limit {
                remove(number)
            } else {
                file(number, length: entry.part.count, transmits: entry.transmits)
            }
        }
        taken.removeAll(keepingCapacity: true)
    }

    private mutating func file(_ number: Int, length: Int, transmits: Int) {
        while buckets.count <= transmits { buckets.append(Bucket()) }
        buckets[transmits].add(number, length: length)
        filedCount += 1
        if filedCount > 2 * entries.count + Self.maxGone { forgetGone() }
    }

    private mutating func forgetGone() {
        for index in buckets.indices { buckets[index].removeAll { entries[$0] == nil } }
        filedCount = buckets.reduce(0) { $0 + $1.count }
    }

    @discardableResult
    private mutating func remove(_ number: Int) -> Entry? {
        guard let entry = entries.removeValue(forKey: number) else { return nil }
        bytes -= entry.part.count + Self.entryBytes
        if let key = entry.key, numberByKey[key] == number { numberByKey[key] = nil }
        return entry
    }
}

extension BroadcastQueue {
    /// The numbers of the entries that were sent equally often, by length.
    private struct Bucket: Sendable {
        private struct Stack: Sendable {
            let length: Int
            var numbers: [Int]
            var isSorted = true
        }

        /// One stack for each length in use, in order of length. There are few, because most messages have similar
        /// lengths.
        private var stacks: [Stack] = []
        /// One bit per length: whether there is a stack for it.
        private var occupied = [UInt64](repeating: 0, count: PacketCodec.maxPacketBytes / 64 + 1)

        mutating func add(_ number: Int, length: Int) {
            let place = place(of: length)
            guard has(length) else {
                occupied[length / 64] |= 1 << UInt64(length % 64)
                stacks.insert(Stack(length: length, numbers: [number]), at: place)
                return
            }
            // Entries return in the order in which they were sent, which is mostly the newest first. Sorting the stack
            // once when its turn comes is cheaper than inserting each entry at its place.
            if let last = stacks[place].numbers.last, last > number { stacks[place].isSorted = false }
            stacks[place].numbers.append(number)
        }

        mutating func take(atMost length: Int) -> Int? {
            guard !stacks.isEmpty, let longest = longest(atMost: min(length, PacketCodec.maxPacketBytes)) else {
                return nil
            }
            let place = place(of: longest)
            if !stacks[place].isSorted {
                stacks[place].numbers.sort()
                stacks[place].isSorted = true
            }
            defer { removeIfEmpty(place) }
            return stacks[place].numbers.popLast()
        }

        var count: Int { stacks.reduce(0) { $0 + $1.numbers.count } }

        mutating func removeAll(where isUnwanted: (Int) -> Bool) {
            for place in stacks.indices.reversed() {
                stacks[place].numbers.removeAll(where: isUnwanted)
                removeIfEmpty(place)
            }
        }

        private func has(_ length: Int) -> Bool { occupied[length / 64] & 1 << UInt64(length % 64) != 0 }

        /// The position of the stack for this length, or the position where it belongs: after those of all shorter
        /// lengths.
        private func place(of length: Int) -> Int {
            let shorter = occupied[..<(length / 64)].reduce(0) { $0 + $1.nonzeroBitCount }
            return shorter + (occupied[length / 64] & ((1 << UInt64(length % 64)) - 1)).nonzeroBitCount
        }

        private func longest(atMost length: Int) -> Int? {
            var word = length / 64
            var bits = occupied[word] & (~0 >> UInt64(63 - length % 64))
            while bits == 0 {
                if word == 0 { return nil }
                word -= 1
                bits = occupied[word]
            }
            return word * 64 + 63 - bits.leadingZeroBitCount
        }

        private mutating func removeIfEmpty(_ place: Int) {
            guard stacks[place].numbers.isEmpty else { return }
            let length = stacks.remove(at: place).length
            occupied[length / 64] &= ~(1 << UInt64(length % 64))
        }
    }
}
