internal import ACSOperations
internal import NIOCore

extension Channel {
    /// Whether the peer of this connection is on this machine.
    var staysOnThisMachine: Bool { remoteAddress?.isOnThisMachine(reaching: localAddress) == true }
}
