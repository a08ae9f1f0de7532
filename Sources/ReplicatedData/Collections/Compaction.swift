/// When a record is worth compacting. Each compaction is a write that all replicas store.
package struct Compaction: Hashable, Sendable {
    /// Writes sets in the form that the files of 0.4.0 and 0.5.0 have. No node has this rule.
    package static let off = Compaction(minElementCount: nil, minShareCount: nil)
    /// That of a node.
    package static let standard = Compaction(minElementCount: 64, minShareCount: 2)
    /// Takes whatever can go.
    package static let eager = Compaction(minElementCount: 1, minShareCount: 1, keptShareCount: 1)

    /// A record with many counters and writers keeps fewer shares of each, so that it stays near this number.
    static let maxKeptShareCount: Int = 512

    /// The entries of sets that have to go together; `nil`: they stay.
    package var minElementCount: Int?
    /// The same for the shares of counters.
    package var minShareCount: Int?
    /// So many of a node's latest shares in a counter stay out of its sum. A copy of its disk may still add to those, or
    /// bring earlier ones. That covers a week of daily starts.
    package var keptShareCount: Int = 9
    /// A removal is a delete, and stays for so long unless its record is crowded. It has to beat the earlier additions of
    /// nodes that are no replicas now.
    package var retention: Duration = .zero
    /// Whether the sets of a record that is not crowded stay as they are while a replica is evicted.
    package var waitsForEvicted: Bool = true
    /// Whether they do so now.
    var isWaiting: Bool = false
    /// They tell which records are crowded.
    package var limits: RecordLimits = .standard

    /// The rule of a node with this roster.
    package func applied(to roster: Roster) -> Compaction {
        var rule: Compaction = self
        rule.isWaiting = waitsForEvicted && minElementCount != nil && roster.hasEvictedReplicas
        return rule
    }
}
