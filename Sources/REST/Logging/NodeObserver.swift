internal import ACSOperations
internal import ACSRuntime
internal import AutoClusterSyncNode
internal import Logging
internal import NIOCore
internal import Transport

/// Counts requests and connections, and logs failures.
struct NodeObserver: ServerObserver {
    private let metrics: HTTPMetrics
    private let logger: Logger
    private let failures: FailureLog
    private let refusals: RefusalLog
    private let shares: RefusalLog
    private let origins: RefusalLog

    init(metrics: HTTPMetrics, logger: Logger) {
        self.metrics = metrics
        self.logger = logger
        failures = FailureLog(logger: logger)
        refusals = RefusalLog(logger: logger)
        shares = RefusalLog(logger: logger)
        origins = RefusalLog(logger: logger)
    }

    func requestBegan() { metrics.inFlight.add() }

    func requestEnded(_ request: EndedRequest) {
        metrics.ended(request)
        guard logger.logLevel <= .debug, let status = request.status else { return }
        logger.log(
            .debug, "Request answered",
            [
                .method: "\(request.method)", .operation: request.operationID, .status: status,
                .durationMilliseconds: request.duration.inSeconds * 1_000,
            ])
    }

    func operationFailed(_ error: any Error, operationID: String) { failures.note(error, operation: operationID) }

    func tokenRefused(client: SocketAddress?) { refusals.note(client) }

    func originRefused(_ origin: String) { origins.note(origin: origin) }

    func shareUsedUp(client: SocketAddress?, user: String?, operationID: String) {
        shares.noteShare(client, user: user, operationID: operationID)
    }

    func connectionOpened() { metrics.connections.add() }

    func connectionClosed() { metrics.connections.add(-1) }

    func acceptPaused(reason: String) {
        metrics.acceptPauses.add()
        failures.note("No connection can be taken: this process, or the machine, has too many open", reason: reason)
    }
}
