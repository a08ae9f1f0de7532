internal import ACSReplicatedData

/// The latest root hashes of this node. Under steady writes, two nodes pass through the same ones at different times.
struct RecentRoots: Sendable {
    private static let maxCount: Int = 1_024

    private var ring: [TreeSummary] = []
    private var latest: Int = -1

    mutating func note(_ summary: TreeSummary) {
        guard ring.isEmpty || ring[latest] != summary else { return }
        latest = (latest + 1) % Self.maxCount
        if latest == ring.count { ring.append(summary) } else { ring[latest] = summary }
    }

    /// Whether a peer has moved between two heartbeats, from or to a root that this node has had.
    func areInStep(from earlier: TreeSummary?, to later: TreeSummary) -> Bool {
        earlier != later && ring.contains { $0 == earlier || $0 == later }
    }
}
