/// Why this node does not get the data of a peer.
package enum Obstacle: String, Hashable, Sendable, CaseIterable {
    /// Changes of the peer are missing, and neither pulls nor reconciliations bring them.
    case missingChanges = "missing_changes"
    /// The peer cannot be reached, or does not answer.
    case noAnswer = "no_answer"
    /// The peer refuses to reconcile.
    case refused
    /// Messages of the peer cannot be decoded.
    case unreadable
    /// This node and the peer speak no version in common.
    case version
    /// This node's store fails.
    case store
    /// Rows of the peer are passed over, since another program has spoilt them in this node's database.
    case passedOver = "passed_over"
    /// One of the two nodes keeps rows that the watermark of the other one takes for deleted.
    case disputedWatermark = "disputed_floor"

    init(_ error: ReconciliationError) {
        switch error {
        case .exchange: self = .noAnswer
        case .refused(.otherVersion): self = .version
        case .refused(.busy), .refused(.sameNode), .refused(.otherCluster): self = .refused
        case .malformed, .unknownRecord: self = .unreadable
        case .store: self = .store
        case .fruitless: self = .missingChanges
        }
    }

    /// A sentence for the log.
    package var description: String {
        switch self {
        case .missingChanges: "changes are missing, and nothing brings them"
        case .noAnswer: "the peer cannot be reached, or does not answer"
        case .refused: "the peer refuses"
        case .unreadable: "what the peer sends cannot be read"
        case .version: "the peer speaks no version that is spoken here"
        case .store: "this node's store fails"
        case .disputedWatermark:
            "one of the two keeps rows that the other takes for deleted: see docs/troubleshooting.md#disputed-deletes"
        case .passedOver:
            "another program has written invalid rows to this node's database, or a record is too large to merge"
        }
    }
}
