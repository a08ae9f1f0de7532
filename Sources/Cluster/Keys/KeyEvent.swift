package import Keys
package import Transport

/// An observation of a `KeyEngine`. It has only the names of keys.
package enum KeyEvent: Hashable, Sendable {
    /// The ring has changed, and has these keys now.
    case changed([KeyName])
    /// `peer` seals with a key that this node has never had. `ring` has the keys of this node.
    case lacking(KeyName, ring: [KeyName], peer: PeerAddress)
    /// The member of this name lacks the key that this node seals with.
    case memberLacking(String, KeyName)
}
