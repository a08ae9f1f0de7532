/// Why a peer was refused.
public enum Refusal: Hashable, Sendable {
    /// The peer has another cluster key.
    case otherKey
    /// The peer belongs to the cluster of this name; `nil` when the name is invalid, and in counts.
    case otherCluster(ClusterName?)
    /// The peer speaks in clear, but this side has a key.
    case clearText
    /// The peer seals its messages, but this side has no key.
    case sealed
    case otherTransport
    case otherVersion
    /// The peer opened more exchanges than one address may have.
    case tooManyExchanges
    /// This process is short of descriptors. Reported without an address: the newest peer is not the cause.
    case outOfDescriptors

    /// The same reason without the cluster's name. Strangers choose the names, and the number of counters must stay
    /// small.
    public var reason: Refusal {
        if case .otherCluster = self { .otherCluster(nil) } else { self }
    }
}

extension Refusal: CaseIterable {
    /// Every reason, without cluster names.
    public static var allCases: [Refusal] {
        [
            .otherKey, .otherCluster(nil), .clearText, .sealed, .otherTransport, .otherVersion, .tooManyExchanges,
            .outOfDescriptors,
        ]
    }
}

extension Refusal: CustomStringConvertible {
    /// The name of the reason in logs and metrics.
    public var description: String {
        switch self {
        case .otherKey: "otherKey"
        case .otherCluster: "otherCluster"
        case .clearText: "clearText"
        case .sealed: "sealed"
        case .otherTransport: "otherTransport"
        case .otherVersion: "otherVersion"
        case .tooManyExchanges: "tooManyExchanges"
        case .outOfDescriptors: "outOfDescriptors"
        }
    }
}
