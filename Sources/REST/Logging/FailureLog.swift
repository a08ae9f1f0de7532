internal import ACSRuntime
internal import AutoClusterSyncNode
internal import Logging

/// A `RepeatedLog` for many tasks at once. Requests that fail in the same way get one line a minute, with a count.
struct FailureLog: Sendable {
    let logger: Logger
    private let clock = EngineClock()
    private let repeated = LockedBox(RepeatedLog(interval: .seconds(60)))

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
    private func repeats(_ key: String) -> Int? { repeated.update { $0.note(key, at: clock.now) } }
}
