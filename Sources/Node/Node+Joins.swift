internal import ACSCluster
internal import ACSMembership

extension Node {
    /// `replicas(before:)` for a client's write. A peer's roster can name a new replica before this node has reached it and
    /// knows its version. This waits up to 3 s for such replicas.
    func replicasAfterJoins(before version: UInt8) async -> [String] {
        var names: [String] = await replicas(before: version)
        var triesLeft: Int = 30
        while !names.isEmpty, triesLeft > 0, let met = await look({ core, _ in core.membership.metNames }) {
            if met.isDisjoint(with: names) { try? await Task.sleep(for: .milliseconds(100)) }
            names = await replicas(before: version)
            triesLeft = met.isDisjoint(with: names) ? triesLeft - 1 : 0
        }
        return names
    }
}

extension MembershipEngine {
    /// All members but the living ones that this node knows only by hearsay.
    fileprivate var metNames: Set<String> { Set((livingMembers + members.filter { !$0.status.isLiving }).map(\.name)) }
}
