internal import ACSCluster
internal import Transport

/// One exchange between two processes: a stream of messages in each direction, in order and complete until it breaks.
///
/// The cores alone know what the messages mean.
struct SimulatedExchange {
    /// One end of the exchange.
    struct Side {
        let node: Int
        let epoch: Int
        /// The id that this side's core uses; `nil` until the acceptor has one.
        var id: ExchangeID?
        /// Messages that a cut or a paused process holds up, in order. `nil` is the end of the stream.
        var heldUp: [[UInt8]?] = []
        /// A retry for `heldUp` is scheduled.
        var isRetried = false
        /// Messages that have arrived and that the core has not received yet.
        var inbox: [[UInt8]] = []
        /// The other side has closed. Its last message is in `inbox` or was received already.
        var isAtEnd = false
        /// The core waits for a message.
        var isReceiving = false
        var lastArrival = EngineInstant.zero
        /// This side has closed.
        var isClosed = false
    }

    /// The dialler, then the acceptor.
    var sides: [Side]
    var isOpen = false
    /// What the dialler sends is dropped: see `World.answerFalsely`.
    var isCut = false
}

/// An event of an exchange, by the exchange's number.
enum ExchangeEvent: Sendable {
    /// The dialler's attempt ends: it opens the exchange or fails.
    case dialled(Int)
    /// The dial of a silent host has timed out.
    case unanswered(Int)
    /// `nil` is the end of the stream.
    case message(Int, side: Int, [UInt8]?)
    /// The kernel tries to deliver held-up messages again.
    case retry(Int, side: Int)
}
