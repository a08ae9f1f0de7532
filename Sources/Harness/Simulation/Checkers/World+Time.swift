internal import ACSCluster
internal import ACSReplicatedData
internal import ACSReplication
internal import Transport

/// The promises about a node's time, judged by the true time.
extension World {
    /// The largest error of a right time, in milliseconds.
    static let longestError: Int64 = WallReading.allowedSkewMilliseconds + 1_500
    /// A node cannot tell a lead of so much from the delay of a full link.
    private static let longestUnnoticedLead: Int64 = 122_000
    /// A node must have heard the right clocks for this long.
    private static let hearing: Duration = .seconds(8)

    /// Whether clocks may be ahead by days at most, and not by a year.
    var isAheadUnnoticed: Bool { options.faults.clockJumps > 0 || options.faults.wrongClocks > 0 }

    /// A node whose clock has always been right has the true time, whatever the others say. So has any node that can know it.
    func checkTime(of node: SimulatedNode) {
        guard node.process != nil, !astray.isEmpty else { return }
        let error: Int64 = reading(node).milliseconds - trueMilliseconds
        if abs(error) <= Self.longestError {
            if hearsMost(node) || !astray.contains(node.index) && node.epoch == 0 { node.rightFile = node.replica }
        } else if !astray.contains(node.index), node.rightFile === node.replica {
            violate(.clock, "\(node.name) is \(error) ms off, though its clock has been right")
        } else if error < 0 || error > Self.longestUnnoticedLead, canKnowTime(node) {
            violate(.clock, "\(node.name) is \(error) ms off, though right clocks have run all along")
        }
    }

    /// A node in 1970 that reaches only others of its kind takes the latest of their times.
    func checkOneTime(of node: SimulatedNode) {
        guard !astray.isEmpty else { return }
        let since: EngineInstant = ago(Self.hearing)
        let known: [NodeID] = node.process?.core.replication.peers.map(\.nodeID) ?? []
        let peers: [SimulatedNode] = nodes.filter { known.contains($0.nodeID) }
        let areIn1970: Bool = (peers + [node]).allSatisfy { $0.clock.milliseconds(at: now) < Self.day }
        let later: SimulatedNode? = peers.first { peer in
            let lead: Int64 = reading(peer).milliseconds - reading(node).milliseconds
            return lead > Self.longestError && lead < Self.day && isHeard(peer, by: node)
        }
        guard areIn1970, let later, node.hasBeenWell(since: since), !hasHadCopy(since: since) else {
            return node.behindSince = nil
        }
        node.behindSince = node.behindSince ?? now
        if node.behindSince ?? now <= ago(.seconds(4)) {
            violate(.clock, "\(node.name) stays behind the time of \(later.name), though both are in 1970")
        }
    }

    /// Whether the node is new or has had the true time, and hears right clocks of which one has run all along.
    func canKnowTime(_ node: SimulatedNode) -> Bool {
        hearsMost(node) && (node.epoch == 0 || node.rightFile === node.replica)
            && nodes.contains { $0.epoch == 0 && $0.index != node.index && isRightAndHeard($0, by: node) }
    }

    /// A process ends. If it has set expiries by a slow time that seemed right, the next one cannot tell by how much.
    func noteEndOfTime(on node: SimulatedNode) {
        let time: Int64 = reading(node).milliseconds
        guard time < trueMilliseconds - WallReading.allowedSkewMilliseconds,
            node.clock.milliseconds(at: now) >= time - WallReading.allowedSkewMilliseconds
        else { return }
        for (key, lives) in sessions.lives {
            for place in lives.indices where lives[place].stamp.origin == node.nodeID {
                sessions.lives[key]?[place].isUnknown = true
            }
        }
    }

    /// A record that was written under a slow time has its whole life, once its node has the true time.
    func checkLives() {
        guard !astray.isEmpty else { return }
        for node in present where abs(reading(node).milliseconds - trueMilliseconds) <= Self.longestError {
            for (key, lives) in sessions.lives.sorted(by: { $0.key < $1.key }) {
                guard let row = node.replica.rows[key], let expiry = row.record?.expiresAtMilliseconds,
                    let life = lives.last(where: { $0.stamp == row.record?.renewalStamp }),
                    life.stamp.origin == node.nodeID, life.end > trueMilliseconds,
                    expiry < life.end - Self.longestError - WallReading.allowedSkewMilliseconds
                else { continue }
                let detail: String = "\(key) ends \(life.end - expiry) ms early"
                violate(.expiry, detail, of: row, unless: life.isUnknown ? .wrongClock : nil)
            }
        }
    }

    private func hearsMost(_ node: SimulatedNode) -> Bool {
        let since: EngineInstant = ago(Self.hearing)
        guard now - .zero > Self.hearing, node.hasBeenWell(since: since), !hasHadCopy(since: since) else {
            return false
        }
        return nodes.count { isRightAndHeard($0, by: node) } * 2 > nodes.count
    }

    private func isRightAndHeard(_ other: SimulatedNode, by node: SimulatedNode) -> Bool {
        !astray.contains(other.index) && isHeard(other, by: node)
    }

    private func isHeard(_ other: SimulatedNode, by node: SimulatedNode) -> Bool {
        let since: EngineInstant = ago(Self.hearing)
        return other.index == node.index
            || (other.hasBeenWell(since: since) && network.hasConnected(node.index, other.index, since: since)
                && node.process?.core.replication.isHeard(other.nodeID) == true)
    }

    /// Whether two nodes had one identity since `instant`. The others then took their two clocks for one.
    private func hasHadCopy(since instant: EngineInstant) -> Bool {
        nodes.contains { $0.isCopy || ($0.copyEnd.map { $0 > instant } ?? false) }
    }
}
