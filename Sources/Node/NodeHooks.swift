package import ACSMembership
package import ACSStore
package import Transport

/// What a node asks the code around it, and tells it. Only `onOpened` may block.
package struct NodeHooks: Sendable {
    /// Whether the opening of the database is to be given up. A thread outside of the pool asks again and again.
    package var isStopping: @Sendable () -> Bool = { false }
    /// Called once, when the node holds the lock of its open database, and before it serves.
    package var onOpened: @Sendable () -> Void = {}
    /// Further tags that other members see, for the address that the node announces.
    package var tags: @Sendable (PeerAddress) -> [String: String] = { _ in [:] }
    /// See `StoreConfiguration.onCommit`.
    package var onCommit: @Sendable (CommitReport) -> Void = { _ in }
    /// See `StoreConfiguration.onChanges`.
    package var onChanges: @Sendable (ItemChanges) -> Void = { _ in }
    /// The driver calls this with each event, in their order.
    package var onMembershipEvent: @Sendable (MembershipEvent) -> Void = { _ in }

    /// See `Node.announcedKinds`.
    var warningKinds: @Sendable () -> Set<WarningKind> = { [] }

    /// Hooks that do nothing.
    package init() {}
}
