/// An event that a plugin reports. Plugins report, drivers log.
public enum TransportEvent: Hashable, Sendable {
    case connected(PeerAddress)
    case disconnected(PeerAddress)
    /// The peer answers, but this node cannot reach the separate address `publisher` that the peer broadcasts from, and
    /// so misses its broadcasts.
    case unheard(PeerAddress, publisher: PeerAddress)
    /// The cluster has more nodes than the plugin supports. The plugin goes on as well as it can.
    case tooManyNodes(limit: Int)
    /// Something from the address was refused. Reported once in a while per address and reason; every refusal counts in
    /// `TransportStats.refusals`.
    case refused(Refusal, PeerAddress)
    /// `count` messages were dropped for this cause since the last report.
    case dropped(DropCause, count: Int)
}
