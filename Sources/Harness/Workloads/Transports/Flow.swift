/// A request to send messages in one direction for a while.
package struct FlowRequest: Sendable {
    /// Who gets the messages. The raw value is the name in tables.
    package enum Mode: String, Sendable, CaseIterable {
        /// From one endpoint to another.
        case unicast = "send"
        /// From one endpoint to all others.
        case broadcast
    }

    var mode: Mode
    /// Includes the sender.
    var endpoints: Int
    var payloadBytes: Int
    /// Maximum number of sent messages that the slowest receiver has not yet counted. `PacedFlow` tries several.
    var window: Int
    var seconds: Double

    /// `endpoints` includes the sender. `seconds`: how long it sends.
    package init(mode: Mode, endpoints: Int, payloadBytes: Int, window: Int = 64, seconds: Double) {
        self.mode = mode
        self.endpoints = endpoints
        self.payloadBytes = payloadBytes
        self.window = window
        self.seconds = seconds
    }
}

/// What became of the messages.
package struct FlowResult: Sendable {
    /// From the first sent message to the last arrival, and at least the requested time.
    var seconds: Double
    /// Number of sent messages, each meant for all receivers.
    var handed: Int
    /// Number of messages that every receiver got.
    var gotByAll: Int
    /// Sum of the messages that the receivers got. A repeated message counts once.
    var total: Int
    var use: ResourceUse

    /// Messages per second that every receiver got.
    package var rate: Double { seconds > 0 ? Double(gotByAll) / seconds : 0 }
    /// Share of the messages that at least one receiver did not get.
    package var lostShare: Double { handed > 0 ? 1 - Double(gotByAll) / Double(handed) : 1 }
    /// UDP packets per second.
    package var datagramRate: Double { seconds > 0 ? Double(use.datagrams) / seconds : 0 }

    /// Processor time per message and receiver in microseconds, including the sender's.
    package var microsecondsPerMessage: Double { total > 0 ? use.processorSeconds * 1e6 / Double(total) : 0 }
}

/// The result of sending in one direction of a stream.
package struct StreamResult: Sendable {
    var bytes: Int
    var seconds: Double
    var use: ResourceUse

    /// Payload that was read, in units of 10^6 bytes.
    package var megabytesPerSecond: Double { seconds > 0 ? Double(bytes) / seconds / 1e6 : 0 }
    /// Processor time of sender and receiver together.
    package var millisecondsPerMegabyte: Double { bytes > 0 ? use.processorSeconds * 1e3 / (Double(bytes) / 1e6) : 0 }
}

/// Finds the highest rate that all receivers keep up with. The sender uses the window size that turns out best.
enum PacedFlow {
    /// Window sizes to try, in messages.
    static let windows = [64, 512, 4_096]
    /// Maximum number of bytes on their way: as much as receive buffers and queues hold.
    static let maxWindowBytes = 2 << 20
    /// Share of messages that may be lost.
    static let toleratedShare = 0.001

    /// Tries each window for a sixth of the time, then measures with the fastest. If that loses too much, the next one
    /// is measured. If all lose too much, the result with the smallest loss counts.
    static func measure(
        _ request: FlowRequest, _ run: (FlowRequest) async throws -> FlowResult
    ) async throws -> FlowResult {
        func result(_ window: Int, _ seconds: Double) async throws -> FlowResult {
            var request = request
            (request.window, request.seconds) = (window, seconds)
            return try await run(request)
        }
        var tried: [(window: Int, trial: FlowResult)] = []
        for window in Set(windows.map { min($0, max(8, maxWindowBytes / request.payloadBytes)) }).sorted() {
            tried.append((window, try await result(window, request.seconds / 6)))
        }
        // Windows with tolerable losses come first, and among them the fastest.
        tried.sort { left, right in
            let (isLeftGood, isRightGood) = (isGood(left.trial), isGood(right.trial))
            return isLeftGood == isRightGood ? left.trial.rate > right.trial.rate : isLeftGood
        }
        var best: FlowResult?
        for (window, _) in tried {
            let found = try await result(window, request.seconds)
            if isGood(found) { return found }
            if best.map({ found.lostShare < $0.lostShare }) ?? true { best = found }
        }
        guard let best else { preconditionFailure("no window was tried") }
        return best
    }

    private static func isGood(_ result: FlowResult) -> Bool { result.lostShare <= toleratedShare }
}
