package import ACSReplicatedData

/// What one side of a reconciliation does next: it sends the messages, and then does `next`.
package struct ReconciliationTurn: Hashable, Sendable {
    /// What to do after sending.
    package enum Next: Hashable, Sendable {
        /// Ask the store, then call `answered`.
        case ask(StoreQuestion)
        /// Wait for the peer's next message, then call `received`.
        case receive
        /// The reconciliation is over.
        case finished(ReconciliationOutcome)
    }

    /// Encoded messages, to be sent in order.
    package var messages: [[UInt8]]
    /// What to do after sending.
    package var next: Next

    /// Creates a turn, by default without messages.
    package init(sending messages: [[UInt8]] = [], then next: Next) {
        self.messages = messages
        self.next = next
    }
}
