package import Keys

/// The keys that a node starts with, and the settings of its `KeyEngine`.
package struct KeyConfiguration: Sendable {
    /// The ring that the operator has configured.
    package let configured: Keyring
    /// The keyring file at the start. Its ring is the one in use.
    package let file: KeyringFile
    /// Must be unrelated to the tickets of earlier runs, so that no ticket outlives a restart.
    package let firstTicket: UInt64
    /// Whether the transport cannot follow changes of the ring.
    package var isFixed = false
    /// A member that runs is asked again for this long, since a change of keys may break connections.
    package var retryLimit: Duration = .seconds(3)
    /// The pause between two rounds of `KeyWatch`.
    package var watchInterval: Duration = .seconds(1)
    /// Whether a claim makes earlier tickets invalid. Only the simulator switches this off.
    package var hasTickets = true
    /// Whether a rollout includes the members that are not living. Only the simulator switches this off.
    package var includesAbsentMembers = true

    /// `saved` is `nil` if there is no keyring file. Without arguments the node runs in clear.
    package init(configured: Keyring = Keyring(key: nil), saved: KeyringFile? = nil, firstTicket: UInt64 = 0) {
        self.configured = configured
        self.firstTicket = firstTicket
        file = saved ?? KeyringFile(configured: configured)
    }
}
