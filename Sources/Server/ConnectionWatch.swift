internal import ACSAPIValues
internal import NIOCore

/// The one timer of a connection or stream, and the times that it watches. For the connection's event loop.
///
/// The timer is set again when it ends, which costs less than a timer for each request.
struct ConnectionWatch {
    /// What the client has to send next.
    enum Awaited { case nothing, request, body }

    private let limits: HTTPLimits
    /// When the client last sent or took something, or an answer last ended.
    private var lastMoved = NIODeadline.now()
    /// When the oldest request without an answer began, or the answer before it ended.
    private var requestBegan = NIODeadline.now()
    private var timer: Scheduled<Void>?
    private var timerDeadline = NIODeadline.distantFuture

    init(_ limits: HTTPLimits) { self.limits = limits }

    /// `beginsRequest`: the time for a body counts from now.
    mutating func noteMove(beginsRequest: Bool = false) {
        lastMoved = .now()
        if beginsRequest { requestBegan = lastMoved }
    }

    var isStalled: Bool { lastMoved + limits.stallTimeout <= .now() }

    func isLate(for awaited: Awaited) -> Bool { deadline(for: awaited) <= .now() }

    /// Whether the timer ends before the client can be stalled or late.
    func isWatching(for awaited: Awaited) -> Bool {
        timer != nil && timerDeadline <= min(deadline(for: awaited), lastMoved + limits.stallTimeout)
    }

    /// Sets the timer, so that `check` is called when the client may be stalled or late.
    mutating func watch(for awaited: Awaited, on loop: any EventLoop, check: @escaping () -> Void) {
        var deadline = deadline(for: awaited)
        // A stall that has ended no connection is looked at again, since the client may move meanwhile.
        deadline = min(deadline, (isStalled ? .now() : lastMoved) + limits.stallTimeout)
        timer?.cancel()
        timerDeadline = deadline
        timer = loop.assumeIsolated().scheduleTask(deadline: deadline, check)
    }

    /// Ends the timer. `check` calls this first.
    mutating func stop() {
        timer?.cancel()
        timer = nil
    }

    private func deadline(for awaited: Awaited) -> NIODeadline {
        switch awaited {
        case .nothing: .distantFuture
        case .request: lastMoved + limits.idleTimeout
        case .body: min(lastMoved + limits.idleTimeout, requestBegan + TimeAmount(limits.bodyTimeout))
        }
    }
}
