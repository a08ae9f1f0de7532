internal import ACSMembership
internal import ACSReplicatedData
internal import ACSReplication

// Events in a few words, for users who watch a run.

extension MembershipEvent {
    var summary: String {
        switch self {
        case .memberHeard(let member): "heard of \(member.name)"
        case .memberJoined(let member): "\(member.name) joined"
        case .memberUpdated(let member): "\(member.name) updated"
        case .memberSuspected(let member, let accuser): "\(member.name) suspected by \(accuser)"
        case .memberRefuted(let member): "\(member.name) refuted, incarnation \(member.incarnation)"
        case .memberFailed(let member, let accuser): "\(member.name) failed, says \(accuser)"
        case .memberLeft(let member): "\(member.name) left"
        case .memberForgotten(let member): "\(member.name) forgotten"
        case .nameConflict(let conflict): "conflict over the name \(conflict.name)"
        case .copyFound(let name, let place): "\(name) at \(place) is a copy of it"
        case .otherCluster(let cluster, _, let place): "\(place) belongs to \(cluster.text)"
        case .unreachable(let place): "nobody reaches it at \(place)"
        case .reachable(let place): "somebody reaches it at \(place)"
        case .lostAddress(let name, let place, let peer): "\(peer), which is \(name), says that it lives at \(place)"
        case .joinerUnreached(let member): "\(member.name) has dialled, and does not answer at \(member.address)"
        case .selfRefuted(let incarnation): "refutes, incarnation \(incarnation)"
        case .localHealthChanged(let score): "local health \(score)"
        case .linkChanged(let link, _): "the link to \(link.name) is \(link.state.rawValue)"
        case .pauseNoticed(let time): "noticed a pause of \(time)"
        case .startDecided(let decision): "start decided: \(decision)"
        case .startWaits: "waits for others, since it has no data"
        case .leftCluster: "left"
        case .serf(let event): "\(event)"
        }
    }
}

extension ReplicationEvent {
    var summary: String {
        switch self {
        case .syncStarted(let donor): "first sync with \(donor.nodeID)"
        case .syncProgressed(let progress): "has \(progress.rowCount) of \(progress.totalCount) rows"
        case .becameReady(let isSynced): isSynced ? "open, synced" : "open, not synced"
        case .becameSynced: "synced"
        case .attachmentChanged(let isAttached): isAttached ? "attached" : "detached"
        case .reconciliationFinished(let peer, let outcome):
            "walk with \(peer.nodeID): \(outcome.mergedCount) merged, \(outcome.sentCount) sent, \(outcome.keptCount) kept, ahead \(outcome.aheadCount)"
        case .reconciliationFailed(let peer, let error): "walk with \(peer.nodeID) failed: \(error)"
        case .obstructed(let peer, let obstacle): "kept from what \(peer.nodeID) has: \(obstacle.rawValue)"
        case .unobstructed(let peer): "has what \(peer.nodeID) has"
        case .clockAhead(let count, _): "\(count) rows are ahead of its clock"
        case .sameNode(let peer): "\(peer.address) has an id that is taken"
        case .closed(let closure): closure.map { "closed: \($0)" } ?? "no longer closed"
        case .heldUp(let holdup): "collection waits for \(holdup.replica.name): \(holdup.cause)"
        case .stalled(let stall): "waiting: \(stall.description)"
        case .resumed(let work): "no longer waiting: \(work)"
        case .rosterFull: "the roster is full"
        case .leftRoster(let replica): "\(replica.name) is out of the roster"
        case .retirementEnded(let end): "retirement: \(end)"
        case .handedOver(let end): "hand-over: \(end)"
        case .unknownVersion(let version, let peer): "version \(version) from \(peer.map { "\($0)" } ?? "somebody")"
        case .versionLeftOut(let peer): "\(peer.nodeID) is of another version"
        }
    }
}
