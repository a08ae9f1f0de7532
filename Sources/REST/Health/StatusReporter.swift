internal import ACSCluster
internal import ACSMembership
internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSReplication
internal import ACSStore
internal import AutoClusterSyncNode
internal import Transport
internal import TransportKit

/// Collects the content of `/health/info`.
struct StatusReporter: Sendable {
    let settings: Settings
    let parts: NodeParts

    /// What the engines know, from one moment.
    private struct View {
        var members: [NodeStatus.Member]
        var isSynced: Bool
        var syncWaits: [String]
        var holdups: [Holdup]
        var summary: TreeSummary
        var isRosterStored: Bool
        var links: [LinkStatus]
    }

    /// `isForOperator`: see `CollectionStatus.all`. `showsFaults`: see `Node.warnings`.
    func report(isForOperator: Bool, showsFaults: Bool) async -> NodeStatus {
        let collections: [CollectionStatus] = await CollectionStatus.all(of: parts.node, isForOperator: isForOperator)
        let waitingEditCount: Int = parts.node.figures?.waitingEditCount ?? 0
        let (figures, node, readiness) = (parts.node.figures, parts.node, parts.readiness)
        let view = await node.look { core, moment in
            View(
                members: Self.members(core, moment), isSynced: core.isSynced(at: moment),
                syncWaits: core.syncWaits(at: moment),
                holdups: core.replication.holdups(at: moment.time), summary: moment.summary,
                isRosterStored: core.replication.isRosterStored,
                links: core.membership.links.map { LinkStatus($0, from: core.membership.local) })
        }
        // This is read after the view, so it covers the commit that has made the view's fingerprint.
        let isIdle: Bool = figures?.isIdle ?? false
        let isRosterStored: Bool = view?.isRosterStored ?? false
        let isSettled: Bool? = node.standsAlone ? nil : (isIdle && isRosterStored)
        let links: [LinkStatus] = view?.links ?? []
        let waitsAlone = settings.cluster == nil ? figures?.syncWaitsAlone : nil
        let warnings: [Warning] = await node.warnings(showsFaults: showsFaults, collections: collections.map(\.figures))
        let fingerprint = (view?.summary ?? figures?.summary)?.fingerprint
        let clock: ClockStatus? = ClockStatus(of: node).flatMap { $0.warnings.isEmpty ? nil : $0 }
        var members: [NodeStatus.Member] = view?.members ?? [alone(fingerprint)]
        if let own = members.firstIndex(where: { $0.name == settings.nodeName }) {
            members[own].clockOffset = clock?.ownError
            members[own].version = BuildInfo.version
            members[own].warnings = warnings
        }
        return NodeStatus(
            nodeName: settings.nodeName, readiness: readiness,
            unreachableAddress: node.unreachableAddress.map { "\($0)" },
            isSynced: view?.isSynced ?? (waitsAlone == []),
            isClusterMode: settings.cluster != nil, transport: settings.cluster?.transport.kind,
            members: members, todoCount: figures?.todoCount, fingerprint: fingerprint,
            gc: figures.map { GCStatus($0, holdups: view?.holdups ?? $0.holdupsAlone) },
            heldBackCount: figures?.spoiltCount, syncWaits: view?.syncWaits ?? waitsAlone ?? [],
            warnings: warnings,
            diskFault: figures?.diskFault?.description, recordCount: figures?.recordCount ?? 0,
            mistypedCounts: figures?.mistypedCounts ?? [:], sharesDeclarations: node.takesApply,
            undeclared: figures?.undeclaredCollections ?? [], conflictCount: figures?.openConflictCount ?? 0,
            asideTables: figures?.asideTables ?? [],
            dropped: figures?.outsideChanges.dropped ?? [], backup: node.backupStatus, isolation: await node.isolation,
            collections: collections, waitingEditCount: waitingEditCount, isSettled: isSettled, links: links,
            clock: clock)
    }

    private static func members(_ core: NodeCore, _ moment: Moment) -> [NodeStatus.Member] {
        let wall: Int64 = core.wallMilliseconds(at: moment)
        func ago(_ age: Duration) -> Int64 { wall - age.wholeNanoseconds / 1_000_000 }
        let statuses = core.replication.peerStatus(at: moment.time)
        let peers = Dictionary(statuses.map { ($0.nodeID, $0) }) { first, _ in first }
        let (now, roundTrips) = (core.membership.ownTime(at: moment.time), core.membership.roundTrips)
        let faulty: Set<String> = Set(core.membership.linkFaults.map(\.name))
        return core.membership.members.filter(\.isConfirmed).map { member in
            var shown = NodeStatus.Member(
                name: member.name, address: "\(member.address)", status: member.status, http: member.tags.http)
            shown.declaration = member.tags.values[MemberTags.Key.declaration]
            guard member.name != core.membership.local.name else {
                (shown.lag, shown.fingerprint) = (.zero, moment.summary.fingerprint)
                return shown
            }
            shown.version = member.release
            shown.warnings = member.warnings
            // Probes are rare under the profile `wan`, and in a large cluster.
            let ages: [Duration?] = [
                member.lastSeen.map { now - $0 },
                member.nodeID.flatMap { core.replication.heartbeatAge(of: $0, at: moment.time) },
            ]
            shown.lastSeenMilliseconds = ages.compactMap { $0 }.min().map(ago)
            shown.roundTrip = roundTrips[member.name]
            guard let peer = member.nodeID.flatMap({ peers[$0] }) else { return shown }
            shown.lag = peer.lag
            shown.clockOffset = core.timekeeper.offsetMilliseconds(of: peer.nodeID).map { .milliseconds($0) }
            shown.obstacle = peer.obstacleText
            // The last heartbeat over a faulty link may be of any age.
            guard !faulty.contains(member.name) else { return shown }
            shown.fingerprint = peer.summary?.fingerprint
            shown.differsSinceMilliseconds = core.replication.difference(
                of: peer.nodeID, from: moment.summary, at: moment.time
            ).map(ago)
            return shown
        }
    }

    /// This node as the only member: it stands alone, or does not look for other nodes yet.
    private func alone(_ fingerprint: String?) -> NodeStatus.Member {
        let http = HostAndPort(host: settings.http.host, port: settings.http.port)
        let configured = settings.cluster.map { "\($0.bindAddress)" } ?? ""
        return NodeStatus.Member(
            name: settings.nodeName, address: parts.node.transport.map { "\($0.boundAddress)" } ?? configured,
            status: .alive, http: parts.isEmbedded ? nil : settings.http.url(http), lag: .zero,
            fingerprint: fingerprint,
            declaration: parts.node.declarations.digest)
    }
}
