internal import Operations
internal import Transport

/// A host name, an IPv4 address or an IPv6 address (without brackets), and a port. A name is resolved again at each
/// use.
struct HostAndPort: Sendable, Hashable, CustomStringConvertible {
    var host: String
    var port: UInt16

    var description: String { host.utf8.contains(UInt8(ascii: ":")) ? "[\(host)]:\(port)" : "\(host):\(port)" }

    /// Whether only this machine reaches the address. The only name that counts is `localhost`.
    var isLoopback: Bool { host.isSame(as: "localhost") || PeerAddress(description)?.isLoopback == true }
}
