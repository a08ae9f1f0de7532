internal import AutoClusterSyncNode
internal import Foundation
internal import Logging
internal import NIOCore
internal import Operations
internal import Transport

/// Logs clients that send wrong access tokens. Each client gets one line a minute, with a count. All together get at
/// most `maximumLines` a minute, however many addresses they have.
///
/// `@unchecked Sendable`: the state is accessed only under `lock`.
final class RefusalLog: @unchecked Sendable {
    private static let maximumLines = 20

    private let lock = NSLock()
    private let clock = EngineClock()
    private let logger: Logger
    private var repeated = RepeatedLog(interval: .seconds(60))
    private var lines = RateWindow(every: .seconds(60))

    init(logger: Logger) { self.logger = logger }

    /// - Parameter client: `nil` if the connection has ended.
    func note(_ client: SocketAddress?) {
        guard let client, let network = ClientNetwork(client) else { return }
        let repeats: Int? = lock.withLock {
            let now = clock.now
            guard let repeats = repeated.note("\(network)", at: now) else { return nil }
            return lines.take(of: Self.maximumLines, at: now) ? repeats : nil
        }
        guard let repeats else { return }
        logger.log(
            .warning, "A client shows access tokens that are not valid",
            [.clientAddress: client.ipAddress ?? "", .repeats: repeats])
    }
}
