internal import Transport

/// Which node can reach which other one, and since when. The two directions of a pair are separate.
struct Network: Sendable {
    /// One direction of a connection, for transports that have connections.
    struct Connection: Sendable {
        enum State { case down, up }
        var state = State.down
        /// While up: when the connection opened. While down: when it may be tried again.
        var changesAt = EngineInstant.zero
        /// Whether the receiver has paid for a subscription, which is a second connection.
        var isSubscribed = false
        /// When the last frame arrives. No later frame overtakes it.
        var lastArrival = EngineInstant.zero
        /// Since when nothing passes, although the connection is up.
        var cutSince: EngineInstant?
        /// Frames that wait until the path is mended.
        var held: [[UInt8]] = []
    }

    /// One direction of a path.
    private struct Path: Sendable {
        /// Number of cuts that block it now.
        var cuts = 0
        /// How many of the cuts drop only datagrams and published frames, as a firewall with one open TCP port does.
        var halfCuts: Int = 0
        /// Whether the receiver has the key that the sender seals with. For the checkers, a lacking key is a cut.
        var isReadable = true
        /// When the last cut ended.
        var mendedAt: EngineInstant?
    }

    /// A connection breaks after this time without any traffic, as ZMTP's heartbeats have it.
    static let heartbeatTimeout: Duration = .seconds(7)
    /// Frames that wait for one connection. Beyond this the newest are lost, as at libzmq's high-water mark.
    static let maxHeld = 200

    private let count: Int
    /// By `place(_:_:)`.
    private var paths: [Path]
    private var cutCount = 0
    private var unreadableCount = 0
    private var lastMend: EngineInstant?
    var connections: [Connection]
    /// When the processor has set up all connections that were begun.
    var setUpsEnd = EngineInstant.zero

    init(count: Int, hasConnections: Bool) {
        self.count = count
        paths = Array(repeating: Path(), count: count * count)
        connections = hasConnections ? Array(repeating: Connection(), count: count * count) : []
    }

    func passes(_ from: Int, _ to: Int) -> Bool {
        from == to || paths[place(from, to)].cuts == paths[place(from, to)].halfCuts
    }

    func isHalfOpen(_ from: Int, _ to: Int) -> Bool { paths[place(from, to)].halfCuts > 0 }

    /// Whether both directions are open, as a connection needs.
    func connects(_ from: Int, _ to: Int) -> Bool { passes(from, to) && passes(to, from) }

    /// Whether no cut has been between two nodes since `instant`, in either direction.
    func hasConnected(_ first: Int, _ second: Int, since instant: EngineInstant) -> Bool {
        hasPassed(first, second, since: instant) && hasPassed(second, first, since: instant)
    }

    private func hasPassed(_ from: Int, _ to: Int, since instant: EngineInstant) -> Bool {
        let path = paths[place(from, to)]
        return path.cuts == 0 && path.isReadable && (path.mendedAt.map { $0 <= instant } ?? true)
    }

    /// Whether no cut has been anywhere since `instant`, and no key has been lacking.
    func hasBeenWhole(since instant: EngineInstant) -> Bool { unreadableCount == 0 && hasBeenUncut(since: instant) }

    /// Whether no path is cut, and none has changed since `instant`.
    func hasBeenUncut(since instant: EngineInstant) -> Bool {
        cutCount == 0 && (lastMend.map { $0 <= instant } ?? true)
    }

    mutating func cut(_ from: Int, _ to: Int, isHalf: Bool = false) {
        if isHalf { paths[place(from, to)].halfCuts += 1 }
        paths[place(from, to)].cuts += 1
        cutCount += 1
    }

    mutating func mend(_ from: Int, _ to: Int, isHalf: Bool = false, at now: EngineInstant) {
        let place = place(from, to)
        guard isHalf ? paths[place].halfCuts > 0 : paths[place].cuts > paths[place].halfCuts else { return }
        if isHalf { paths[place].halfCuts -= 1 }
        paths[place].cuts -= 1
        cutCount -= 1
        lastMend = now
        if paths[place].cuts == 0 { paths[place].mendedAt = now }
    }

    mutating func mendAll(at now: EngineInstant) {
        guard cutCount > 0 else { return }
        (cutCount, lastMend) = (0, now)
        for place in paths.indices where paths[place].cuts > 0 {
            (paths[place].cuts, paths[place].halfCuts, paths[place].mendedAt) = (0, 0, now)
        }
    }

    func isReadable(_ from: Int, _ to: Int) -> Bool { paths[place(from, to)].isReadable }

    mutating func setReadable(_ isReadable: Bool, _ from: Int, _ to: Int, at now: EngineInstant) {
        let place = place(from, to)
        guard paths[place].isReadable != isReadable else { return }
        (paths[place].isReadable, paths[place].mendedAt, lastMend) = (isReadable, now, now)
        unreadableCount += isReadable ? -1 : 1
    }

    func place(_ from: Int, _ to: Int) -> Int { from * count + to }
}
