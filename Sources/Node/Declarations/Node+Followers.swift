internal import ACSCluster
internal import ACSMembership
package import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSReplication
internal import ACSRuntime
internal import ACSStore
internal import Transport

/// What the other replicas declare, as far as their tags tell.
extension Node {
    /// A replica with other declarations than the shared ones.
    package struct Laggard: Sendable, Equatable {
        /// That of the replica.
        package let name: String
        /// A clause for the operator, which fits one replica or several.
        package let reason: String
        /// Whether the replica is likely to follow within moments.
        package let isUnderWay: Bool
    }

    private struct Announcement: Sendable {
        let name: String
        /// Whether the node has met the replica since its own start.
        var isKnown: Bool = false
        var isRunning: Bool = false
        var digest: String?
        /// `nil`: the replica does not follow shared declarations.
        var obstacle: DeclarationKeeper.Obstacle?
    }

    /// By name. Empty without shared declarations.
    package var laggards: [Laggard] {
        get async {
            guard let shared = sharedDeclarations else { return [] }
            return await announcements.filter { !$0.isKnown || $0.digest != shared.digest }.map(Self.laggard)
        }
    }

    /// This node, if it is among the `laggards`.
    var ownLaggard: Laggard? {
        guard let shared = sharedDeclarations, declarations.digest != shared.digest else { return nil }
        return Self.laggard(ownAnnouncement)
    }

    /// For each other replica that serves this node's declarations and has no token for one of their roles, a sentence.
    package var missingRoles: [String] {
        get async {
            let (name, digest): (String, String?) = (configuration.nodeName, declarations.digest)
            let members: [ACSMembership.Member] = await look { core, _ in core.membership.members } ?? []
            return members.filter { $0.name != name && $0.tags.values[MemberTags.Key.declaration] == digest }
                .flatMap { $0.warnings ?? [] }.filter { $0.kind == WarningKind.roleWithoutTokens.rawValue }.map(
                    \.message)
        }
    }

    /// The replicas that would not follow `file` now, although it differs from their declarations or may do so.
    package func laggards(afterApplying file: CollectionsFile) async -> [Laggard] {
        await replicas(differingFrom: file).filter { !$0.isUnderWay }
    }

    /// The replicas whose declarations differ from `file`, or may do so.
    func replicas(differingFrom file: CollectionsFile) async -> [Laggard] {
        let digest: String? = Declarations(file).digest
        return await announcements.filter { !$0.isKnown || $0.digest != digest }.map(Self.laggard)
    }

    /// The replicas that declare this collection or may do so, by name.
    package func possibleUsers(of collection: String) async -> [String] {
        let own: Declarations = declarations
        let isDeclared: Bool = own.collections.contains { $0.name == collection }
        return await announcements.filter { !$0.isKnown || ($0.digest == own.digest ? isDeclared : $0.digest != nil) }
            .map(\.name)
    }

    private static func laggard(_ replica: Announcement) -> Laggard {
        let reason: String? =
            switch replica.obstacle {
            case nil where replica.isKnown: "cluster.declarations is local"
            case _ where !replica.isRunning: "out of reach"
            case .full?: "no disk space for the new tables"
            case .unreadable?: "the release is too old for these declarations"
            case .program?: "a Swift program, which obeys the withdrawn rights and keeps its own fields"
            case .failed?: "a fault, which the log there names"
            case .clear?, nil: nil
            }
        return Laggard(name: replica.name, reason: reason ?? "under way", isUnderWay: reason == nil)
    }

    private var ownAnnouncement: Announcement {
        Announcement(
            name: configuration.nodeName, isKnown: true, isRunning: true, digest: declarations.digest,
            obstacle: keeper.follows ? keeper.obstacle.value : nil)
    }

    /// Those of all replicas, this node included, by name.
    private var announcements: [Announcement] {
        get async {
            let met: [Announcement]? = await look { core, _ in
                core.membership.members.filter(\.isConfirmed).map { member in
                    Announcement(
                        name: member.name, isKnown: true,
                        isRunning: member.status == .alive || member.status == .suspect,
                        digest: member.tags.values[MemberTags.Key.declaration],
                        obstacle: member.tags.values[DeclarationKeeper.tag].map {
                            DeclarationKeeper.Obstacle(rawValue: $0) ?? .failed
                        })
                }
            }
            let own: Announcement = ownAnnouncement
            let known: [Announcement] = [own] + (met ?? [])
            let others: [String] = (store?.gc.state.roster.replicas ?? []).filter { $0.nodeID != nodeID }.map(\.name)
            return Set(others + [own.name]).sorted().map { name in
                known.first { $0.name == name } ?? Announcement(name: name)
            }
        }
    }
}
