internal import Transport

/// Measures one transport against a `HostListener`. Only this host's clock is read.
///
/// Waits grow with the measured round trip, and the data under way with the measured rate. So a slow link is not flooded.
package struct HostLink: Sendable {
    private static let pingsPerSecond: Double = 100
    private static let windows: ClosedRange<Int> = 64...4_096
    private static let maxBulkWindowBytes: Int = 16 << 20
    private static let stallLimit: Duration = .seconds(15)

    private let transport: any Transport
    private let peer: PeerAddress
    private let check: LinkCheck
    private var lastRun: UInt32 = HostListener.broadcastRun
    /// The shortest one of the last pings; a guess before the first.
    private var roundTripSeconds: Double = 0.5
    private var window: Int = Self.windows.lowerBound
    private var rate: Double = 0

    init(_ endpoint: HostEndpoint, to peer: PeerAddress, peerPorts: [UInt16]) {
        transport = endpoint.transport
        self.peer = peer
        check = LinkCheck(endpoint: endpoint, peer: peer, peerPorts: peerPorts)
        transport.setPeers([Peer(address: peer)])
    }

    /// Why the transport does not get through; `nil` if it does. Call it once, before the measurements.
    package func fault() async -> String? { await check.fault() }

    /// Sends small messages at a steady pace. Returns the round trips of the answered ones, and the share of the others.
    package mutating func ping(seconds: Double) async throws -> (milliseconds: [Double], lostShare: Double) {
        lastRun += 1
        let count: Int = max(10, Int(seconds * Self.pingsPerSecond))
        let watch = Stopwatch()
        let receiving: Task<[Int: Double], Never> = Task { [transport, lastRun] in
            var times: [Int: Double] = [:]
            while times.count < count, let batch = await transport.arrivals(on: Cluster.channel).next() {
                for number in batch.compactMap({ Message.number($0.message, run: lastRun) }) where number < count {
                    times[number] = times[number] ?? watch.seconds
                }
            }
            return times
        }
        defer { receiving.cancel() }
        var starts: [Double] = []
        for number in 0..<UInt32(count) {
            starts.append(watch.seconds)
            let message: [UInt8] = Message.make(run: lastRun, number: number, bytes: Message.headerBytes)
            transport.send(message, on: Cluster.channel, to: peer)
            try await Task.sleep(for: .seconds(1 / Self.pingsPerSecond))
        }
        _ = try? await within(patience * 2, "the last answers") { await receiving.value }
        receiving.cancel()
        let trips: [Double] = await receiving.value.map { $0.value - starts[$0.key] }
        roundTripSeconds = trips.min() ?? roundTripSeconds
        return (trips.map { $0 * 1_000 }, 1 - Double(trips.count) / Double(count))
    }

    /// Acknowledged messages a second. Each call fits the window of the next one to the link, and can quadruple it.
    package mutating func messageRate(payloadBytes: Int, seconds: Double) async throws -> Double {
        lastRun += 1
        let request = FlowRequest(
            mode: .unicast, endpoints: 2, payloadBytes: payloadBytes, window: window, seconds: seconds)
        let cluster = Cluster(transport, acknowledgedBy: peer)
        // A transport may put a whole window into one frame, which takes its time on a slow link.
        let frameTime: Duration = .seconds(min(2 * Double(Self.windows.lowerBound) / max(rate, 1), 2))
        rate = try await cluster.flow(request, run: lastRun, patience: patience + frameTime).rate
        let fitting = Int(rate * max(4 * roundTripSeconds, 0.004))
        window = min(max(fitting, Self.windows.lowerBound), Self.windows.upperBound, 4 * window)
        return rate
    }

    /// Acknowledged megabytes a second in a new exchange. A long link gets up to 2 s more for TCP's slow start.
    package func bulkRate(chunkBytes: Int, seconds: Double) async throws -> Double {
        let seconds: Double = seconds + min(8 * roundTripSeconds, 2)
        return try await within(.seconds(2 * seconds) + Self.stallLimit, "a bulk transfer") {
            let exchange: any Exchange = try await transport.dialTwice(peer)
            defer { exchange.close() }
            let watch = Stopwatch()
            var sent: Int = 0
            var acknowledged: Int = 0
            while true {
                // With no more under way than has arrived, the rest takes at most as long again.
                let window: Int = min(max(16_384, acknowledged), Self.maxBulkWindowBytes)
                let bytes: Int = min(window / 4, chunkBytes, transport.maxExchangeMessageBytes)
                while sent == 0 || (sent - acknowledged < window && watch.seconds < seconds) {
                    try await exchange.send(Message.make(run: 0, number: UInt32(bytes), bytes: bytes))
                    sent += bytes
                }
                guard acknowledged < sent else { break }
                guard let header = try await exchange.receive(), let count = Message.number(header, run: 0) else {
                    throw ExchangeError.closed
                }
                acknowledged += count
            }
            return Double(acknowledged) / watch.seconds / 1e6
        }
    }

    /// Long enough for TCP to send a lost packet again.
    private var patience: Duration { .seconds(0.3 + 2 * roundTripSeconds) }
}
