package import ACSReplicatedData

/// The next step of one exchange: the driver sends the messages in order, then does `next`.
package struct ExchangeStep: Hashable, Sendable {
    /// The action after the messages.
    package enum Next: Hashable, Sendable {
        /// Receive one message, then report `.received`.
        case receive
        /// Ask the store, then report `.answered` or `.storeFailed`.
        case ask(StoreQuestion)
        /// Close the exchange once the messages are out, then report `.ended(nil)`.
        case close
    }

    /// Encoded messages to send.
    package var messages: [[UInt8]] = []
    /// The action after the messages.
    package var next: Next
    /// The driver may pass each message through `ReconciliationMessage.compressed`. That takes too long to be done in the core.
    package var mayCompress: Bool = false
}
