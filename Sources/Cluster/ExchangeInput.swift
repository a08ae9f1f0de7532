package import ACSReplicatedData
package import Transport

/// A driver's report about one exchange.
package enum ExchangeInput: Hashable, Sendable {
    /// The dial succeeded.
    case opened
    /// One message of the last step was sent, of this many bytes. The peer reads, so its deadline moves.
    case sent(byteCount: Int)
    /// The peer's next message.
    case received([UInt8])
    /// The store's answer to `.ask`.
    case answered(StoreAnswer)
    /// The store could not answer `.ask`.
    case storeFailed
    /// The exchange has ended. `nil`: properly, because the peer closed after its last message or this node closed.
    case ended(ExchangeError?)
}
