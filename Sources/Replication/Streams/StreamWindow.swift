/// Which broadcasts of one stream have arrived. Tells a duplicate from news, and a gap from the end of the stream.
package struct StreamWindow: Hashable, Sendable {
    /// Numbers remembered beyond a gap. With more of them the gap is given up: `isDamaged`.
    package static let maxPending = 4_096

    /// Every change up to this number has arrived, or came by a reconciliation.
    package private(set) var head: UInt64
    /// The highest number known to exist, from messages and heartbeats.
    package private(set) var end: UInt64
    /// A change was lost that no later arrival can replace: only a reconciliation repairs it.
    package private(set) var isDamaged = false
    /// Number of such losses. A reconciliation repairs only those from before it began.
    package private(set) var lossCount = 0
    private var pending: Set<UInt64> = []

    /// Numbers beyond a gap that have arrived.
    package var pendingCount: Int { pending.count }

    /// Follows a stream from `head` on. The first sync has to bring the changes before it.
    package init(head: UInt64) {
        self.head = head
        end = head
    }

    /// A change exists that has not arrived.
    package var hasGap: Bool { head < end || isDamaged }

    /// The missing numbers in order, up to `end` or `heardEnd`, whichever is greater; `nil`: more than `limit` are
    /// missing, or a loss has no number.
    package func missing(limit: Int, heardEnd: UInt64 = 0) -> [ClosedRange<UInt64>]? {
        let end = max(end, heardEnd)
        guard !isDamaged, end - head <= UInt64(pending.count + limit) else { return nil }
        guard head < end else { return [] }
        var ranges: [ClosedRange<UInt64>] = []
        var next = head + 1
        for arrived in pending.sorted() {
            if next < arrived { ranges.append(next...(arrived - 1)) }
            guard arrived < end else { return ranges }
            next = arrived + 1
        }
        ranges.append(next...end)
        return ranges
    }

    /// Whether the change with this number has arrived, or came by a reconciliation.
    package func has(_ sequence: UInt64) -> Bool { sequence <= head || pending.contains(sequence) }

    /// Notes an arrival; `false` for a duplicate.
    package mutating func insert(_ sequence: UInt64) -> Bool {
        guard !has(sequence) else { return false }
        end = max(end, sequence)
        if sequence == head + 1 {
            head = sequence
            while pending.remove(head &+ 1) != nil { head += 1 }
        } else {
            pending.insert(sequence)
            if pending.count > Self.maxPending { skipGap() }
        }
        return true
    }

    /// These numbers have nothing for this node. If many of them follow a gap, they become a part of it.
    package mutating func skip(_ numbers: ClosedRange<UInt64>) {
        noteEnd(numbers.upperBound)
        if numbers.lowerBound - 1 <= head {
            repaired(upTo: numbers.upperBound, lossCount: lossCount - 1)
        } else if numbers.upperBound - numbers.lowerBound < UInt64(Self.maxPending - pending.count) {
            pending.formUnion(numbers)
        }
    }

    /// The sender says that `sequence` is the last number it has sent.
    package mutating func noteEnd(_ sequence: UInt64) { end = max(end, sequence) }

    /// A message has arrived, but the store could not merge it.
    package mutating func noteLost() {
        isDamaged = true
        lossCount += 1
    }

    /// A reconciliation has brought every change up to `sequence`. `lossCount`: its value when the reconciliation began.
    package mutating func repaired(upTo sequence: UInt64, lossCount: Int) {
        if lossCount == self.lossCount { isDamaged = false }
        guard sequence > head else { return }
        head = sequence
        end = max(end, head)
        pending = pending.filter { $0 > sequence }
        while pending.remove(head &+ 1) != nil { head += 1 }
    }

    /// The window began at `opened`, but the changes between `first` and that are missing too.
    package mutating func reopen(from first: UInt64, opened: UInt64) {
        guard first < opened, opened <= head else { return }
        guard head - opened <= UInt64(Self.maxPending), Int(head - opened) + pending.count <= Self.maxPending else {
            return noteLost()
        }
        if opened < head { pending.formUnion((opened + 1)...head) }
        head = first
    }

    private mutating func skipGap() {
        noteLost()
        guard let first = pending.min() else { return }
        head = first
        pending.remove(first)
        while pending.remove(head &+ 1) != nil { head += 1 }
    }
}
