package import ACSAPIValues
internal import NIOCore

/// The bounds and the times of an `EventStream`.
package struct EventLimits: Sendable {
    static let leastPause: Duration = .milliseconds(10)

    /// The memory of the events from which readers can resume. Half as much may wait to enter the ring.
    var ringBytes = 8 << 20
    /// The size of the `SharedRoom` of readers. One client may take half of it, and one user a sixth.
    var readerCount: Int
    /// The time between comments on a silent stream, and between checks of the readers' tokens.
    var keepAlive: Duration
    /// The ring lasts this long after the last reader has left.
    var retention = Duration.seconds(300)

    /// The readers of one client leave a few of its connections for other requests: see `ConnectionPlaces`.
    package init(_ http: HTTPLimits) {
        readerCount = max(2, http.maximumConnections * 49 / 100)
        // The server takes a longer silence for a client that does not read.
        keepAlive = min(.seconds(10), Duration(http.stallTimeout) / 2)
    }

    /// The places of readers.
    package func makeSeats() -> SharedRoom { SharedRoom(maximum: readerCount) }

    /// The least time between two writes to readers with the same filter. A write costs about the same for one event as
    /// for a hundred. So these readers together get at most 4,000 writes a second.
    static func rest(of readerCount: Int) -> Duration { .microseconds(250) * readerCount }

    /// The pause after a round that has woken so many readers. It keeps all readers of a stream at 20,000 writes a
    /// second. The first event after a silence does not wait.
    static func pause(after wokenCount: Int) -> Duration { max(leastPause, .microseconds(50) * wokenCount) }
}

/// The counts of an `EventStream`.
package struct EventFigures: Sendable, Equatable {
    /// Readers now.
    package var readers = 0
    /// Events that have entered the ring since the start.
    package var events = 0
    /// How often events have woken a reader since the start.
    package var wakes: Int = 0
    /// Readers that were cut off since the start, because the ring had dropped their next event.
    package var cutReaders = 0

    package init() {}
}
