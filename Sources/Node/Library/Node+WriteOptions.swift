internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSReplication

extension Node {
    /// When a record expires. From then on no node shows it.
    public enum Expiry: Hashable, Sendable {
        /// This long after the write, at most 100 years.
        case after(Duration)
        /// Only a delete removes the record.
        case never
        /// The record keeps its expiry. A new one gets that of the collection.
        case unchanged

        private static let longest: Duration = .seconds(36_500 * 86_400)

        /// `nil`: that of the collection.
        var timeToLive: TimeToLive? {
            guard case .after(let duration) = self else { return self == .never ? .never : nil }
            return .milliseconds(Int64((min(max(duration, .zero), Self.longest) / .milliseconds(1)).rounded(.up)))
        }

        /// As a declaration has it.
        var text: String {
            guard case .milliseconds(let count)? = timeToLive else { return self == .never ? "never" : "unchanged" }
            return "\(count)ms"
        }
    }

    /// How many replicas must have a write on their disks before the call returns, this node among them. Without a
    /// concern only this node has it then.
    public enum WriteConcern: Hashable, Sendable {
        /// So many.
        case replicas(Int)
        /// More than half of all, running or not.
        case majority
        /// All, running or not.
        case all

        var rule: ACSReplication.WriteConcern {
            switch self {
            case .replicas(let count): .count(max(count, 1))
            case .majority: .majority
            case .all: .all
            }
        }

        var text: String { rule.text }
    }
}
