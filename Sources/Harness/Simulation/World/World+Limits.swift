internal import ACSReplicatedData
internal import Transport

/// Records that are full after a few elements. See `Faults.smallLimits`.
extension World {
    /// A client sells something, and perhaps lets a customer enter or leave. All its texts have one length.
    func visitFloor(on index: Int) {
        guard isServing(index) else { return }
        let text: String = "floor \(1_000_000 + writeCount)"
        let exists: Bool = nodes[index].replica.visible(ByteString(Things.floor)) != nil
        write(exists ? .update(text: text, completed: nil) : .create(text: text), key: Things.floor, on: index)
    }

    /// What a write does to the counter and the set of these records. `share`: see `Faults.sets`.
    func tally(for keys: [String], on node: SimulatedNode, varying share: Double) -> Tally {
        guard limits != .standard, share > 0 else { return tallies.send(to: keys, varying: share) }
        // The cut of a snapshot drops the additions that it has forgotten. The manual says so, and no excuse covers it.
        guard !node.isReverted else { return tallies.send(to: keys, varying: 0) }
        let record: UserRecord? = node.replica.rows[ByteString(keys[0])]?.record
        return tallies.send(to: keys, varying: share, passingThrough: record?.shownTags ?? [])
    }
}

extension RecordLimits {
    /// Each limit of a write is the first to refuse it in some runs.
    static func small(using generator: inout SeededGenerator) -> RecordLimits {
        var limits: RecordLimits = .standard
        limits.entryCount = Bool.random(using: &generator) ? 8 : 32
        switch Int.random(in: 0..<4, using: &generator) {
        case 0: limits.setBytes = 32
        case 1: limits.contentBytes = 80
        default: break
        }
        return limits
    }
}

extension UserRecord {
    /// The elements of `Things.tags`, in order.
    var shownTags: [String] {
        (StringSet(self[Things.tags])?.elements ?? []).map { String(decoding: $0, as: UTF8.self) }.sorted()
    }
}
