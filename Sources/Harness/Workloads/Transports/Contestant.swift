internal import Transport

/// A transport or a limit to be measured, with a key or without.
package struct Contestant: Sendable {
    /// A plugin, or a loop in C.
    package enum Kind: Sendable {
        case transport(TransportCandidate)
        /// The limit of this transport.
        case limit(TransportCandidate.Limit, of: TransportCandidate)
        /// One TCP connection: the limit of exchanges.
        case stream
    }

    /// Decides which measurements have a result.
    package var kind: Kind
    /// Whether the traffic is encrypted.
    package var hasKey: Bool

    /// Opens nothing: each measurement gets new endpoints.
    package init(kind: Kind, hasKey: Bool) {
        self.kind = kind
        self.hasKey = hasKey
    }

    /// The name in tables.
    package var name: String {
        switch kind {
        case .transport(let candidate): hasKey ? "\(candidate.kind), key" : candidate.kind
        case .limit(.datagrams, _): hasKey ? "C: sendmmsg, sealed" : "C: sendmmsg"
        case .limit(.zeroMQ, _): hasKey ? "C: libzmq, CURVE" : "C: libzmq"
        case .stream: "C: TCP"
        }
    }

    /// Whether this is a loop in C.
    package var isLimit: Bool { if case .transport = kind { false } else { true } }

    /// This transport, or the transport that this is the limit of.
    package var transport: Self? {
        switch kind {
        case .transport: self
        case .limit(_, let candidate): Self(kind: .transport(candidate), hasKey: hasKey)
        case .stream: nil
        }
    }

    /// Each transport followed by its limit: first all without a key, then all with one.
    package static func all(_ candidates: [TransportCandidate]) -> [Self] {
        [false, true].flatMap { hasKey in
            candidates.flatMap { candidate in
                let transport = Self(kind: .transport(candidate), hasKey: hasKey)
                return [transport, transport.limit].compactMap(\.self)
            }
        }
    }

    /// The limit of this transport; `nil` if it has none.
    package var limit: Self? {
        guard case .transport(let candidate) = kind, let limit = candidate.limit else { return nil }
        return Self(kind: .limit(limit, of: candidate), hasKey: hasKey)
    }

    // MARK: Measuring

    /// The largest IPv4 datagram, less the overhead of sealing.
    private static let maxDatagramBytes = 65_507 - 40

    /// The highest rate that all receivers keep up with; `nil` if this contestant does not take such a payload.
    package func pacedFlow(_ request: FlowRequest) async throws -> FlowResult? {
        switch kind {
        case .transport(let candidate):
            return try await Cluster.with(candidate, hasKey: hasKey, count: request.endpoints) { cluster in
                guard request.payloadBytes <= cluster.sender.maxMessageBytes else { return nil }
                var run: UInt32 = 0
                return try await PacedFlow.measure(request) { request in
                    run += 1
                    return try await cluster.flow(request, run: run)
                }
            }
        case .limit(let limit, _):
            guard limit == .zeroMQ || request.payloadBytes <= Self.maxDatagramBytes else { return nil }
            return try await PacedFlow.measure(request) { try await RawLimits.flow($0, over: limit, isSealed: hasKey) }
        case .stream: return nil
        }
    }

    /// The duration of each round trip in microseconds; empty if this contestant does not take such a payload.
    package func roundTrips(payloadBytes: Int, seconds: Double) async throws -> [Double] {
        switch kind {
        case .transport(let candidate):
            return try await Cluster.with(candidate, hasKey: hasKey, count: 2) {
                try await $0.roundTrips(payloadBytes: payloadBytes, seconds: seconds)
            }
        case .limit(.datagrams, _):
            // Measured without sealing, which takes only some microseconds.
            guard payloadBytes <= Self.maxDatagramBytes, !hasKey else { return [] }
            return try await RawLimits.datagramRoundTrips(payloadBytes: payloadBytes, seconds: seconds)
        case .limit(.zeroMQ, _):
            return try await RawLimits.zeroMQRoundTrips(payloadBytes: payloadBytes, isSealed: hasKey, seconds: seconds)
        case .stream: return try await RawLimits.streamRoundTrips(payloadBytes: payloadBytes, seconds: seconds)
        }
    }

    /// Throughput of one exchange or of its equivalent; `nil` if there is none.
    package func stream(chunkBytes: Int, seconds: Double) async throws -> StreamResult? {
        switch kind {
        case .transport(let candidate):
            return try await Cluster.with(candidate, hasKey: hasKey, count: 2) {
                try await $0.stream(chunkBytes: chunkBytes, seconds: seconds)
            }
        case .limit(.datagrams, _): return nil
        case .limit(.zeroMQ, _):
            let request = FlowRequest(
                mode: .unicast, endpoints: 2, payloadBytes: chunkBytes, window: 64, seconds: seconds)
            let result = try await RawLimits.flow(request, over: .zeroMQ, isSealed: hasKey)
            return StreamResult(bytes: result.total * chunkBytes, seconds: result.seconds, use: result.use)
        case .stream: return try await RawLimits.stream(chunkBytes: chunkBytes, seconds: seconds)
        }
    }
}
