internal import ACSCluster
internal import ACSMembership
internal import ACSNodeConfiguration
internal import ACSREST
internal import AutoClusterSyncNode
internal import Glibc
internal import Logging

/// Shows this node to the `serf` program as an agent.
struct SerfAgent: RPCNode {
    /// How long a request waits for a node that is still opening its database.
    private static let startWait: Duration = .seconds(5)
    private static let startPoll: Duration = .milliseconds(50)

    let parts: NodeParts
    let tap: LogTap
    let isEncrypted: Bool
    let logger: Logger

    private var driver: NodeDriver? { parts.node.driver }

    func hasStarted() async -> Bool {
        let deadline = ContinuousClock.now + Self.startWait
        while driver == nil, !Task.isCancelled, ContinuousClock.now < deadline {
            try? await Task.sleep(for: Self.startPoll)
        }
        return driver != nil
    }

    func members() async -> [RPCMember] {
        guard let driver else { return [] }
        let members = await driver.look { core, _ in core.membership.members }
        return members.filter(\.isConfirmed).map { RPCMember($0) }
    }

    func stats() async -> [String: [String: String]] {
        guard let driver else { return [:] }
        let (local, members, health, times) = await driver.look { core, _ in
            (
                core.membership.localMember, core.membership.members, core.membership.localHealth,
                core.membership.serfTimes
            )
        }
        let statuses = members.filter(\.isConfirmed).map(\.serfStatus)
        let failedCount = statuses.count { $0 == "failed" }
        let leftCount = statuses.count { $0 == "left" }
        let serf: [String: String] = [
            "members": "\(statuses.count)", "failed": "\(failedCount)", "left": "\(leftCount)",
            "health_score": "\(health)", "encrypted": "\(isEncrypted)",
            "member_time": "\(times.member)", "event_time": "\(times.event)", "query_time": "\(times.query)",
        ]
        let runtime: [String: String] = [
            "os": "linux", "version": "auto-cluster-sync \(BuildInfo.version)",
            "cpu_count": "\(sysconf(Int32(_SC_NPROCESSORS_ONLN)))",
        ]
        return [
            "agent": ["name": local.name], "runtime": runtime, "serf": serf, "tags": local.tags.values,
            "event_handlers": [:],
        ]
    }

    func coordinate(of name: String) async -> MessagePackValue? {
        guard let driver else { return nil }
        return await driver.look { core, _ in core.membership.coordinate(of: name)?.value }
    }

    func forceLeave(_ name: String, prune: Bool) async { await driver?.forceLeave(name, prune: prune) }

    func leave() async {
        logger.info("Told to stop through Serf's RPC")
        parts.stop()
    }

    func pingAll(within time: Duration, onAck: @escaping @Sendable (String) -> Void) async {
        await driver?.pingAll(within: time, onAck: onAck)
    }

    func watchMembers(_ onEvent: @escaping @Sendable (RPCMember.Event, RPCMember) -> Void) async {
        while driver == nil, !Task.isCancelled { try? await Task.sleep(for: Self.startPoll) }
        await driver?.watchMembers { event in
            if let (kind, member) = Self.change(in: event), member.isConfirmed { onEvent(kind, RPCMember(member)) }
        }
    }

    func watchLog(from level: RPCLogLevel, _ onLine: @escaping @Sendable (String) -> Void) async {
        let least: Logger.Level =
            switch level {
            case .trace: .trace
            case .debug: .debug
            case .info: .info
            case .warn: .warning
            case .err: .error
            }
        await tap.watch(from: least, onLine)
    }

    private static func change(in event: MembershipEvent) -> (RPCMember.Event, Member)? {
        switch event {
        case .memberJoined(let member): (.joined, member)
        case .memberLeft(let member): (.left, member)
        case .memberFailed(let member, _): (.failed, member)
        case .memberUpdated(let member): (.updated, member)
        case .memberForgotten(let member): (.reaped, member)
        default: nil
        }
    }
}

extension RPCMember {
    fileprivate init(_ member: Member) { self.init(status: member.serfStatus, fields: member.serfFields) }
}
