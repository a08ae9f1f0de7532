internal import ACSMembership
internal import ACSReplication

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
