internal import ACSReplicatedData
internal import DequeModule
internal import Transport

/// What a node has shown to its clients, and when.
///
/// Each database of a node has a view of its own: after a replacement nothing counts as shown.
struct NodeView {
    /// What a node had at one moment.
    struct Sample {
        var at: EngineInstant
        var rows: [ByteString: EncodedRow]
        var summary: TreeSummary
    }

    /// By key the row that clients have last read, or written since.
    private(set) var shown: [ByteString: EncodedRow] = [:]
    /// `shown` has changed since the last sample.
    private var hasNews = false
    /// The oldest first.
    private var samples = Deque<Sample>()

    /// How a row falls behind what was shown before.
    enum Fault {
        case isGone
        /// The todo was shown as deleted, and is back although no client created it again.
        case isBack
        case isOlder
    }

    /// A client reads this row now; `nil` for no row.
    mutating func show(_ key: ByteString, _ encoded: EncodedRow?, _ graveyard: Graveyard = Graveyard()) -> Fault? {
        defer {
            if let encoded, encoded != shown[key] {
                shown[key] = encoded
                hasNews = true
            }
        }
        return fault(key, encoded, graveyard)
    }

    /// The node has given up this row as a guest.
    mutating func forget(_ key: ByteString) { shown[key] = nil }

    /// A power cut or a watermark has taken a write of this row, so peers cannot have it for long.
    mutating func lose(_ key: ByteString) {
        forget(key)
        for index in samples.indices { samples[index].rows[key] = nil }
    }

    /// A client lists all todos now. Gives those that fall behind what was shown before, in key order.
    mutating func showAll(_ sample: Sample, _ graveyard: Graveyard = Graveyard()) -> [(key: ByteString, fault: Fault)] {
        let isKnown = !hasNews && samples.last?.summary == sample.summary
        hasNews = false
        let faults =
            isKnown ? [] : shown.keys.compactMap { key in fault(key, sample.rows[key], graveyard).map { (key, $0) } }
        shown = sample.rows
        samples.append(sample)
        return faults.sorted { $0.0 < $1.0 }
    }

    private func fault(_ key: ByteString, _ encoded: EncodedRow?, _ graveyard: Graveyard) -> Fault? {
        guard let last = shown[key], last != encoded else { return nil }
        // A collected row may be gone. The todo that it ended must not take its place.
        let isOlderTodo =
            encoded.map { !$0.todo.isDeleted && $0.todo.presence.stamp < last.todo.presence.stamp } ?? false
        if isOlderTodo ? graveyard.isContested(key, last.todo.presence.stamp) : graveyard.excuses(last.todo) {
            return nil
        }
        guard let encoded else { return .isGone }
        guard !encoded.includes(last) else { return nil }
        return last.header.isDeleted && !encoded.header.isDeleted ? .isBack : .isOlder
    }

    /// The last sample from before `instant`. Earlier ones are dropped, so that later calls need a later `instant`.
    mutating func sample(before instant: EngineInstant) -> Sample? {
        while samples.count > 1, samples[1].at <= instant { samples.removeFirst() }
        return samples.first.flatMap { $0.at <= instant ? $0 : nil }
    }
}
