internal import Transport

/// How far the store has each stream at one moment. Tokens and write concern ask this, since timestamps could not answer
/// it: a corrected clock goes back.
struct StoredHeads {
    /// The last number that this node has sent.
    let own: ReplicationMessage.StreamHead
    let now: EngineInstant
    /// A node holds nothing before it is open.
    let isOpen: Bool
    private let ownStored: UInt64
    private let followed: FollowedStreams
    private let firstUnmerged: [StreamID: UInt64]
    private let passedOver: Ledger.PassedOver?

    @inline(__always)  // A call would copy three parts of the engine.
    init(own: OwnStream, _ streams: Streams, _ ledger: Ledger, isOpen: Bool, at now: EngineInstant) {
        self.own = ReplicationMessage.StreamHead(stream: own.id, head: own.head)
        self.now = now
        self.isOpen = isOpen
        ownStored = own.storedHead
        followed = streams.followed
        firstUnmerged = streams.merges.firstUnmerged
        passedOver = ledger.passedOver
    }

    /// The number up to which all writes of the stream are in the store. A node holds all its own streams, a peer's stream
    /// up to the first gap or unfinished merge, and what reconciliations have brought beyond that.
    func head(of stream: StreamID, _ reconciled: HeldHeads) -> UInt64 {
        guard isOpen else { return 0 }
        if stream == own.stream { return ownStored }
        if stream == own.stream.wholeStore { return now.nanoseconds }
        if stream.origin == own.stream.origin { return stream.broadcasts.start < own.stream.start ? .max : 0 }
        guard passedOver?.concerns(stream.origin) != true else { return reconciled[stream] }
        let stored: ReplicationMessage.StreamHead? = followed.storedHead(
            of: stream.origin, firstUnmerged: firstUnmerged)
        return max(reconciled[stream], stored.flatMap { $0.stream == stream ? $0.head : nil } ?? 0)
    }

    /// Whether broadcasts bring this stream by themselves.
    func isArriving(_ stream: StreamID, _ table: PeerTable) -> Bool {
        table.has(stream.origin) && followed[stream.origin]?.start == stream.start
    }
}
