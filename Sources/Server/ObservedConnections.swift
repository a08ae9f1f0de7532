internal import ACSAPIValues
internal import ACSOperations
internal import HummingbirdCore
internal import Logging

/// Bounds the number of connections, and tells the observer of each.
struct ObservedConnections: AvailableConnectionsDelegate {
    private var limit: MaximumAvailableConnections
    private let observer: (any ServerObserver)?

    init(_ limits: HTTPLimits, _ observer: (any ServerObserver)?, _ logger: Logger) {
        // Besides places and guests, there is room for connections that have to end and are not closed yet.
        limit = MaximumAvailableConnections(
            limits.maximumConnections + 2 * ConnectionPlaces.maximumGuests, logger: logger)
        self.observer = observer
    }

    mutating func connectionOpened() {
        limit.connectionOpened()
        observer?.connectionOpened()
    }

    mutating func connectionClosed() {
        limit.connectionClosed()
        observer?.connectionClosed()
    }

    func isAcceptingNewConnections() -> Bool { limit.isAcceptingNewConnections() }
}
