internal import ACSMembership
internal import ACSReplicatedData
internal import ACSReplication

/// What the seeds mean for a node that has yet to prove that it has the cluster's data.
extension ClusterFounding {
    /// The seeds that keep such a node from being synced. A seed of another cluster always counts: this cluster may be the
    /// wrong one of two.
    func awaitedSeeds(_ membership: MembershipEngine, _ roster: Roster, hasPeers: Bool) -> [MissingSeed] {
        guard !membership.configuration.joining.isBootstrap else { return [] }
        let missing: [MissingSeed] = membership.missingSeeds
        return dependsOnSeeds(roster, hasPeers: hasPeers) ? missing : missing.filter { $0.outcome == .otherCluster }
    }

    /// `needsProof`: the node is such a one. Otherwise no seed counts.
    func surroundings(_ membership: MembershipEngine, _ state: GCState, needsProof: Bool, hasPeers: Bool)
        -> Surroundings
    {
        var surroundings = Surroundings()
        surroundings.hasLostName = membership.hasLostName
        surroundings.mayLackReplicas = awaitsRoster
        guard needsProof else { return surroundings }
        surroundings.isAsking = membership.isAsking
        guard !membership.configuration.joining.isBootstrap else { return surroundings }
        let awaited: [MissingSeed] = awaitedSeeds(membership, state.roster, hasPeers: hasPeers)
        surroundings.seeds = Surroundings.Seeds(awaited)
        // This outlives a restart, also in a cluster that has no data or is not founded yet.
        let hasKnownCluster: Bool = hasRestartedAsMember && state.hasKnownCluster
        let needsSeeds: Bool = !hasKnownCluster && dependsOnSeeds(state.roster, hasPeers: hasPeers)
        if needsSeeds || awaited.contains(where: { $0.outcome == .otherCluster }) {
            surroundings.mayLackReplicas = true
        }
        return surroundings
    }
}

extension Surroundings.Seeds {
    /// The worst state among these seeds.
    init(_ missing: [MissingSeed]) { self = missing.map { Self($0.outcome) }.max() ?? .met }

    private init(_ outcome: SeedJoiner.Outcome?) {
        switch outcome {
        case .refused: self = .refusing
        case .otherKey: self = .otherKey
        case .otherTransport: self = .otherTransport
        case .joined, .noAnswer, .resolutionFailed, .otherVersion, .ownAddress, .nameConflict, .copy, .otherCluster,
            nil:
            self = .unknown
        }
    }
}
