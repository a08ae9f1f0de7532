/// Why a message was dropped.
public enum DropCause: String, Hashable, Sendable, CaseIterable {
    /// The message could not be parsed.
    case malformed
    /// The message could not be opened with this node's key.
    case otherKey
    /// The message came from a node of another cluster.
    case otherCluster
    /// The message was received before, or is too late to tell: an attacker may have recorded it and sent it again.
    case replayed
    /// The message came in clear while a key is set.
    case clearText
    /// The message has a kind or layer that this version does not support.
    case unsupported
    /// The send queue was full.
    case sendQueueFull
    /// The receive queue was full.
    case receiveQueueFull
    /// The message is above the transport's limit.
    case tooLarge
    /// The system refused to send the message.
    case sendFailed
    /// The peer has no connection.
    case unreachable
    /// The message never arrived: a gap in the sender's broadcast numbers shows it.
    case lost
}
