internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSRuntime
internal import ACSStore
internal import AutoClusterSyncNode

/// The checks that depend on the moment: the rate of writes, and rights that a reload has changed.
extension RecordResource {
    private static let start: ContinuousClock.Instant = .now

    /// The caller's rights by the node's present declaration; `nil`: that is gone.
    func presentRights(of caller: Caller, on node: Node) -> Rights? {
        let (all, name): (Declarations, String) = (node.declarations, declaration.name)
        return (declaration.layout.view == nil ? all.collections : all.views).first { $0.name == name }.map {
            Rights(caller, $0)
        }
    }

    /// Throws if the rights have changed since the request began. A client can hold its body back until after a reload.
    func checkRightsHold(_ rights: Rights, of caller: Caller, on node: Node) throws(Problem) {
        guard isReplaced.isSet else { return }
        guard let present = presentRights(of: caller, on: node) else { throw .noSuchCollection }
        guard present != rights else { return }
        throw Rights.Verb.writes.allSatisfy { present[$0] == .nothing } ? caller.refusal : .changedRights
    }

    /// Call this just before the write.
    func admit(_ plan: Plan, _ arguments: Arguments, on node: Node) throws(Problem) {
        try checkRightsHold(plan.rights, of: arguments.caller, on: node)
        if plan.isCounted { try count(writes: 1, of: arguments) }
    }

    /// Throws 429, and then counts nothing. A negative count takes writes back.
    func count(writes count: Int, of arguments: Arguments) throws(Problem) {
        guard count != 0, let rate = limits?.writes else { return }
        let (user, start): (Int, ContinuousClock.Instant) = (ListCaller(arguments).id, Self.start)
        guard let wait = rates.update({ $0?.take(count, for: user, at: .now - start) }) else { return }
        var problem: Problem = .tooManyWrites(rate.text, retryAfterSeconds: Int((wait / .seconds(1)).rounded(.up)))
        if count > rate.count { problem.detail += ", so a batch may have at most \(rate.count)" }
        throw problem
    }
}
