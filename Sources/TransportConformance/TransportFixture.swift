internal import Foundation
public import Transport
internal import TransportKit

/// What the conformance suite needs from a plugin: a function that makes nodes, and a few facts.
///
/// A node's time-outs for connecting, for an answer and for a handshake must all be `ConformanceTimes.dial`, because
/// the checks wait for them.
public protocol TransportFixture: Sendable {
    /// Makes a node that is bound but not running. Without an address in `options` it takes a free port of 127.0.0.1.
    func makeNode(_ options: NodeOptions) throws(TransportError) -> any Transport
    /// Whether refusals name only the host of the refused node. This is so when its connection comes from an ephemeral
    /// port; when that connection has ended too early, the host is 0.0.0.0. Default `false`: refusals name the address
    /// on which the node listens.
    var namesHostsOnly: Bool { get }
    /// Whether the plugin uses real ports of this machine, which other programs can reach. Default `true`.
    var usesSockets: Bool { get }
    /// Whether the plugin sends bytes as soon as a connection is made. It then cannot close a stranger's connection
    /// without an answer. Default `false`.
    var speaksFirst: Bool { get }
    /// Waits until a broadcast of any of `nodes` reaches all others. By default returns at once.
    func settle(_ nodes: [TestNode]) async
    /// An address on which no process listens. Default: a TCP port of this machine.
    func unusedAddress() throws -> PeerAddress
    /// An address that accepts bytes but never answers, while `listeners` exists. Default: a TCP listener that does not
    /// accept its connections.
    func silentAddress(_ listeners: SilentListeners) throws -> PeerAddress
}

extension TransportFixture {
    /// See `TransportFixture`.
    public var namesHostsOnly: Bool { false }
    /// See `TransportFixture`.
    public var usesSockets: Bool { true }
    /// See `TransportFixture`.
    public var speaksFirst: Bool { false }
    /// See `TransportFixture`.
    public func settle(_ nodes: [TestNode]) async {}
    /// See `TransportFixture`.
    public func unusedAddress() throws -> PeerAddress {
        // Linux gives ports from 32,768 on to connections and to binds of port 0, so another test may get such a port.
        for port in (UInt16(10_000)..<20_000).shuffled() {
            guard let (socket, address) = try? StreamSocket.listen(on: SilentListeners.loopback.with(port: port)) else {
                continue
            }
            socket.close()
            return address
        }
        throw TransportError.failed(reason: "no port is free")
    }
    /// See `TransportFixture`.
    public func silentAddress(_ listeners: SilentListeners) throws -> PeerAddress { try listeners.add() }
}

/// The options of a node under test.
public struct NodeOptions: Sendable {
    /// The address to bind; `nil` means any free port of 127.0.0.1.
    public var address: PeerAddress?
    /// The name of the node's cluster.
    public var cluster: ClusterName
    /// The cluster key; `nil` means in clear.
    public var key: [UInt8]?
    /// The limit for waiting arrivals on each channel, in bytes.
    public var maxArrivalBytes: Int?
    /// The most exchanges that peers can have open at a time.
    public var maxExchanges: Int?

    /// `nil` keeps the plugin's default.
    public init(
        address: PeerAddress? = nil, cluster: ClusterName = .standard, key: [UInt8]? = nil,
        maxArrivalBytes: Int? = nil, maxExchanges: Int? = nil
    ) {
        self.address = address
        self.cluster = cluster
        self.key = key
        self.maxArrivalBytes = maxArrivalBytes
        self.maxExchanges = maxExchanges
    }

    /// The address, or any free port of 127.0.0.1.
    public var bindAddress: PeerAddress { address ?? SilentListeners.loopback }
}

/// Times shared by checks and fixtures.
public enum ConformanceTimes {
    /// The time-out of a node under test for connecting, for an answer and for a handshake.
    public static let dial: Duration = .milliseconds(500)
}

/// TCP listeners that never accept. The system completes each connection, but no process reads or answers. They close
/// when the last reference is released.
///
/// `@unchecked Sendable`: `lock` guards the mutable state.
public final class SilentListeners: @unchecked Sendable {
    /// Any free port of 127.0.0.1.
    public static let loopback = PeerAddress(host: .v4(0x7f00_0001), port: 0)

    private let lock = NSLock()
    private var sockets: [StreamSocket] = []

    /// No listeners.
    public init() {}

    /// Adds a listener and returns its address.
    public func add() throws -> PeerAddress {
        let (socket, address) = try StreamSocket.listen(on: Self.loopback)
        lock.withLock { sockets.append(socket) }
        return address
    }
}
