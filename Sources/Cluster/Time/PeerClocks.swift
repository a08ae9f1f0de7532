internal import ACSReplicatedData
internal import ACSReplication
internal import Transport

/// The time of one peer, by its heartbeats.
///
/// A message that has waited makes its sender look slow, but never fast. So the fastest reading of a timeline counts, and
/// a peer has to be much further behind than ahead before it differs.
struct PeerClock: Sendable {
    /// The delay that even the quickest heartbeat may have had on a full link.
    static let delayMilliseconds: Int64 = 10_000
    /// Two clocks drift apart by at most one part in so many.
    static let driftDivisor: Int64 = 5_000

    let node: NodeID
    fileprivate(set) var claim: ClockClaim
    fileprivate var fastest: (epoch: Int64, at: EngineInstant)
    /// The fastest reading since `windowStart`. It replaces `fastest` after an hour, since a clock may be slewed back.
    fileprivate var next: (epoch: Int64, at: EngineInstant)
    fileprivate var windowStart: EngineInstant
    fileprivate var heardAt: EngineInstant
    fileprivate var readingCount: Int = 1

    /// The peer's time at the engines' zero.
    var epoch: Int64 { fastest.epoch - (heardAt.wholeMilliseconds - fastest.at.wholeMilliseconds) / Self.driftDivisor }
    /// The same for its machine's clock.
    var clockEpoch: Int64 { epoch - claim.offsetMilliseconds }
    var usesClock: Bool { abs(claim.offsetMilliseconds) <= WallReading.allowedSkewMilliseconds }
    /// Whether one late message cannot explain that the peer is behind.
    var isSettled: Bool { readingCount >= 3 }

    func isLater(than other: Int64) -> Bool { epoch - other > WallReading.allowedSkewMilliseconds }

    func isEarlier(than other: Int64) -> Bool { other - epoch > Self.delayMilliseconds }

    func agrees(with other: Int64) -> Bool { !isLater(than: other) && !isEarlier(than: other) }
}

/// The clocks of the nodes that were heard within the last hour.
struct PeerClocks: Sendable {
    static let limit: Int = 4_096
    private static let memory: Duration = .seconds(3_600)
    /// An older reading decides nothing, since its node may have stepped.
    private static let freshness: Duration = .seconds(60)

    private var clocks: [NodeID: PeerClock] = [:]

    var count: Int { clocks.count }

    subscript(node: NodeID) -> PeerClock? { clocks[node] }

    /// The machine's clock of `node` showed `milliseconds` a moment ago.
    mutating func note(_ milliseconds: UInt64, _ claim: ClockClaim, of node: NodeID, at now: EngineInstant) {
        guard let clock = Int64(exactly: milliseconds), clock <= HybridTime.maxMilliseconds else { return }
        if clocks[node] == nil, clocks.count >= Self.limit { clocks = clocks.filter { now - $1.heardAt < Self.memory } }
        guard clocks[node] != nil || clocks.count < Self.limit else { return }
        let epoch: Int64 = MachineClock.clamped(clock + claim.offsetMilliseconds) - now.wholeMilliseconds
        guard var known = clocks[node], now - known.heardAt < Self.memory,
            known.claim.timeline == claim.timeline || known.agrees(with: epoch)
        else {
            return clocks[node] = PeerClock(
                node: node, claim: claim, fastest: (epoch, now), next: (epoch, now), windowStart: now, heardAt: now)
        }
        known.claim = claim
        known.heardAt = now
        known.readingCount += 1
        if now - known.windowStart >= Self.memory {
            known.fastest = known.next
            known.next = (epoch, now)
            known.windowStart = now
        }
        if epoch >= known.next.epoch { known.next = (epoch, now) }
        if epoch >= known.epoch { known.fastest = (epoch, now) }
        clocks[node] = known
    }

    /// The clocks of these peers, in their order.
    func present(_ peers: [ReplicationPeer], at now: EngineInstant) -> [PeerClock] {
        peers.compactMap { peer in clocks[peer.nodeID].flatMap { now - $0.heardAt < Self.freshness ? $0 : nil } }
    }
}
