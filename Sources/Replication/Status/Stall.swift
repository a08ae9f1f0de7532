internal import ACSReplicatedData
internal import Transport

/// Work that an open node cannot do until replicas return or the operator acts.
package struct Stall: Hashable, Sendable {
    package enum Work: String, Sendable, CaseIterable {
        /// Writes with the concern `majority`.
        case majority
        /// The removal of expired records, and compaction.
        case sweep
    }

    /// A sweep that is later than this has missed its turn.
    private static let sweepPatienceMilliseconds: Int64 = 15_000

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
        let hasMajority: Bool = WriteConcern.majority.isMet(by: (replicaCount ?? 0) - absent.count, of: replicaCount)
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

extension Stall {
    /// The stalls of an open node. `wallMilliseconds`: its confirmed time.
    static func all(_ store: StoreState, _ ledger: Ledger, _ table: PeerTable, wallMilliseconds: Int64) -> [Self] {
        // The placeholder of a node that runs is about to retire, and needs no operator.
        let replicas: [Roster.Replica] = ledger.replicas.filter {
            let isReplaced: Bool = ledger.members.isPlaceholder($0) && ledger.members.isRunning($0.name, table)
            return table.has($0.nodeID) || !isReplaced
        }
        let absent: [Roster.Replica] = replicas.filter { !table.has($0.nodeID) }
        let awaited: [NodeID] = absent.isEmpty ? [] : Sweeper.awaited(store, ledger, table)
        return all(
            absent: absent.map(\.name), uncompared: absent.filter { awaited.contains($0.nodeID) }.map(\.name),
            replicaCount: ledger.misses(.unknownReplica) ? nil : replicas.count + 1, nextExpiry: store.nextExpiry,
            wallMilliseconds: wallMilliseconds, absence: { Absence(of: $0, ledger, table) })
    }
}
