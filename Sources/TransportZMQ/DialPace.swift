import Transport

/// Limits how fast a node dials the peers that no message waits for. A node whose links have all ended at once, as after
/// a change of the key, would otherwise dial a whole cluster in one moment, and so would every other node.
struct DialPace {
    /// Dials that need not wait: all peers of a small cluster.
    private static let burst = ClusterSize.maxDirectPeers
    /// Time between further dials.
    private static let interval: Duration = .milliseconds(20)

    /// The earliest time of the next dial.
    private(set) var next = ContinuousClock.now - interval * burst

    /// Returns `false` if the dial has to wait until `next`.
    mutating func take(at now: ContinuousClock.Instant) -> Bool {
        guard next <= now else { return false }
        next = max(next, now - Self.interval * Self.burst) + Self.interval
        return true
    }
}
