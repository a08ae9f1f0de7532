internal import ACSReplicatedData

/// One `changes` message in the forms in which it may go out.
struct ChangesForms: Sendable {
    let whole: [UInt8]
    /// See `DeltaMessage`.
    let deltas: [UInt8]?
    /// Set if version 4 cannot carry the rows.
    private let newer: ReplicationMessage.Changes?

    init(_ changes: @autoclosure () -> ReplicationMessage.Changes, whole: [UInt8], deltas: [UInt8]? = nil) {
        self.whole = whole
        self.deltas = deltas
        newer = whole[0] > WireVersion.lives ? changes() : nil
    }

    /// See `BroadcastOptions.forListeners`: they read whole rows up to version 4. `nil`: they get what nodes get.
    func forListeners(besideDeltas: Bool, maxBytes: Int) -> [UInt8]? {
        guard var changes = newer else { return besideDeltas && whole.count <= maxBytes ? whole : nil }
        // Notes make a record at most about twice as large.
        guard whole.count <= 2 * maxBytes else { return nil }
        changes.rows = changes.rows.map { row in row.record.map { EncodedRow($0.forListeners) } ?? row }
        let bytes: [UInt8] = changes.encoded()
        return bytes.count <= maxBytes ? bytes : nil
    }
}

extension ReplicationMessage.Changes {
    func encoded() -> [UInt8] {
        let header: [UInt8] = ReplicationMessage.changesHeader(
            stream: stream, sequence: sequence, cluster: cluster, version: rows.map(\.wireVersion).max() ?? 1)
        return rows.reduce(into: header) { $0 += $1.bytes }
    }
}
