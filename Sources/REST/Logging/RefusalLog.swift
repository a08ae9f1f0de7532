internal import ACSOperations
internal import ACSRuntime
internal import AutoClusterSyncNode
internal import Logging
internal import NIOCore
internal import Transport

/// Logs clients that are refused for one cause. Each client gets one line a minute, with a count. All together get at
/// most `maximumLines` a minute, however many addresses they have.
struct RefusalLog: Sendable {
    private static let maximumLines = 20
    private static let maximumOriginBytes: Int = 200

    let logger: Logger
    private let clock = EngineClock()
    private let state = LockedBox(
        (repeated: RepeatedLog(interval: .seconds(60)), lines: RateWindow(every: .seconds(60))))

    /// For a wrong token.
    ///
    /// - Parameter client: `nil` if the connection has ended.
    func note(_ client: SocketAddress?) {
        guard let client, let repeats = repeats(of: client, user: nil) else { return }
        logger.log(
            .warning, "A client shows API tokens or JWTs that are not valid",
            [.clientAddress: client.ipAddress ?? "", .repeats: repeats])
    }

    /// See `ServerObserver.shareUsedUp`. Each user counts as a client.
    func noteShare(_ client: SocketAddress?, user: String?, operationID: String) {
        guard let client, let repeats = repeats(of: client, user: user) else { return }
        logger.log(
            .warning, "A client has used up its share of connections, streams or memory, and gets 503",
            [
                .clientAddress: client.ipAddress ?? "", .clientSubject: user ?? "", .operation: operationID,
                .repeats: repeats,
            ])
    }

    /// A browser hides this cause from its page. Each origin counts as a client.
    func note(origin: String) {
        let start = String(decoding: origin.utf8.prefix(Self.maximumOriginBytes), as: UTF8.self)
        guard let repeats = repeats(of: start) else { return }
        // The log handler of an embedding program may escape nothing.
        logger.log(
            .warning,
            "A page cannot use the API: if it is yours, add its origin to node.http.cors.origins, and restart",
            [.origin: PercentEncoding.encode(start, keeping: "-._:/[]"), .repeats: repeats])
    }

    /// `nil`: no line is due.
    private func repeats(of client: SocketAddress, user: String?) -> Int? {
        ClientNetwork(client).flatMap { repeats(of: "\($0) \(user ?? "")") }
    }

    private func repeats(of key: String) -> Int? {
        state.update { state in
            let now = clock.now
            guard let repeats = state.repeated.note(key, at: now) else { return nil }
            return state.lines.take(of: Self.maximumLines, at: now) ? repeats : nil
        }
    }
}
