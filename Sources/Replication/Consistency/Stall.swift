internal import ACSReplicatedData
internal import Transport

/// Work that an open node cannot do until replicas return or the operator acts.
package struct Stall: Hashable, Sendable {
    /// What waits.
    package enum Work: String, Sendable, CaseIterable {
        /// Writes with the concern `majority`.
        case majority
        /// The removal of expired records, and compaction.
        case sweep
    }

    /// A sweep that is later than this has missed its turn.
    private static let sweepPatienceMilliseconds: Int64 = 15_000

    /// What waits.
    package let work: Work
    /// The cause and its remedy.
    private let cause: String

    /// One sentence for the operator.
    package var description: String {
        switch work {
        case .majority: "writes with w=majority, since no majority is in reach: \(cause)"
        case .sweep: "the removal of expired records and of old entries in sets and counters: \(cause)"
        }
    }

    /// The stalls of a node.
    ///
    /// - Parameters:
    ///   - absent: the names of the replicas that it does not reach.
    ///   - uncompared: those of them that the sweep waits for; `nil`: all.
    ///   - replicaCount: all replicas, the node included; `nil`: it does not know its cluster.
    ///   - nextExpiry: see `Moment.nextExpiry`.
    ///   - absence: why the replica of a name is absent.
    package static func all(
        absent: [String], uncompared: [String]? = nil, replicaCount: Int?, nextExpiry: Int64?, wallMilliseconds: Int64,
        absence: (String) -> Absence = { _ in .down }
    ) -> [Self] {
        let silentCount: Int = absent.count { absence($0) != .throughOthers }
        let hasMajority: Bool = WriteConcern.majority.isMet(by: (replicaCount ?? 0) - silentCount, of: replicaCount)
        let isSweepLate: Bool = nextExpiry.map { $0 < wallMilliseconds - sweepPatienceMilliseconds } ?? false
        let works: [Work] = (hasMajority ? [] : [.majority]) + (isSweepLate ? [.sweep] : [])
        return works.map { work in
            let names: [String] = work == .sweep ? uncompared ?? absent : absent
            return Self(work: work, cause: cause(names, absence, knowsCluster: replicaCount != nil))
        }
    }

    private static func cause(_ absent: [String], _ absence: (String) -> Absence, knowsCluster: Bool) -> String {
        guard knowsCluster else {
            return
                "this node does not know its cluster yet; it has to meet its seeds, so take those that are gone out of cluster.seeds on every node"
        }
        guard !absent.isEmpty else {
            return "one synced node has to meet every replica; a slow clock, waiting writes by SQL "
                + "and a running copy of a database hold it up too"
        }
        return Absence.allCases.compactMap { kind -> String? in
            let names: [String] = absent.filter { absence($0) == kind }.sorted()
            let list: String = names.prefix(10).joined(separator: ", ") + (names.count > 10 ? " and more" : "")
            return names.isEmpty ? nil : kind.remedy(for: list)
        }.joined(separator: "; ")
    }
}

extension ReplicationEngine {
    /// Restarts and short cuts cause stalls that are not worth an event.
    private static let stallPatience: Duration = .seconds(5)

    /// What this node cannot do now. `wallMilliseconds`: its confirmed time.
    package func stalls(wallMilliseconds: Int64) -> [Stall] {
        guard isReady, !isLeaving else { return [] }
        // The placeholder of a node that runs is about to retire, and needs no operator.
        let replicas: [Roster.Replica] = ledger.replicas.filter {
            table.has($0.nodeID) || !gc.keeper.isPlaceholder($0) || !gc.keeper.isRunning($0.name, table)
        }
        let absent: [Roster.Replica] = replicas.filter { !table.has($0.nodeID) }
        let awaited: [NodeID] = absent.isEmpty ? [] : awaitedBySweep
        return Stall.all(
            absent: absent.map(\.name), uncompared: absent.filter { awaited.contains($0.nodeID) }.map(\.name),
            replicaCount: knowsCluster ? replicas.count + 1 : nil, nextExpiry: sweep.nextExpiry,
            wallMilliseconds: wallMilliseconds, absence: absence(of:))
    }

    /// Runs with each regular heartbeat. Reports a lasting stall once, and its end.
    mutating func reportStalls(at now: EngineInstant) -> [Effect] {
        let stalls: [Stall] = stalls(wallMilliseconds: gc.confirmedMilliseconds)
        return Stall.Work.allCases.compactMap { work in
            guard let stall = stalls.first(where: { $0.work == work }) else {
                return stalled.removeValue(forKey: work)?.isReported == true && !isLeaving ? .emit(.resumed(work)) : nil
            }
            let (since, isReported): (EngineInstant, Bool) = stalled[work] ?? (now, false)
            stalled[work] = (since, now - since >= Self.stallPatience)
            return !isReported && now - since >= Self.stallPatience ? .emit(.stalled(stall)) : nil
        }
    }
}
