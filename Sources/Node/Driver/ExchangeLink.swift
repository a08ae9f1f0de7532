internal import Cluster
internal import Foundation
internal import Transport

/// Connects the driver with the task that carries out one exchange. It passes the steps to the task, and can end the
/// exchange early.
///
/// `@unchecked Sendable`: all state is accessed only under `lock`.
final class ExchangeLink: @unchecked Sendable {
    private let lock = NSLock()
    /// The core gives the next step only after it has heard of the last one.
    private let steps = BatchQueue<ExchangeStep>(maxCount: 4)
    private var exchange: (any Exchange)?
    private var isAbandoned = false

    /// Call this when a dial has succeeded, or a peer has opened the exchange.
    func attach(_ exchange: any Exchange) {
        let isAbandoned = lock.withLock {
            self.exchange = exchange
            return self.isAbandoned
        }
        if isAbandoned { exchange.close() }
    }

    func follow(_ step: ExchangeStep) { steps.append([step]) }

    /// `nil` if the exchange was abandoned, or the calling task is cancelled.
    func nextStep() async -> ExchangeStep? { await steps.next(limit: 1)?.first }

    /// Ends the exchange at once, also for tasks that wait for it.
    func abandon() {
        let exchange = lock.withLock {
            isAbandoned = true
            return self.exchange
        }
        steps.finish()
        exchange?.close()
    }
}
