internal import Transport

/// When the transport and replication learn that the members have changed.
///
/// In a small cluster they learn it at once, before the other effects of the same input, so that those reach new
/// members too. In a large cluster all changes within a moment are told together, since each update costs as much as
/// there are peers.
struct PeerChanges: Sendable {
    /// How long changes are gathered in a larger cluster: 2 ms for each peer, from 50 ms to 200 ms.
    static func delay(peerCount: Int) -> Duration { .milliseconds(2 * min(max(peerCount, 25), 100)) }

    /// When the gathered changes are told; `nil` when there are none.
    private(set) var deadline: EngineInstant?

    /// Notes a change. Returns `true` if it must be told now.
    mutating func note(peerCount: Int, at now: EngineInstant) -> Bool {
        guard peerCount > ClusterSize.maxPromptPeers else {
            deadline = nil
            return true
        }
        if deadline == nil { deadline = now + Self.delay(peerCount: peerCount) }
        return false
    }

    /// Returns `true` once when gathered changes are due.
    mutating func takeDue(at now: EngineInstant) -> Bool {
        guard let deadline, deadline <= now else { return false }
        self.deadline = nil
        return true
    }
}
