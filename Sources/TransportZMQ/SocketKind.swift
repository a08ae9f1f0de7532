internal import CACSLibZMQ
import Transport

/// The purpose of a socket, and every option that is set on it, with the reason for its value.
///
/// All other options keep libzmq's default on purpose. XPUB_NODROP stays off, so that only a slow subscriber loses
/// messages at the high-water mark; with it one slow subscriber stops all. IMMEDIATE stays off, so that the hello can
/// wait in the pipe of a new link. ROUTER_HANDOVER and ROUTING_ID are not used, since every connection is a link of its
/// own with an id that the ROUTER chooses. `CurveKeys` sets keys and the ZAP domain, `Subscriber` sets subscriptions.
enum SocketKind {
    /// Bound: accepts links of peers.
    case router
    /// One link to one peer.
    case dealer
    /// Bound: sends broadcasts.
    case publisher
    /// Connected to the publisher of one peer.
    case subscriber
    /// Answers libzmq's question whether a client may connect (ZAP, RFC 27).
    case authenticator
    /// Receives the events of a socket's connections.
    case monitor

    struct Option {
        var name: CInt
        var value: CInt
        /// libzmq expects the value in 64 bits.
        var isWide = false
    }

    /// Maximum size of a frame from the network. libzmq closes a connection that announces a larger one.
    static let maxFrameBytes: CInt = 128 * 1024
    /// Maximum number of broadcasts that wait for one slow subscriber, and that wait to be read from one publisher.
    static let maxWaitingBroadcasts: CInt = 200

    var type: CInt {
        switch self {
        case .router: ZMQ_ROUTER
        case .dealer: ZMQ_DEALER
        case .publisher: ZMQ_XPUB
        case .subscriber: ZMQ_SUB
        case .authenticator: ZMQ_REP
        case .monitor: ZMQ_PAIR
        }
    }

    var options: [Option] {
        switch self {
        case .router:
            Self.network + Self.listening + [
                // An unknown routing id becomes an error instead of being ignored. This is how a lost link is noticed.
                Option(name: ZMQ_ROUTER_MANDATORY, value: 1),
                // `LinkWindow.windowBytes` bounds the data frames on their way, each of which counts at least 1 KiB. A
                // peer that keeps to the protocol therefore never reaches this mark, even with control frames. A peer
                // that confirms without reading costs 64 MiB.
                Option(name: ZMQ_SNDHWM, value: 2_048),
                Option(name: ZMQ_RCVHWM, value: 256),
            ]
        case .dealer:
            Self.network + Self.connecting + [
                // Frames beyond the mark wait in `Link`, which bounds them by bytes and sends unicasts first.
                Option(name: ZMQ_SNDHWM, value: 256),
                Option(name: ZMQ_RCVHWM, value: 256),
            ]
        case .publisher:
            Self.network + Self.listening + [
                // Frames have at most 64 KiB: at most 13 MB for one slow subscriber. Beyond the mark that subscriber
                // loses frames, and notices the loss.
                Option(name: ZMQ_SNDHWM, value: Self.maxWaitingBroadcasts),
                // Only subscriptions arrive here. libzmq keeps what it has read until `Publisher` can end the
                // connection, so messages must be few and short. The longest message is one of CURVE's
                // handshake, with some 300 bytes.
                Option(name: ZMQ_RCVHWM, value: 16),
                Option(name: ZMQ_MAXMSGSIZE, value: 1_024, isWide: true),
                // Reports every subscription, not only the first to a topic: each subscriber needs a beat.
                Option(name: ZMQ_XPUB_VERBOSE, value: 1),
            ]
        case .subscriber:
            Self.network + Self.connecting + [
                // At most 13 MB per publisher on this side too.
                Option(name: ZMQ_RCVHWM, value: Self.maxWaitingBroadcasts)
            ]
        case .authenticator: [Option(name: ZMQ_LINGER, value: 0)]
        case .monitor:
            [
                Option(name: ZMQ_LINGER, value: 0),
                // No event may be lost, since connections are counted by them. Each event has a few bytes.
                Option(name: ZMQ_RCVHWM, value: 0),
            ]
        }
    }

    /// On for IPv6 addresses only. With this option libzmq requests an IPv6 socket for an IPv4 address too, which a
    /// machine without IPv6 refuses. Set before each bind and connect.
    static func family(of address: PeerAddress) -> Option { Option(name: ZMQ_IPV6, value: address.isV6 ? 1 : 0) }

    /// For the DEALERs of a large cluster, where pings are most of the work of an idle node. The ROUTER still pings every
    /// 3 s, and its ping tells the DEALER to close after 6 s of silence. A message after the ping cancels that. Then the
    /// system closes the connection when the DEALER's next frame is not confirmed within 6 s.
    static let rarePings = [
        Option(name: ZMQ_HEARTBEAT_IVL, value: 30_000), Option(name: ZMQ_HEARTBEAT_TTL, value: 0),
        Option(name: ZMQ_TCP_MAXRT, value: 6_000),
    ]

    /// For all sockets of the profile `wan`. Probes and heartbeats test a link between the pings: the system closes it when a
    /// frame is not confirmed within 20 s. A time to live would make the peer close the connection before the next ping.
    static let meteredPings: [Option] = [
        Option(name: ZMQ_HEARTBEAT_IVL, value: 60_000), Option(name: ZMQ_HEARTBEAT_TIMEOUT, value: 120_000),
        Option(name: ZMQ_HEARTBEAT_TTL, value: 0), Option(name: ZMQ_TCP_MAXRT, value: 20_000),
    ]

    /// Maximum time of a connect: long enough for a SYN and its first repetition after 1 s, and short enough that the
    /// next attempt begins soon after a network failure.
    static let connectTimeoutMilliseconds: CInt = 1_500
    /// How long a socket may linger after `close` to send its last messages.
    static let farewellMilliseconds: CInt = 300

    private static let network = [
        // Closing drops what waits, except where a socket is told to linger, see `farewellMilliseconds`.
        Option(name: ZMQ_LINGER, value: 0),
        // Closes a connection after 6 to 9 s if its other side has vanished or stands still: a ping every 3 s, and 6 s
        // for any reply. A pause of 3 s must not end a connection. libzmq also pings while messages pass. Each ping
        // with its answer costs some 200 bytes, on each of the two sides of a connection.
        Option(name: ZMQ_HEARTBEAT_IVL, value: 3_000),
        Option(name: ZMQ_HEARTBEAT_TIMEOUT, value: 6_000),
        Option(name: ZMQ_HEARTBEAT_TTL, value: 6_000),
        // Closes a connection whose other side does not complete the handshake.
        Option(name: ZMQ_HANDSHAKE_IVL, value: 5_000),
        // Twice the largest frame that this version sends.
        Option(name: ZMQ_MAXMSGSIZE, value: maxFrameBytes, isWide: true),
    ]

    private static let listening = [
        // Connections that the system holds until libzmq accepts them: a whole cluster may start at once.
        Option(name: ZMQ_BACKLOG, value: 256),
        // Marks each accepted connection for the guard, which lets it send only little until `Listener.liftRation`.
        // libzmq sets the count only together with the keep-alive, whose first probe comes after hours.
        Option(name: ZMQ_TCP_KEEPALIVE, value: 1),
        Option(name: ZMQ_TCP_KEEPALIVE_CNT, value: ZMQ_GUARD_RATIONED),
    ]

    private static let connecting = [
        Option(name: ZMQ_CONNECT_TIMEOUT, value: connectTimeoutMilliseconds),
        // libzmq must not reconnect: a new link begins with a hello, and `Subscriber` makes new connections itself. The
        // socket is closed long before this day is over. The value -1 (never) would make libzmq drop the unread frames
        // of a connection that ends, such as a farewell.
        Option(name: ZMQ_RECONNECT_IVL, value: 86_400_000),
    ]
}
