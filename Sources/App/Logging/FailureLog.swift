internal import AutoClusterSyncNode
internal import Foundation
internal import Logging
internal import Transport

/// A `RepeatedLog` for many tasks at once. Requests that fail in the same way get one line a minute, with a count.
///
/// `@unchecked Sendable`: the state is accessed only under `lock`.
final class FailureLog: @unchecked Sendable {
    private let lock = NSLock()
    private let clock = EngineClock()
    private let logger: Logger
    private var repeated = RepeatedLog(interval: .seconds(60))

    init(logger: Logger) { self.logger = logger }

    func note(_ error: any Error, operation: String) {
        let reason = "\(error)"
        guard let repeats = repeats("\(operation) \(reason)") else { return }
        logger.log(.error, "Requests fail", [.operation: operation, .reason: reason, .repeats: repeats])
    }

    /// Logs a failure that concerns no particular request.
    func note(_ message: Logger.Message, reason: String) {
        guard let repeats = repeats("\(message) \(reason)") else { return }
        logger.log(.error, message, [.reason: reason, .repeats: repeats])
    }

    /// The number of earlier events to report with this one; `nil`: this one is only counted.
    private func repeats(_ key: String) -> Int? { lock.withLock { repeated.note(key, at: clock.now) } }
}
