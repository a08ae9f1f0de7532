internal import Transport

/// Decides when this node's next heartbeat is due, and whether it can be left out.
///
/// With the profile `wan`, a node leaves heartbeats out for up to 10 s while they repeat its last one, and every peer has
/// shown the same state. Any other difference brings the full rate back.
///
/// Twelve shops all hear each other, and one sells. It sends the change, and a heartbeat 150 ms later. The others stay
/// quiet, although their roots have changed. That holds while all nodes are witnesses of the same members. Two rules then
/// repair losses:
///
/// - A writer returns to the full rate if no peer has shown its write for 3 s.
/// - A node answers a heartbeat with another root, to its sender alone.
///
/// So a node that misses both the change and its heartbeat learns of it from the next heartbeat of any peer, within 10 s. A
/// broken link ends the quiet after 20 s, when its ends stop being witnesses.
///
/// A node that is attached to a hub is quiet in the same way. It compares its root with the hub's, so it answers no other.
struct HeartbeatTimer: Sendable {
    private(set) var due: EngineInstant = .zero
    /// The last heartbeat that went out; `nil`: the next one is urgent.
    private var last: (heartbeat: ReplicationMessage.Heartbeat, at: EngineInstant)?

    /// Makes the next heartbeat due at `instant`, unless it is due earlier. It will not be left out.
    mutating func hasten(to instant: EngineInstant) {
        due = min(due, instant)
        last = nil
    }

    mutating func noteBroadcast(
        _ heartbeat: ReplicationMessage.Heartbeat, _ configuration: ReplicationConfiguration, at now: EngineInstant
    ) {
        due = now + configuration.heartbeatInterval
        last = (heartbeat, now)
    }

    /// Leaves out the heartbeat that is due, if it says nothing new. Returns the peers that need an answer all the same;
    /// `nil`: it has to be broadcast.
    mutating func leaveOut(
        _ new: ReplicationMessage.Heartbeat, _ ledger: Ledger, _ table: PeerTable, at now: EngineInstant
    ) -> [ReplicationPeer]? {
        guard let idleInterval = table.idleInterval, var last else { return nil }
        guard now - last.at < idleInterval else { return nil }
        if table.star.isAttached, let hub = table.star.hub {
            last.heartbeat.summary = new.summary
            last.heartbeat.others = new.others
            let isStuck: Bool = ledger.unshared.isStuck(at: now, after: table.batchInterval)
            guard last.heartbeat == new, table[report: hub.nodeID].gcDigest == new.gcDigest, !isStuck else {
                return nil
            }
            due = now + table.configuration.heartbeatInterval
            return []
        }
        let reports: [PeerReport] = table.reports
        let allHearAll: Bool = new.witness != nil && reports.allSatisfy { $0.witness == new.witness }
        let isMesh: Bool = allHearAll && table.configuration.uses(.quietReceivers)
        if isMesh {
            guard !ledger.unshared.isStuck(at: now) else { return nil }
            // The changes that this node has merely received are no news to the others.
            if !new.others.isEmpty { last.heartbeat.summary = new.summary }
            last.heartbeat.others = new.others
        }
        let hasSameRows: Bool = isMesh || reports.allSatisfy { $0.summary == new.summary }
        let allAgree: Bool = hasSameRows && reports.allSatisfy { $0.agrees(with: new) }
        guard allAgree, last.heartbeat == new else { return nil }
        let interval: Duration = table.configuration.heartbeatInterval
        due = now + interval
        self.last = last
        guard isMesh else { return [] }
        return zip(table.peers, reports).filter { $1.unequalSince != nil && $1.silence(at: now) <= interval }.map(\.0)
    }
}
