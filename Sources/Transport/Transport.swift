/// Moves opaque messages between peers; knows nothing of membership or replication.
///
/// `send` and `broadcast` are best effort: a message may be lost, duplicated or reordered, but never altered.
/// `exchange` is reliable, ordered and flow-controlled. Every queue and table of a plugin has a bound, which is stated
/// where it is set. Above the bound the oldest message is dropped and reported in `events`.
///
/// The two channels have separate queues and budgets, so that neither starves the other.
public protocol Transport: Sendable {
    /// The plugin's name in the configuration: `udp`, `zmq`.
    var kind: String { get }

    /// The address that the plugin is bound to. Where the configuration said port 0, it has the port that the system
    /// chose.
    var boundAddress: PeerAddress { get }

    /// The largest message for `send` and `broadcast`, in bytes. A larger one is dropped and counted; use `exchange`
    /// for it.
    var maxMessageBytes: Int { get }

    /// The largest message for `Exchange.send`, in bytes.
    var maxExchangeMessageBytes: Int { get }

    /// Hands `message` to the network for one peer, which need not be in the list of `setPeers`. Does not confirm
    /// delivery. Never waits.
    func send(_ message: [UInt8], on channel: Channel, to peer: PeerAddress)

    /// Hands `message` to the network for every peer of the last `setPeers` that understands `channel`. Never waits.
    func broadcast(_ message: [UInt8], on channel: Channel, options: BroadcastOptions)

    /// Opens a reliable, ordered, two-way stream of messages with `peer`.
    ///
    /// Waits until the peer's transport has accepted and, where a key is set, has proved that it has the same one. The
    /// plugin's deadline does not include the time that an attempt waits for `run` to start. Cancelling the calling
    /// task ends the attempt.
    func exchange(on channel: Channel, with peer: PeerAddress) async throws(ExchangeError) -> any Exchange

    /// Messages that arrived on `channel`, for one consumer. Bounded by bytes; the oldest are dropped first.
    func arrivals(on channel: Channel) -> BatchQueue<Arrival>

    /// Exchanges that peers opened on `channel`, for one consumer. Above the bound a new exchange is refused.
    func exchanges(on channel: Channel) -> BatchQueue<any Exchange>

    /// Events inside the plugin, for one consumer.
    var events: BatchQueue<TransportEvent> { get }

    /// Messages moved and dropped since the start, and messages queued now. Cheap, never waits, and works before and
    /// after `run` too. Work that a thread of the plugin is doing at this moment may appear a little later.
    var stats: TransportStats { get }

    /// Sets the peers that `broadcast` reaches, without the node itself. Replaces the earlier list.
    func setPeers(_ peers: [Peer])

    /// Tells whether the member at `peer` is another program, such as a Serf agent, which reads only its own formats.
    ///
    /// The node calls this whenever it hears of a member, and before it sends to the member. The hint applies to all
    /// later messages and exchanges. Takes constant time and never waits. A wrapper must forward the call.
    func introduce(_ peer: PeerAddress, isForeign: Bool)

    /// Moves messages until the calling task is cancelled. Messages handed over before the cancellation are still sent
    /// if the network takes them at once. When `run` returns, every socket and thread has ended and every queue is
    /// finished.
    func run() async throws(TransportError)
}

extension Transport {
    /// Does nothing, which suits a plugin that no other program speaks to.
    public func introduce(_ peer: PeerAddress, isForeign: Bool) {}
}

/// The subject of a message. Each channel has its own queues.
public enum Channel: UInt8, Sendable, CaseIterable, CustomStringConvertible {
    case membership = 0
    case replication = 1

    /// The channel's name in logs.
    public var description: String { self == .membership ? "membership" : "replication" }
}

/// A set of channels.
public struct Channels: OptionSet, Hashable, Sendable {
    /// One bit per channel: bit 0 for membership, bit 1 for replication.
    public let rawValue: UInt8

    /// A set from its bits.
    public init(rawValue: UInt8) { self.rawValue = rawValue }

    /// A set of one channel.
    public init(_ channel: Channel) { rawValue = 1 << channel.rawValue }

    /// The channel of members and probes.
    public static let membership = Channels(.membership as Channel)
    /// The channel of changes.
    public static let replication = Channels(.replication as Channel)
    /// Both channels.
    public static let all: Channels = [.membership, .replication]

    /// Whether `channel` is in the set.
    public func has(_ channel: Channel) -> Bool { contains(Channels(channel)) }
}

/// One peer that `broadcast` reaches.
public struct Peer: Hashable, Sendable {
    /// The address to send to.
    public var address: PeerAddress
    /// The channels that the peer understands; it gets no messages of others.
    public var channels: Channels
    /// Whether broadcasts may leave the peer out, since the node uses `send` for all that the peer needs. A plugin should keep no
    /// unused connection to it. A plugin that ignores this only sends more.
    public var isStandby: Bool = false

    /// A peer that understands all channels by default.
    public init(address: PeerAddress, channels: Channels = .all) {
        self.address = address
        self.channels = channels
    }
}

/// How a plugin treats a broadcast.
public struct BroadcastOptions: Hashable, Sendable {
    /// A queued message with the same key on the same channel may be replaced by this one: news about a member makes
    /// older news about the same member pointless.
    public var replacing: String?
    /// Addresses that already have the message: its sender and its origin.
    public var skipping: [PeerAddress]
    /// `false`: sent only once, for messages that the next one replaces (heartbeats).
    public var isRepeated: Bool
    /// What listeners get in place of the message: programs that are no nodes, and cannot read all that nodes can. At most
    /// `maxMessageBytes`.
    package var forListeners: [UInt8]?

    /// By default a broadcast to all peers, which the plugin may repeat.
    public init(replacing: String? = nil, skipping: [PeerAddress] = [], isRepeated: Bool = true) {
        self.replacing = replacing
        self.skipping = skipping
        self.isRepeated = isRepeated
    }
}

/// One message that arrived from the network.
public struct Arrival: Hashable, Sendable {
    /// How it was sent.
    public enum Delivery: Hashable, Sendable {
        case unicast
        /// `reachedEveryone`: the sender handed the message to every peer, or to a queue for it, so that receivers need
        /// not relay it.
        case broadcast(reachedEveryone: Bool)
    }

    /// The message as the sender handed it to its transport.
    public var message: [UInt8]
    /// The address that the sender is bound to.
    public var sender: PeerAddress
    /// How it was sent.
    public var delivery: Delivery

    /// Arrivals are made by plugins.
    public init(message: [UInt8], sender: PeerAddress, delivery: Delivery) {
        self.message = message
        self.sender = sender
        self.delivery = delivery
    }
}
