internal import CACSRawLimits
package import Transport

/// A transport to be measured, and its limit.
package struct TransportCandidate: Sendable {
    /// A loop in C over the kernel or a library, as the limit of a transport.
    package enum Limit: Sendable {
        /// sendmmsg and recvmmsg.
        case datagrams
        case zeroMQ
    }

    /// The name in the configuration.
    package var kind: String
    /// `nil` if no loop in C does the same.
    package var limit: Limit?
    /// Binds an endpoint to 127.0.0.1 and any port, with or without the cluster key. All
    /// endpoints with a key have the same one.
    package var bind: @Sendable (_ hasKey: Bool) throws -> any Transport

    /// Sets the limit that is known for transports of this kind.
    package init(kind: String, bind: @escaping @Sendable (_ hasKey: Bool) throws -> any Transport) {
        var limits: [String: Limit] = ["udp": .datagrams]
        if rl_zmq_version() != nil { limits["zmq"] = .zeroMQ }
        (self.kind, self.limit, self.bind) = (kind, limits[kind], bind)
    }

    /// Opens two endpoints to learn the transport's limit. A plugin without encryption throws `TransportError` for a key.
    package func maxMessageBytes(hasKey: Bool) async throws -> Int {
        try await Cluster.with(self, hasKey: hasKey, count: 2) { $0.sender.maxMessageBytes }
    }
}
