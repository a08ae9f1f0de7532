internal import ACSMembership
internal import Logging
internal import Transport

/// Logs membership for the operator: members that come and go, and the reasons that keep nodes out.
struct MembershipLog {
    private let logger: Logger
    /// The name of this node's cluster.
    private let cluster: String
    private var repeated = RepeatedLog()
    private var flaps = FlapWatch()
    private var dropped: [DropCause: Int] = [:]
    /// Whether the log has named a peer that this node dialled and could not join.
    private var isStrangerNamed = false
    /// The reasons why this node could not reach others, by address or seed. Logged when the node goes on alone.
    private var failures: [String: String] = [:]

    private static let maxFailures = 32

    init(logger: Logger, cluster: String) { (self.logger, self.cluster) = (logger, cluster) }

    mutating func note(_ event: MembershipEvent, at now: EngineInstant) {
        switch event {
        case .memberHeard(let member): log(.debug, "Member heard of", member)
        case .memberJoined(let member):
            repeated.clear("suspect \(member.name)")
            repeated.clear("unreached \(member.name)")
            log(flaps.isFlapping(member.name, at: now) ? .debug : .info, "Member joined", member)
        case .memberUpdated(let member): log(.debug, "Member updated", member)
        case .memberSuspected(let member, let accuser):
            guard member.isConfirmed, repeated.note("suspect \(member.name)", at: now) != nil else {
                return log(.debug, "Member suspected", member)
            }
            logger.log(
                .info, "Member suspected: it does not answer",
                [.peerName: member.name, .peerAddress: member.address, .reason: "according to \(accuser)"])
        case .memberRefuted(let member):
            let isNews = member.isConfirmed && repeated.note("refuted \(member.name)", at: now) != nil
            log(isNews ? .info : .debug, "Member answers again", member)
        case .memberFailed(let member, _):
            repeated.clear("suspect \(member.name)")
            guard member.isConfirmed else { return log(.debug, "Member failed", member) }
            switch flaps.noteFailure(of: member.name, at: now) {
            case .usual: log(.warning, "Member failed", member)
            case .flaps:
                log(
                    .warning,
                    "Member comes and goes again and again: check its network; further changes are not logged for ten minutes",
                    member)
            case .knownToFlap: log(.debug, "Member failed", member)
            }
        case .memberLeft(let member): log(member.isConfirmed ? .info : .debug, "Member left", member)
        case .memberForgotten(let member): log(.debug, "Member forgotten", member)
        case .nameConflict(let conflict):
            if conflict.isOwnName { note(failureOf: conflict.name, "another node has this name") }
            logger.log(
                conflict.isOwnName ? .error : .warning,
                conflict.isOwnName
                    ? "Another node has this node's name: rename one of them (node.name). A node that starts is not ready meanwhile"
                    : "A node was kept out: its name is taken",
                [.peerName: conflict.name, .peerAddress: conflict.claimant.address])
        case .copyFound(let name, let place):
            guard let repeats = repeated.note("copy \(place)", at: now) else { return }
            logger.log(
                .error,
                "A copy of this node's database runs elsewhere, and this node is not ready meanwhile: stop one of them, or run 'auto-cluster-sync adopt' on this file",
                [.peerName: name, .peerAddress: place, .repeats: repeats])
        case .otherCluster(let theirs, _, let place): note(otherCluster: theirs.name, at: place, now)
        case .unreachable(let address):
            logger.log(
                .error,
                "Others cannot reach this node at the address that it tells them, and so it is not ready: check node.transport.advertise_addr and the firewalls on the way to it, or use WireGuard behind NAT",
                [.advertiseAddress: address])
        case .reachable(let address):
            logger.log(.info, "Others reach this node again", [.advertiseAddress: address])
        case .lostAddress(let name, let address, let peer):
            guard let repeats = repeated.note("lost \(peer.with(port: 0))", at: now) else { return }
            logger.log(
                .warning,
                "A node says that it lives at an address that only its own machine reaches: not taken for a member until it tells another",
                [.peerName: name, .advertiseAddress: address, .peerAddress: peer, .repeats: repeats])
        case .joinerUnreached(let member):
            guard let repeats = repeated.note("unreached \(member.name)", at: now) else { return }
            logger.log(
                .warning,
                "A node asks to join, and does not answer at the address that it tells: not taken for a member. Unless it was only too busy and joins a moment later, check its node.transport.advertise_addr, or use WireGuard behind NAT. A round trip of over 500 ms needs cluster.profile: wan",
                [.peerName: member.name, .peerAddress: member.address, .repeats: repeats])
        case .selfRefuted(let incarnation):
            logger.log(.debug, "Contradicted what was said of this node", [.incarnation: incarnation])
        case .localHealthChanged(let score):
            logger.log(.debug, "Local health changed", [.count: score])
        case .linkChanged(let link, let advice):
            guard let repeats = repeated.note("link \(link.name) \(link.state.rawValue) \(link.address)", at: now)
            else { return }
            guard let advice else {
                return logger.log(
                    .info, "The link to a member is direct again", [.peerName: link.name, .repeats: repeats])
            }
            logger.log(
                .warning, "The link to a member is not direct",
                [.peerName: link.name, .cause: link.state.rawValue, .reason: advice, .repeats: repeats])
        case .pauseNoticed(let pause):
            guard let repeats = repeated.note("pause", at: now) else { return }
            logger.log(
                .warning, "This process stood still",
                [.durationMilliseconds: pause.wholeNanoseconds / 1_000_000, .repeats: repeats])
        case .startWaits:
            logger.info(
                "This database is new, and no other node is there: waiting for the seeds before serving it"
            )
        case .startDecided(.refused):
            logger.warning("No other member is there: serving what is here, which may not be all")
        case .startDecided(.first): logger.info("No other member answers: this node is the first")
        case .startDecided(.joined): logger.info("Joined the cluster")
        case .startDecided(.alone):
            let reasons = failures.sorted { $0.key < $1.key }.map { "\($0.key): \($0.value)" }
            logger.log(
                .warning, "No seed could be joined in time: going on alone, and trying again for ever",
                [.reason: reasons.isEmpty ? "no answer from any" : reasons.joined(separator: ", ")])
        case .leftCluster: logger.info("Said farewell to the other members")
        case .serf(.userEvent(let name, let byteCount)):
            logger.log(.debug, "Serf event", [.serfName: name.prefix(128), .serfBytes: byteCount])
        case .serf(.query(let name, let asker)):
            logger.log(.debug, "Serf query", [.serfName: name.prefix(128), .peerName: asker.prefix(128)])
        case .serf(.acknowledged), .serf(.keysAsked): break
        }
    }

    /// Logs that the node at `place` belongs to another cluster. That cluster may have the same name as this node's.
    private mutating func note(otherCluster theirs: String, at place: PeerAddress, _ now: EngineInstant) {
        note(failureOf: "\(place)", "another cluster, \(theirs)")
        isStrangerNamed = true
        guard let repeats = repeated.note("cluster \(place)", at: now) else { return }
        logger.log(
            .warning,
            theirs != cluster
                ? "A peer belongs to a cluster of another name: not joined. Check cluster.name and the seeds"
                : "A peer belongs to another cluster of this name, which was made anew, went back in time, was restamped, or began apart: not joined. Start an outdated node without its database. If it has missed a restamping, run 'auto-cluster-sync clock --restamp' on it with the same time. To keep the data of both, run 'auto-cluster-sync detach' on the databases of one of them",
            [.clusterName: cluster, .peerCluster: theirs, .peerAddress: place, .repeats: repeats])
    }

    /// Logs that this node dialled a peer and could not join it.
    mutating func noteDialFailure(_ error: ExchangeError, peer: PeerAddress, at now: EngineInstant) {
        note(failureOf: "\(peer)", "\(error)")
        let text: Logger.Message
        switch error {
        case .otherCluster(let name): return note(otherCluster: name.text, at: peer, now)
        case .otherKey:
            text =
                "A peer has another cluster.encrypt_key, or only one side has one: not joined. Compare 'keys list' on both"
        case .otherTransport: text = "The address belongs to no node of this transport: check node.transport.kind"
        case .otherVersion: text = "A peer speaks no version that this node does: not joined"
        case .refused, .noAnswer, .closed, .tooLarge, .busy:
            return logger.log(.debug, "Could not reach a peer", [.peerAddress: peer, .reason: "\(error)"])
        }
        isStrangerNamed = true
        guard let repeats = repeated.note("dial \(peer)", at: now) else { return }
        logger.log(.warning, text, [.peerAddress: peer, .repeats: repeats])
    }

    mutating func noteDialled(_ peer: PeerAddress) {
        failures["\(peer)"] = nil
        repeated.clear("dial \(peer)")
    }

    /// Logs a seed whose host name has no address.
    mutating func noteUnresolved(_ seed: String, at now: EngineInstant) {
        note(failureOf: seed, "unknown host")
        guard let repeats = repeated.note("resolve \(seed)", at: now) else { return }
        logger.log(.warning, "The host of a seed is unknown; trying again", [.seed: seed, .repeats: repeats])
    }

    private mutating func note(failureOf target: String, _ reason: String) {
        if failures[target] != nil || failures.count < Self.maxFailures { failures[target] = reason }
    }

    mutating func noteStoreFailure(_ error: any Error, at now: EngineInstant) {
        guard let repeats = repeated.note("store", at: now) else { return }
        logger.log(.error, "Could not read or keep the list of members", [.reason: "\(error)", .repeats: repeats])
    }

    /// Logs an event of the transport. A refused peer is a warning only while no dial of this node has named an
    /// unsuitable peer: the message about a dial is better, since it has the address from the configuration.
    mutating func note(_ event: TransportEvent, at now: EngineInstant) {
        switch event {
        case .connected(let peer): logger.log(.debug, "Connected", [.peerAddress: peer])
        case .disconnected(let peer): logger.log(.debug, "Disconnected", [.peerAddress: peer])
        case .unheard(let peer, let publisher):
            logger.log(.debug, "Could not subscribe", [.peerAddress: peer, .publisherAddress: publisher])
        case .tooManyNodes(let limit):
            guard let repeats = repeated.note("too many nodes", at: now) else { return }
            logger.log(
                .warning,
                "This transport does not support a cluster of more nodes than this count: see docs/transports.md",
                [.count: limit, .repeats: repeats])
        case .refused(.outOfDescriptors, _):
            guard let repeats = repeated.note("descriptors", at: now) else { return }
            logger.log(
                .warning,
                "This process is short of file descriptors: connections that are no member's yet are ended; look who holds so many, or raise its limit (ulimit -n)",
                [.repeats: repeats])
        case .refused(.otherCluster(let name), let peer):
            guard !peer.isUnspecified, let repeats = repeated.note("other cluster \(peer.with(port: 0))", at: now)
            else {
                return
            }
            logger.log(
                .warning, "Turned a node of another cluster away: check its cluster.name and its seeds",
                [
                    .clusterName: cluster, .peerCluster: name?.text ?? "unknown", .peerAddress: peer,
                    .repeats: repeats,
                ])
        case .refused(let refusal, let peer):
            // Without an address the warning would not help. The side that dialled logs a better one.
            guard !isStrangerNamed, !peer.isUnspecified,
                let repeats = repeated.note("refused \(peer.with(port: 0))", at: now)
            else { return logger.log(.debug, "Turned a peer away", [.peerAddress: peer, .reason: "\(refusal)"]) }
            logger.log(
                .warning, "Turned a peer away: check its cluster.encrypt_key and node.transport",
                [.peerAddress: peer, .reason: "\(refusal)", .repeats: repeats])
        case .dropped(let cause, let count):
            dropped[cause, default: 0] += count
            let isOurs = [.sendQueueFull, .receiveQueueFull, .sendFailed, .lost].contains(cause)
            guard isOurs, repeated.note("dropped \(cause)", at: now) != nil else {
                return logger.log(.debug, "Dropped messages", [.cause: cause.rawValue, .count: count])
            }
            logger.log(
                .warning, "Messages were dropped; what they said is repaired by comparing with peers",
                [.cause: cause.rawValue, .count: dropped[cause] ?? count])
        }
    }

    private func log(_ level: Logger.Level, _ text: Logger.Message, _ member: Member) {
        logger.log(level, text, [.peerName: member.name, .peerAddress: member.address])
    }
}
