internal import Transport

/// Until when this node has compared itself with each other replica, running or not. See DESIGN.md, "Compared until".
struct Comparisons: Sendable {
    /// What one complete walk has proved.
    struct Comparison: Sendable {
        /// All that the replica had at this instant is here, its edits included.
        let until: EngineInstant
        /// The earliest wall time by which the replica may have written since; `.min`: it is unknown.
        var wallMilliseconds: Int64
        /// The same by the replica's own clock. That counts once the replica is away, since no majority holds it then.
        let loneMilliseconds: Int64
        /// This node's roster has every node that the replica waited for.
        let namesAll: Bool
        /// The replica has the writes of all others up to this wall time, and so knows the expiries that they have set.
        var informedMilliseconds: Int64 = .max
        /// All replicas were peers, and this one still is, so it learns of expiries by itself.
        var isTogether: Bool = false

        /// The replica renews no record that expired before this wall time.
        var settledMilliseconds: Int64 { isTogether ? wallMilliseconds : min(wallMilliseconds, informedMilliseconds) }
    }

    /// The time for which a replica is a peer.
    struct Stay: Sendable {
        let since: EngineInstant
        /// The replica seems to take turns with others, so it may soon be gone.
        let isVisit: Bool
    }

    private struct Entry: Sendable {
        var last: Comparison?
        var stay: Stay?
        var hasGone: Bool = false
    }

    /// A former replica may have handed its rows to one that was compared before. So its last comparison counts until
    /// all others have one from after its exit.
    private struct Exit: Sendable {
        let at: EngineInstant
        let last: Comparison?
    }

    /// A further exit replaces all by one without a comparison.
    static let maxExits: Int = 64

    private var entries: [NodeID: Entry] = [:]
    /// Oldest first.
    private var exits: [Exit] = []
    private var voidedAt: EngineInstant = .zero
    /// Replicas of the roster that are not expected back, as when another database has run under their name.
    private(set) var excused: Set<NodeID> = []

    var isEmpty: Bool { entries.isEmpty }
    var exitCount: Int { exits.count }
    var hasAbsent: Bool { entries.values.contains { $0.stay == nil } }

    /// The least such time of all replicas.
    var settledMilliseconds: Int64 { least(\.settledMilliseconds, besides: nil) }

    /// Every write that the other replicas have made up to this wall time is here.
    func wallMilliseconds(besides node: NodeID) -> Int64 { least(\.wallMilliseconds, besides: node) }

    func has(_ node: NodeID) -> Bool { entries[node] != nil }

    func until(_ node: NodeID) -> EngineInstant? { entries[node]?.last?.until }

    func stay(of node: NodeID) -> Stay? { entries[node]?.stay }

    /// The replicas that need a new comparison, so that all data is covered by comparisons that suffice.
    func lacking(_ suffices: (Comparison) -> Bool) -> Set<NodeID> {
        var since: EngineInstant = .zero
        func counts(_ last: Comparison?) -> Bool { last.map { $0.until >= since && suffices($0) } ?? false }
        for exit in exits where !counts(exit.last) { since = exit.at }
        return Set(entries.compactMap { counts($0.value.last) ? nil : $0.key })
    }

    /// Sets the replicas. `areVisitors`: whether a new peer is on a visit even if this node has never seen it go.
    mutating func track(
        peers: Set<NodeID>, absent: Set<NodeID>, excused: Set<NodeID>, areVisitors: Bool, at now: EngineInstant
    ) {
        if excused.subtracting(self.excused).contains(where: { !has($0) }) { noteExit(after: nil, at: now) }
        self.excused = excused
        for node in entries.keys.filter({ !peers.contains($0) && !absent.contains($0) }).sorted() {
            let last: Comparison? = entries.removeValue(forKey: node)?.last
            noteExit(after: last, at: now)
        }
        for node in peers where entries[node]?.stay == nil {
            let stay = Stay(since: now, isVisit: areVisitors || entries[node]?.hasGone == true)
            entries[node, default: Entry()].stay = stay
        }
        for node in absent {
            let old: Entry = entries[node] ?? Entry()
            entries[node] = Entry(last: old.last.map(Self.away), hasGone: old.hasGone || old.stay != nil)
        }
        dropCoveredExits()
    }

    /// A node is no replica any more.
    mutating func noteExit(after last: Comparison?, at now: EngineInstant) {
        guard exits.count < Self.maxExits else { return exits = [Exit(at: now, last: nil)] }
        exits.append(Exit(at: now, last: last))
    }

    mutating func note(_ comparison: Comparison, with node: NodeID) {
        guard let entry = entries[node], comparison.until >= entry.last?.until ?? voidedAt else { return }
        entries[node]?.last = entry.stay == nil ? Self.away(comparison) : comparison
        dropCoveredExits()
    }

    /// Corrects the times from clocks that were ahead. `epoch`: the latest possible wall time at the engines' zero.
    mutating func capTimes(epoch: Int64) {
        for (node, entry) in entries {
            guard let last = entry.last, last.wallMilliseconds > epoch + last.until.wholeMilliseconds else { continue }
            entries[node]?.last?.wallMilliseconds = epoch + last.until.wholeMilliseconds
        }
    }

    mutating func forget(_ node: NodeID) { entries[node]?.last = nil }

    /// This node may have lost rows that earlier comparisons have brought.
    mutating func void(at now: EngineInstant) {
        for node in entries.keys { forget(node) }
        exits = []
        voidedAt = now
    }

    private func least(_ time: (Comparison) -> Int64, besides node: NodeID?) -> Int64 {
        var least: Int64 = .max
        for (other, entry) in entries where other != node { least = min(least, entry.last.map(time) ?? .min) }
        for exit in exits { least = min(least, exit.last.map(time) ?? .min) }
        return least
    }

    private static func away(_ comparison: Comparison) -> Comparison {
        var capped: Comparison = comparison
        capped.wallMilliseconds = min(comparison.wallMilliseconds, comparison.loneMilliseconds)
        capped.isTogether = false
        return capped
    }

    private mutating func dropCoveredExits() {
        guard let latest = exits.last else { return }
        var covered: EngineInstant = entries.values.map { $0.last?.until ?? .zero }.min() ?? latest.at
        for exit in exits.reversed() where exit.at > covered { covered = min(covered, exit.last?.until ?? .zero) }
        exits.removeAll { $0.at <= covered }
    }
}
