internal import Cluster
internal import Membership
internal import Replication
internal import Runtime
internal import Store
internal import Transport
internal import TransportKit

/// Collects the content of `/health/info`.
struct StatusReporter: Sendable {
    let settings: Settings
    let parts: NodeParts

    func report() async -> NodeStatus {
        let (store, core, readiness) = (parts.store, parts.core, parts.readiness)
        let holdups = await core?.driver?.look { core, moment in core.replication.holdups(at: moment.time) }
        return NodeStatus(
            nodeName: settings.nodeName, readiness: readiness,
            unreachableAddress: core?.standing.value.unreachableAddress.map { "\($0)" }, isSynced: await isSynced(core),
            isClusterMode: settings.cluster != nil, transport: settings.cluster?.transport.kind,
            members: await members(core), todoCount: store?.todoCount, fingerprint: store?.summary.fingerprint,
            collection: store.map { CollectionStatus($0, holdups: holdups ?? $0.holdupsAlone) })
    }

    private func isSynced(_ core: ClusterCore?) async -> Bool {
        guard settings.cluster != nil else { return parts.store != nil }
        return await core?.driver?.look { core, _ in core.replication.isSynced } ?? false
    }

    private func members(_ core: ClusterCore?) async -> [NodeStatus.Member] {
        guard let driver = core?.driver else { return [alone(core)] }
        let (known, peers, now) = await driver.look { core, moment in
            let peers = core.replication.peerStatus(wallMilliseconds: moment.wallMilliseconds, at: moment.time)
            return (
                core.membership.members, Dictionary(peers.map { ($0.nodeID, $0) }) { first, _ in first },
                core.membership.ownTime(at: moment.time)
            )
        }
        let roundTrips = await driver.look { core, _ in core.membership.roundTrips }
        var members: [NodeStatus.Member] = []
        for member in known where member.isConfirmed {
            let age = member.lastSeen.map { now - $0 }
            let isSelf = member.name == settings.nodeName
            let peer = member.nodeID.flatMap { peers[$0] }
            members.append(
                NodeStatus.Member(
                    name: member.name, address: "\(member.address)", status: member.status,
                    http: member.tags.http,
                    lastSeenMilliseconds: isSelf
                        ? nil : age.map { WallClock.milliseconds() - $0.wholeNanoseconds / 1_000_000 },
                    lag: isSelf ? .zero : peer?.lag,
                    clockOffset: isSelf ? nil : peer?.clockOffsetMilliseconds.map { .milliseconds($0) },
                    roundTrip: roundTrips[member.name]))
        }
        return members
    }

    /// This node as the only member: it stands alone, or does not look for other nodes yet.
    private func alone(_ core: ClusterCore?) -> NodeStatus.Member {
        let http = HostAndPort(host: settings.http.host, port: settings.http.port)
        let configured = settings.cluster.map { "\($0.bindAddress)" } ?? ""
        return NodeStatus.Member(
            name: settings.nodeName, address: core.map { "\($0.transport.boundAddress)" } ?? configured,
            status: .alive, http: settings.http.url(http), lag: .zero)
    }
}
