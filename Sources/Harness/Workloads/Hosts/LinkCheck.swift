internal import Transport

/// Tries each kind of traffic that nodes need, in both directions, against a `HostListener`.
struct LinkCheck: Sendable {
    /// The time after which a kind of traffic counts as blocked.
    private static let limit: Duration = .seconds(8)
    /// More than a packet holds, also with jumbo frames.
    private static let largeBytes: Int = 10_000

    let endpoint: HostEndpoint
    let peer: PeerAddress
    let peerPorts: [UInt16]

    private var transport: any Transport { endpoint.transport }

    /// The first kind of traffic that fails, and its likely cause; `nil` if all arrive.
    func fault() async -> String? {
        do {
            try await transport.dialTwice(peer).close()
        } catch {
            return "no connection to \(peer) (\(error)). Port \(peer.port) is probably blocked on the listener's host."
        }
        guard await succeeds({ await transport.exchanges(on: Cluster.channel).next() != nil }) else {
            return "the listener cannot connect back. Port \(endpoint.ports[0]) is probably blocked on this host, "
                + "or this host is behind NAT."
        }
        guard await isAnswered(step: 0) else {
            return "connections work, but messages are lost. UDP is probably blocked: open UDP port \(peer.port) "
                + "on both hosts."
        }
        guard await isAnswered(step: 1, run: HostListener.broadcastRun) else {
            return Self.lostBroadcasts(of: "the listener's host", ports: peerPorts)
        }
        guard await isAnswered(step: 2, mode: .broadcast) else {
            return Self.lostBroadcasts(of: "this host", ports: endpoint.ports)
        }
        guard await succeeds({ try await isEchoedInExchange() }) else {
            return "large packets are lost, so connections stall. The path's MTU is probably below that of the "
                + "hosts' interfaces: lower theirs, or let ICMP through."
        }
        let bytes: Int = min(transport.maxMessageBytes, Self.largeBytes)
        guard await isAnswered(step: 3, bytes: bytes) else {
            return "large packets are lost. The path's MTU is probably too small for messages of \(bytes) bytes, "
                + "and fragments are dropped."
        }
        return nil
    }

    private static func lostBroadcasts(of host: String, ports: [UInt16]) -> String {
        let others: String = ports.dropFirst().map(String.init).joined(separator: " or ")
        return others.isEmpty
            ? "broadcasts from \(host) are lost, although other messages arrive."
            : "broadcasts are lost. The publisher's port \(others) is probably blocked on \(host)."
    }

    private func isEchoedInExchange() async throws -> Bool {
        let exchange: any Exchange = try await transport.dialTwice(peer)
        let bytes: Int = min(transport.maxExchangeMessageBytes, Self.largeBytes)
        try await exchange.send(Message.make(run: HostListener.echoRun, number: 0, bytes: bytes))
        return try await exchange.receive() != nil
    }

    /// Repeats a message until its answer arrives. `step` tells that from late answers to earlier steps.
    private func isAnswered(
        step: Int, run: UInt32 = HostListener.echoRun, mode: FlowRequest.Mode = .unicast,
        bytes: Int = Message.headerBytes
    ) async -> Bool {
        let message: [UInt8] = Message.make(run: run, number: UInt32(step), bytes: bytes)
        let options = BroadcastOptions(isRepeated: false)
        let sending: Task<Void, any Error> = Task {
            while true {
                switch mode {
                case .unicast: transport.send(message, on: Cluster.channel, to: peer)
                case .broadcast: transport.broadcast(message, on: Cluster.channel, options: options)
                }
                // At most 5 kB a second, so that no queue builds up on a slow link.
                try await Task.sleep(for: .milliseconds(max(100, bytes / 5)))
            }
        }
        defer { sending.cancel() }
        return await succeeds {
            while let batch = await transport.arrivals(on: Cluster.channel).next() {
                if batch.contains(where: { $0.message == message }) { return true }
            }
            return false
        }
    }

    private func succeeds(_ body: @escaping @Sendable () async throws -> Bool) async -> Bool {
        (try? await within(Self.limit, "a check", body)) ?? false
    }
}
