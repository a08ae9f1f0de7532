public import Keys
public import Transport

/// A keyring as a `StreamSession` uses it.
public struct StreamKeys: Sendable {
    /// An acceptor seals with the first subkey. A dialler tries all of them on the acceptor's proof.
    public let subkeys: [Subkey]
    /// Whether this side dials in clear.
    public let dialsClear: Bool
    /// Whether this side accepts a dialler that speaks in clear.
    public let acceptsClear: Bool

    /// One subkey; `nil` means in clear.
    public init(_ subkey: Subkey?) {
        subkeys = subkey.map { [$0] } ?? []
        dialsClear = subkey == nil
        acceptsClear = subkey == nil
    }

    /// Derives the plugin's subkeys of all keys in `ring`.
    public init(_ ring: Keyring, for purpose: ClusterKey.Purpose, of cluster: ClusterName) {
        subkeys = ring.keys.map { $0.subkey(for: purpose, of: cluster) }
        dialsClear = ring.first == .clear
        acceptsClear = ring.acceptsClear
    }
}
