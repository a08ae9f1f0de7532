/// The writes that clients sent to one record, with their outcomes. From them follows what each node may show once the
/// cluster has settled.
///
/// Each write adds 1 to the counter `count`, and adds or removes an element of the set `tags`. Some also set the text
/// `note`. An element belongs to one client, which leaves it alone after a write with an unknown outcome.
struct RecordLedger: Sendable {
    struct Write: Sendable {
        var node: Int
        var tag: String
        var isAdding: Bool
        /// No other write has this text.
        var note: String?
    }

    struct Record: Decodable, Equatable {
        var count = 0
        var tags: [String] = []
        var note: String?
    }

    private(set) var acknowledged: [Write] = []
    private(set) var unknown: [Write] = []
    /// The set as the acknowledged writes leave it.
    private(set) var tags: Set<String> = []

    mutating func note(_ outcome: WriteLedger.Outcome, of write: Write) {
        switch outcome {
        case .acknowledged:
            acknowledged.append(write)
            if write.isAdding { tags.insert(write.tag) } else { tags.remove(write.tag) }
        case .unknown: unknown.append(write)
        case .refused: break
        }
    }

    /// The faults in the record that a node shows, and in the versions of its history there.
    func faults(in record: Record, history: [Record], on node: Int) -> [String] {
        var faults: [String] = []
        let counts = acknowledged.count...acknowledged.count + unknown.count
        if !counts.contains(record.count) { faults.append("the counter is \(record.count), not \(counts)") }
        for tag in tags.symmetricDifference(record.tags).subtracting(unknown.map(\.tag)).sorted() {
            faults.append("the set \(tags.contains(tag) ? "lacks" : "has") \(tag)")
        }
        if record.note == nil, acknowledged.contains(where: { $0.note != nil }) { faults.append("the note is gone") }
        if let write = acknowledged.first(where: { $0.note != nil && $0.note == record.note }),
            let last = acknowledged.last(where: { $0.node == write.node && $0.note != nil })?.note, last != write.note
        {
            faults.append("the note is older than \(last)")
        }
        let shown = Set((history + [record]).compactMap(\.note))
        for note in shown.subtracting((acknowledged + unknown).compactMap(\.note)).sorted() {
            faults.append("nobody wrote \(note)")
        }
        // A node may lack versions that its peers wrote, but none that it has acknowledged.
        let own = Set(acknowledged.filter { $0.node == node }.compactMap(\.note))
        for note in own.subtracting(history.compactMap(\.note)).sorted() { faults.append("the history lacks \(note)") }
        return faults
    }
}
