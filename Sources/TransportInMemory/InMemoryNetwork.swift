internal import class Foundation.NSLock
public import Transport

/// A network within one process, for tests and as the worked example of a plugin. Its nodes are bound to invented
/// addresses and hand messages directly to each other.
///
/// It keeps every promise of `Transport`, including those about keys: nodes with different keys refuse each other, and
/// so do a node with a key and one without. It does not encrypt.
///
/// `@unchecked Sendable`: `lock` guards all mutable state.
public final class InMemoryNetwork: @unchecked Sendable {
    private let lock = NSLock()
    private var nodes: [PeerAddress: InMemoryTransport] = [:]
    private var silent: Set<PeerAddress> = []
    private var nextPort: UInt16 = 1

    /// A network without nodes.
    public init() {}

    /// Makes a new node at `address`; for `nil` or port 0 it takes a free port. Throws `addressInUse` while another
    /// node runs there.
    public func bind(
        _ address: PeerAddress? = nil, configuration: InMemoryConfiguration = InMemoryConfiguration()
    ) throws(TransportError) -> InMemoryTransport {
        lock.lock()
        defer { lock.unlock() }
        var bound = address ?? PeerAddress(host: .v4(0x7f00_0001), port: 0)
        if bound.port == 0 {
            while nodes[bound.with(port: nextPort)] != nil || silent.contains(bound.with(port: nextPort)) {
                nextPort = nextPort == .max ? 1 : nextPort + 1
            }
            bound = bound.with(port: nextPort)
            nextPort = nextPort == .max ? 1 : nextPort + 1
        }
        guard nodes[bound] == nil, !silent.contains(bound) else { throw .addressInUse(bound) }
        let node = InMemoryTransport(network: self, address: bound, configuration: configuration)
        nodes[bound] = node
        return node
    }

    /// From now on `address` accepts all messages and never answers, like a host behind a firewall that drops packets.
    public func silence(_ address: PeerAddress) { lock.withLock { _ = silent.insert(address) } }

    enum Target { case node(InMemoryTransport), silent, nobody }

    func target(_ address: PeerAddress) -> Target {
        lock.withLock {
            if silent.contains(address) { return .silent }
            return nodes[address].map { .node($0) } ?? .nobody
        }
    }

    func unbind(_ address: PeerAddress) { lock.withLock { nodes[address] = nil } }
}

/// Bounds, cluster and key of one node of an `InMemoryNetwork`.
public struct InMemoryConfiguration: Sendable {
    /// The node's cluster. Nodes of other clusters are refused. Default `default`.
    public var cluster = ClusterName.standard
    /// Stands for the cluster key; it is only compared.
    public var key: [UInt8]?
    /// The largest message of `send` and `broadcast`, in bytes. Default 1,399.
    public var maxMessageBytes = 1_399
    /// The largest message in an exchange. Default 1 MiB.
    public var maxExchangeMessageBytes = 1024 * 1024
    /// The most bytes of messages waiting for the consumer, per channel, with 64 added for each message. Default
    /// 16 MiB.
    public var maxArrivalBytes = 16 * 1024 * 1024
    /// The most exchanges that peers can have open at a time. Default 128.
    public var maxExchanges = 128
    /// The bytes in one direction of an exchange above which the sender waits. Default 256 KiB.
    public var exchangeWindowBytes = 256 * 1024
    /// How long an attempt waits for a silent address. Default 1 s.
    public var answerTimeout: Duration = .seconds(1)

    /// The defaults, without a key.
    public init() {}
}
