internal import class Foundation.NSLock
import Keys
import Transport
import TransportKit

/// What other tasks ask of the owner thread, until the thread takes it, and the means to wake the thread.
///
/// `@unchecked Sendable`: the mutable state is touched under `lock` only.
final class ZMQOrders: ExchangePipeOwner, @unchecked Sendable {
    /// A request to open an exchange.
    struct Opening: Sendable {
        var pipe: ExchangePipe
        var channel: Channel
        var peer: PeerAddress
    }

    /// Requests other than messages.
    fileprivate struct Wishes: Sendable {
        var peers: [Peer]?
        var keyring: Keyring?
        var isCrowded = false
        var openings: [Opening] = []
        /// Exchanges that a task has sent to, read from or closed.
        var changed: [ExchangePipe] = []
        /// Exchanges of peers that their users have released.
        var dropped: [ExchangePipe] = []
    }

    /// What the thread takes at once. The list of peers is applied first, so that messages go to the current peers.
    struct Batch: Sendable {
        fileprivate var wishes: Wishes
        var commands: PerChannel<CommandQueue.Batch>
        var isStopping: Bool

        var peers: [Peer]? { wishes.peers }
        var keyring: Keyring? { wishes.keyring }
        /// Whether the node has just heard of more members than a small cluster has.
        var isCrowded: Bool { wishes.isCrowded }
        var openings: [Opening] { wishes.openings }
        var changed: [ExchangePipe] { wishes.changed }
        var dropped: [ExchangePipe] { wishes.dropped }
        /// Whether more messages wait for the next `take`.
        var hasMore: Bool { commands.membership.hasMore || commands.replication.hasMore }
    }

    /// Maximum number of bytes of one channel that the thread takes at once, so that arrivals and
    /// the other channel get their turn.
    private static let maxTakenBytes = 512 * 1024

    private let wakeup: Wakeup
    private let outbox: PerChannel<CommandQueue>
    private let lock = NSLock()
    private var wishes = Wishes()
    /// The first members that the node has heard of: one more than a small cluster has, at most.
    private var introduced: Set<PeerAddress> = []
    private var isStopping = false
    private var isFinished = false

    /// Throws `failed` when the system is out of descriptors.
    init(maxWaitingBytes: Int) throws(TransportError) {
        wakeup = try Wakeup()
        outbox = PerChannel { _ in CommandQueue(maxBytes: maxWaitingBytes) }
    }

    // MARK: For other tasks

    func enqueue(_ command: CommandQueue.Command, on channel: Channel) {
        if outbox[channel].append(command) { wakeup.signal() }
    }

    func setPeers(_ list: [Peer]) { add { $0.peers = list } }

    func introduce(_ member: PeerAddress) {
        let limit = ClusterSize.maxDirectPeers
        let isCrowded = lock.withLock {
            introduced.count <= limit && introduced.insert(member).inserted && introduced.count > limit
        }
        if isCrowded { add { $0.isCrowded = true } }
    }

    func setKeyring(_ ring: Keyring) { add { $0.keyring = ring } }

    /// Returns `false` when the thread has ended.
    func open(_ pipe: ExchangePipe, on channel: Channel, with peer: PeerAddress) -> Bool {
        add { $0.openings.append(Opening(pipe: pipe, channel: channel, peer: peer)) }
    }

    /// See `ExchangePipeOwner`.
    func hear(_ signal: ExchangePipe.Signal, from pipe: ExchangePipe) { add { $0.changed.append(pipe) } }

    /// The user has released an exchange that a peer opened.
    func noteDropped(_ pipe: ExchangePipe) { add { $0.dropped.append(pipe) } }

    /// Wakes the thread to report events.
    func wake() { wakeup.signal() }

    /// Makes the thread end.
    func stop() {
        lock.withLock { isStopping = true }
        wakeup.signal()
    }

    /// What waits on a channel, with 64 bytes added for each message.
    func waiting(on channel: Channel) -> TransportStats.Traffic { outbox[channel].waiting }

    @discardableResult
    private func add(_ change: (inout Wishes) -> Void) -> Bool {
        let isWanted = lock.withLock {
            if !isFinished { change(&wishes) }
            return !isFinished
        }
        if isWanted { wakeup.signal() }
        return isWanted
    }

    // MARK: For the thread

    /// Readable when there is something to take.
    var wakeDescriptor: CInt { wakeup.descriptor }

    /// Must be called once after each wake-up, and again while `hasMore`.
    func take() -> Batch {
        // Clears the wake-up before the queues are read, so that a later addition wakes the thread again.
        wakeup.take()
        let isLast = lock.withLock { isStopping }
        let commands = outbox.map { $0.take(limit: isLast ? .max : Self.maxTakenBytes) }
        return lock.withLock {
            defer { wishes = Wishes() }
            return Batch(wishes: wishes, commands: commands, isStopping: isLast)
        }
    }

    /// The thread has ended: nothing is taken any more. Returns the number of messages that were left.
    func finish() -> Int {
        let left = lock.withLock {
            isFinished = true
            defer { wishes = Wishes() }
            return wishes.openings
        }
        for opening in left { opening.pipe.fail(.closed) }
        let waiting = outbox.all.reduce(0) { $0 + $1.finish() }
        wakeup.close()
        return waiting
    }
}
