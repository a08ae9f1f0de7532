internal import ACSCluster
internal import ACSMembership
internal import Transport

/// Whether members were suspected or declared failed for a good reason.
extension World {
    /// A member must not be declared failed after a pause of at most this length.
    private static let longestPause: Duration = .seconds(3)
    /// For this long after trouble between two nodes, one of them may declare the other failed. It is the longest time
    /// until a suspicion is confirmed, or refuted once the trouble is over.
    private static let ownTrouble: Duration = .seconds(10)
    /// The same for a verdict from another node. The nodes that passed it on may have been paused or cut off meanwhile.
    static let toldTrouble: Duration = .seconds(25)

    /// `observer` sees a member as failed. `accuser` is the node that declared it, which may be the observer.
    func noteFailure(of member: Member, by accuser: String, seenBy observer: Int) {
        stats.failures += 1
        guard let index = SimulatedNode.index(member.address), index < nodes.count else { return }
        verdicts?.append(Verdict(at: now, observer: observer, member: index, hasFailed: true))
        let subject = nodes[index]
        // Another node may be at this address now, or the same one with another name. Or the node is held back because
        // a copy of it runs.
        guard subject.name == member.name, !isHeldBack(subject) else { return }
        if subject.process != nil { failedViews[FailedView(observer: observer, member: index)] = now }
        if neverPaused(subject) { stats.healthyFailures += 1 }
        let isOwn = accuser == nodes[observer].name
        let since = ago(isOwn ? Self.ownTrouble : Self.toldTrouble)
        guard since > .zero, let accuserIndex = nodes.firstIndex(where: { $0.name == accuser }),
            subject.hasRun(since: since), subject.longPauseEnd.map({ $0 < since }) ?? true,
            !subject.isPausedNow || subject.stillSince.map({ now - $0 <= Self.longestPause }) ?? true,
            couldTalk(accuserIndex, index, since: since)
        else { return }
        // A short pause may use up most of the time for a refutation. The rest is enough, unless the member was cut off
        // from some node: that node may have suspected it earlier, or the refutation has to take a detour.
        if !subject.hasBeenWell(since: since), !isConnectedToAll(index, since: since) { return }
        // No node relays for one that is held back.
        if isHeldBack(nodes[accuserIndex]), !network.hasConnected(accuserIndex, index, since: since) { return }
        // A verdict that waited in a paused process is out of date.
        if !isOwn, !nodes[observer].hasBeenWell(since: since) || !nodes[accuserIndex].hasRun(since: since) { return }
        stats.falseFailures += 1
        violate(.falseFailure, "\(nodes[observer].name) declared \(member.name) failed, accused by \(accuser)")
    }

    /// Checks a suspicion. A member that is well and reachable, at least through other nodes, must not be suspected.
    /// This holds only where packets are neither lost nor late, and where no two nodes are cut off from each other
    /// completely: the old verdict of such a node becomes a suspicion for every node that gets its member list later.
    func noteSuspicion(of member: Member, by accuser: String, seenBy observer: Int) {
        guard let index = SimulatedNode.index(member.address), index < nodes.count else { return }
        verdicts?.append(Verdict(at: now, observer: observer, member: index, hasFailed: false))
        let faults = options.faults
        guard options.transport == .udp, faults.loss == 0, faults.tailRate == 0, faults.corruption == 0,
            accuser == nodes[observer].name, nodes[index].name == member.name, !isHeldBack(nodes[index])
        else { return }
        let since = ago(Self.ownTrouble)
        // A pause of the observer is no excuse.
        guard nodes[index].hasBeenWell(since: since), nodes[observer].hasRun(since: since),
            couldProbe(observer, index, since: since), couldAllTalk(since: ago(Self.toldTrouble))
        else { return }
        violate(.falseSuspicion, "\(accuser) suspects \(member.name)")
    }

    /// A node whose name or identity is in use elsewhere waits, and is no member meanwhile.
    func isHeldBack(_ node: SimulatedNode) -> Bool { node.process?.core.membership.isHeldBack == true }

    /// `observer` sees a member alive again that it saw as failed.
    func noteReturn(of member: Member, seenBy observer: Int) {
        guard let index = SimulatedNode.index(member.address),
            let failedAt = failedViews.removeValue(forKey: FailedView(observer: observer, member: index))
        else { return }
        let node = nodes[index]
        // A paused observer does not see the return either.
        let wellSince = [
            failedAt, node.lastPauseEnd ?? .zero, node.process?.startedAt ?? .zero,
            nodes[observer].lastPauseEnd ?? .zero,
        ].reduce(.zero, max)
        stats.slowestReturn = max(stats.slowestReturn, now - wellSince)
        stats.returns += 1
    }

    /// Kills a node for good, and measures in `detections` how soon the others notice.
    package func killForGood(_ index: Int) {
        detections[index] = Detection(killedAt: now)
        kill(index)
    }

    func noteDetection(of member: Member, hasFailed: Bool) {
        guard !detections.isEmpty, let index = SimulatedNode.index(member.address), var detection = detections[index]
        else { return }
        let time = now - detection.killedAt
        if hasFailed {
            detection.firstFailed = detection.firstFailed ?? time
            detection.failedCount += 1
            if detection.failedCount == nodes.count(where: { $0.process != nil }) { detection.allFailed = time }
        } else {
            detection.firstSuspected = detection.firstSuspected ?? time
        }
        detections[index] = detection
    }

    /// The time between two pauses is too short for an answer if it is less than this. The pauses then count as one.
    private static let breath: Duration = .seconds(1)

    func notePause(of node: SimulatedNode) {
        if let end = node.lastPauseEnd, now - end < Self.breath { return }
        node.stillSince = now
    }

    /// Whether the pause that ends now, with those just before it, was so long that the member may be declared failed.
    func wasLong(_ node: SimulatedNode) -> Bool { node.stillSince.map { now - $0 > Self.longestPause } ?? false }

    private func neverPaused(_ node: SimulatedNode) -> Bool {
        node.process != nil && node.lastPauseEnd == nil && !node.isPausedNow
    }

    /// Whether two nodes could hear each other since `instant`, directly or through a third one that was well.
    private func couldTalk(_ first: Int, _ second: Int, since instant: EngineInstant) -> Bool {
        first == second || network.hasConnected(first, second, since: instant)
            || relayCount(first, second, since: instant) > 0
    }

    /// Whether a probe of `second` by `first` had to succeed: directly, or with any choice of helpers.
    private func couldProbe(_ first: Int, _ second: Int, since instant: EngineInstant) -> Bool {
        if network.hasConnected(first, second, since: instant) { return true }
        let useful = relayCount(first, second, since: instant)
        return useful > 0 && nodes.count - 2 - useful < options.membership.indirectProbeCount
    }

    private func relayCount(_ first: Int, _ second: Int, since instant: EngineInstant) -> Int {
        nodes.count { relay in
            relay.index != first && relay.index != second && relay.hasBeenWell(since: instant)
                && (relay.heldBackAt.map { $0 < instant } ?? true)
                && network.hasConnected(first, relay.index, since: instant)
                && network.hasConnected(relay.index, second, since: instant)
        }
    }

    private func isConnectedToAll(_ index: Int, since instant: EngineInstant) -> Bool {
        nodes.allSatisfy { $0.index == index || network.hasConnected($0.index, index, since: instant) }
    }

    private func couldAllTalk(since instant: EngineInstant) -> Bool {
        nodes.indices.allSatisfy { first in
            nodes.indices.allSatisfy { second in second <= first || couldTalk(first, second, since: instant) }
        }
    }

    /// Every node sees every node as alive.
    package var isWhole: Bool {
        present.allSatisfy { $0.process?.core.membership.count(of: .alive) == present.count }
    }
}

/// How soon a dead node was noticed, counted from its death.
package struct Detection: Hashable, Sendable {
    let killedAt: EngineInstant
    /// The first suspicion of any node.
    package internal(set) var firstSuspected: Duration?
    /// The first node that declared it failed.
    package internal(set) var firstFailed: Duration?
    /// All running nodes have declared it failed.
    package internal(set) var allFailed: Duration?
    var failedCount = 0
}

/// An observer that sees a member as failed, by their indices.
struct FailedView: Hashable, Sendable {
    var observer: Int
    var member: Int
}
