internal import ACSOperations
internal import ACSRuntime
internal import AutoClusterSyncNode
internal import Logging
internal import NIOCore
internal import Transport

/// Logs clients that send wrong access tokens. Each client gets one line a minute, with a count. All together get at
/// most `maximumLines` a minute, however many addresses they have.
struct RefusalLog: Sendable {
    private static let maximumLines = 20

    let logger: Logger
    private let clock = EngineClock()
    private let state = LockedBox(
        (repeated: RepeatedLog(interval: .seconds(60)), lines: RateWindow(every: .seconds(60))))

    /// - Parameter client: `nil` if the connection has ended.
    func note(_ client: SocketAddress?) {
        guard let client, let network = ClientNetwork(client) else { return }
        let repeats: Int? = state.update { state in
            let now = clock.now
            guard let repeats = state.repeated.note("\(network)", at: now) else { return nil }
            return state.lines.take(of: Self.maximumLines, at: now) ? repeats : nil
        }
        guard let repeats else { return }
        logger.log(
            .warning, "A client shows access tokens that are not valid",
            [.clientAddress: client.ipAddress ?? "", .repeats: repeats])
    }
}
