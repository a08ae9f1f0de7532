internal import ACSCluster
internal import Transport

/// Connects the driver with the task that carries out one exchange. It passes the steps to the task, and can end the
/// exchange early.
struct ExchangeLink {
    /// The core gives the next step only after it has heard of the last one. The queue ends if the exchange is abandoned.
    let steps = BatchQueue<ExchangeStep>(maxCount: 4)
    private var exchange: (any Exchange)?
    private var isAbandoned = false

    /// Call this when a dial has succeeded, or a peer has opened the exchange.
    mutating func attach(_ exchange: any Exchange) {
        self.exchange = exchange
        if isAbandoned { exchange.close() }
    }

    /// Ends the exchange at once, also for tasks that wait for it.
    mutating func abandon() {
        isAbandoned = true
        steps.finish()
        exchange?.close()
    }
}
