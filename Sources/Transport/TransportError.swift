/// Why a plugin could not start or had to stop.
public enum TransportError: Error, Hashable, Sendable {
    /// Another process uses `address`.
    case addressInUse(PeerAddress)
    /// `address` cannot be bound: it does not belong to this machine, or the port needs privileges.
    case cannotBind(PeerAddress, reason: String)
    /// A socket failed permanently at run time.
    case failed(reason: String)
    /// A setting is invalid, such as a key of the wrong length.
    case invalidConfiguration(reason: String)
}
