internal import ACSReplicatedData
internal import DequeModule
internal import Transport

/// The latest changes messages of this node, kept for peers that missed some: a bounded ring.
struct RecentChanges: Sendable {
    /// Bytes counted for each entry besides its message.
    private static let entryBytes = 64

    private let maxBytes: Int
    private var messages = Deque<(bytes: [UInt8], time: HybridTime)>()
    private(set) var bytes = 0
    /// The number of the oldest kept message, or of the next one if none is kept.
    private var first: UInt64 = 1

    init(maxBytes: Int) { self.maxBytes = maxBytes }

    /// Keeps the message with the next number. The oldest ones make room for it. `time`: that of its earliest
    /// create or delete.
    mutating func append(_ message: [UInt8], time: HybridTime) {
        messages.append((message, time))
        bytes += message.count + Self.entryBytes
        while bytes > maxBytes, !messages.isEmpty { removeFirst() }
    }

    /// Keeps no message with a row that was created or deleted up to this time.
    mutating func remove(upTo time: HybridTime) {
        guard let last = messages.lastIndex(where: { $0.time <= time }) else { return }
        for _ in 0...last { removeFirst() }
    }

    private mutating func removeFirst() {
        bytes -= messages.removeFirst().bytes.count + Self.entryBytes
        first += 1
    }

    /// The message with this number; `nil`: it does not exist yet, or is no longer kept.
    subscript(sequence: UInt64) -> [UInt8]? {
        guard sequence >= first, sequence - first < UInt64(messages.count) else { return nil }
        return messages[Int(sequence - first)].bytes
    }
}
