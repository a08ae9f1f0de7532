internal import ACSRuntime
internal import CACSRawLimits

/// What the kernel and libzmq alone achieve with the same traffic, in C. Each call blocks a thread of its own.
enum RawLimits {
    /// Datagrams go by sendmmsg and recvmmsg, one for each message and receiver. libzmq sends from PUB to SUB, or from
    /// DEALER to ROUTER. `isSealed`: XChaCha20-Poly1305, or CURVE.
    static func flow(
        _ request: FlowRequest, over limit: TransportCandidate.Limit, isSealed: Bool
    ) async throws -> FlowResult {
        try await Blocking.run {
            var wanted = rl_flow(
                receivers: UInt32(request.endpoints - 1), payload_bytes: UInt32(request.payloadBytes),
                window: UInt32(request.window), is_sealed: isSealed ? 1 : 0, seconds: request.seconds)
            var result = rl_flow_result()
            let before = ResourceUse.now
            switch (limit, request.mode) {
            case (.datagrams, _): try BenchmarkError.check("sendmmsg and recvmmsg", rl_datagram_flow(&wanted, &result))
            case (.zeroMQ, .broadcast): try BenchmarkError.check("libzmq", rl_zmq_broadcast_flow(&wanted, &result))
            case (.zeroMQ, .unicast): try BenchmarkError.check("libzmq", rl_zmq_unicast_flow(&wanted, &result))
            }
            return FlowResult(
                seconds: result.seconds, handed: Int(result.handed), gotByAll: Int(result.least),
                total: Int(result.total), use: ResourceUse.now - before)
        }
    }

    /// Round trips of one datagram, in microseconds.
    static func datagramRoundTrips(payloadBytes: Int, seconds: Double) async throws -> [Double] {
        try await samples("sendto and recvfrom") {
            rl_datagram_round_trips(UInt32(payloadBytes), seconds, $0, $1)
        }
    }

    /// Round trips of `payloadBytes` on one TCP connection, in microseconds.
    static func streamRoundTrips(payloadBytes: Int, seconds: Double) async throws -> [Double] {
        try await samples("a TCP connection") { rl_tcp_round_trips(UInt32(payloadBytes), seconds, $0, $1) }
    }

    /// Round trips of a message from a DEALER to a ROUTER, in microseconds.
    static func zeroMQRoundTrips(payloadBytes: Int, isSealed: Bool, seconds: Double) async throws -> [Double] {
        try await samples("libzmq") {
            rl_zmq_round_trips(UInt32(payloadBytes), isSealed ? 1 : 0, seconds, $0, $1)
        }
    }

    /// One direction of one TCP connection.
    static func stream(chunkBytes: Int, seconds: Double) async throws -> StreamResult {
        try await Blocking.run {
            let before = ResourceUse.now
            var bytes: UInt64 = 0
            var taken = 0.0
            try BenchmarkError.check("a TCP connection", rl_tcp_stream(UInt32(chunkBytes), seconds, &bytes, &taken))
            return StreamResult(bytes: Int(bytes), seconds: taken, use: ResourceUse.now - before)
        }
    }

    private static let maxSamples = 1 << 20

    private static func samples(
        _ what: String, _ body: @escaping @Sendable (UnsafeMutablePointer<Double>?, Int) -> Int64
    ) async throws -> [Double] {
        try await Blocking.run {
            var samples = [Double](repeating: 0, count: maxSamples)
            let result = samples.withUnsafeMutableBufferPointer { body($0.baseAddress, $0.count) }
            let count = try BenchmarkError.check(what, result)
            return Array(samples[..<count])
        }
    }
}
