/// One reliable, ordered, two-way stream of messages with a peer.
///
/// One task may send while another receives, but two tasks must not send, or receive, at the same time. Releasing the
/// last reference closes the exchange.
public protocol Exchange: AnyObject, Sendable {
    /// The address of the other side. On an exchange that the peer opened this is the source address of the connection,
    /// which may differ from the address that the peer is bound to.
    var peer: PeerAddress { get }

    /// Sends one message, of at least one byte: an empty one is a fault of the caller. Waits while the other side does
    /// not read, so that memory stays bounded on both sides.
    ///
    /// Throws `tooLarge`, before anything is sent, for a message above `Transport.maxExchangeMessageBytes`; the
    /// exchange stays open. Throws `closed` after `close`, and when the calling task is cancelled while it waits; the
    /// message was then not sent.
    func send(_ message: [UInt8]) async throws(ExchangeError)

    /// Returns the next message, or `nil` when the other side has closed after its last message: none is missing then.
    /// After a broken connection it first returns the messages that have arrived and then throws `closed`.
    ///
    /// Waits until `deadline` at most; `nil` means no deadline. A message that has already arrived is returned even
    /// after the deadline. Otherwise the deadline closes the exchange, as `close` does, and throws `noAnswer`: a
    /// process that hangs still accepts connections, but never sends. Throws `closed` after this side's `close`, and
    /// when the calling task is cancelled while it waits; the exchange then stays open and no message is lost.
    func receive(until deadline: ContinuousClock.Instant?) async throws(ExchangeError) -> [UInt8]?

    /// Ends both directions after all sent messages have gone out. Discards messages that have arrived and were not
    /// received. May be called more than once; never waits.
    func close()
}

extension Exchange {
    /// Waits for the next message without a deadline. See `receive(until:)`.
    public func receive() async throws(ExchangeError) -> [UInt8]? { try await receive(until: nil) }

    /// Waits `limit` at most for the next message. See `receive(until:)`.
    public func receive(within limit: Duration) async throws(ExchangeError) -> [UInt8]? {
        try await receive(until: .now + limit)
    }
}

/// Why an exchange was not opened, or ended early.
public enum ExchangeError: Error, Hashable, Sendable {
    /// No process listens at the address. Trying again soon can help: the peer may be starting.
    case refused
    /// The peer did not answer within the plugin's deadline or cannot be reached, or no message came before the
    /// deadline of `receive`.
    case noAnswer
    /// The peer has another cluster key, or only one side has a key.
    case otherKey
    /// The peer belongs to the cluster of this name.
    case otherCluster(ClusterName)
    /// The peer speaks another protocol, such as that of another plugin: its first bytes are not this plugin's, or it
    /// closed the connection without sending any.
    case otherTransport
    /// The two sides have no protocol version in common.
    case otherVersion
    /// The connection broke, or the plugin is shutting down. Messages sent before may or may not have arrived.
    case closed
    /// The message is above this side's limit, or the peer announced one that is.
    case tooLarge
    /// This side cannot dial: its limit is reached, or the system is short of descriptors, ports or memory.
    case busy
}

extension ExchangeError: CustomStringConvertible {
    /// A few words for logs.
    public var description: String {
        switch self {
        case .refused: "nobody listens there"
        case .noAnswer: "no answer"
        case .otherKey: "another cluster key"
        case .otherCluster(let name): "another cluster, \(name)"
        case .otherTransport: "another transport"
        case .otherVersion: "another version"
        case .closed: "the connection ended"
        case .tooLarge: "a message was too large"
        case .busy: "too many exchanges at once"
        }
    }
}
