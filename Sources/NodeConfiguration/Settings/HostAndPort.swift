internal import Transport

/// A host name, an IPv4 address or an IPv6 address (without brackets), and a port. A name is resolved again at each
/// use.
package struct HostAndPort: Sendable, Hashable, CustomStringConvertible {
    /// A name or an address.
    package var host: String
    /// 0 may stand for any free port.
    package var port: UInt16

    /// Checks nothing.
    package init(host: String, port: UInt16) { (self.host, self.port) = (host, port) }

    /// Whether the text is a host name or an address, without brackets, zone or port.
    package static func isHost(_ text: String) -> Bool {
        !text.utf8.contains(UInt8(ascii: "%")) && ValueRule<String>.httpHost.parse(text) == text
    }

    /// `host:port`, with brackets around an IPv6 address.
    package var description: String { host.utf8.contains(UInt8(ascii: ":")) ? "[\(host)]:\(port)" : "\(host):\(port)" }

    /// Whether only this machine reaches the address. The only name that counts is `localhost`.
    package var isLoopback: Bool { host == "localhost" || PeerAddress(description)?.isLoopback == true }
}
