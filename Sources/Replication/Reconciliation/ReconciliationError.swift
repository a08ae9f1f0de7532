package import Transport

/// Why a reconciliation did not end well.
package enum ReconciliationError: Error, Hashable, Sendable {
    case exchange(ExchangeError)
    case refused(ReconciliationMessage.Refusal)
    /// The peer broke the protocol.
    case malformed
    /// The peer sent rows of an unknown kind.
    case unknownRecord
    /// This node's store failed.
    case store
    /// This node has ended a backfill that brought only rows which it has.
    case fruitless

    /// Whether one side cannot work now, which says nothing against the link.
    var isOfLoad: Bool { self == .store || self == .refused(.busy) || self == .exchange(.busy) }

    /// The error for a message that cannot be decoded.
    package init(_ failure: ReplicationMessage.Failure) {
        switch failure {
        case .malformed, .unknownKind: self = .malformed
        case .unknownRecord: self = .unknownRecord
        case .unknownVersion: self = .refused(.otherVersion)
        }
    }
}
