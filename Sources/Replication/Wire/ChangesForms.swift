internal import ACSReplicatedData

/// One `changes` message in the forms in which it may go out.
struct ChangesForms: Sendable {
    let whole: [UInt8]
    /// See `DeltaMessage`.
    var deltas: [UInt8]?
}

extension ReplicationMessage.Changes {
    func encoded() -> [UInt8] {
        let header: [UInt8] = ReplicationMessage.changesHeader(
            stream: stream, sequence: sequence, cluster: cluster, version: rows.map(\.wireVersion).max() ?? 1)
        return rows.reduce(into: header) { $0 += $1.bytes }
    }
}
