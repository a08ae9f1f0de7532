internal import Transport

/// The passive host of a measurement. It answers messages, and measures nothing.
package struct HostListener: Sendable {
    /// Messages of this run come back whole. Those of other runs are acknowledged with their header.
    static let echoRun: UInt32 = 1
    /// Messages of this run come back as a broadcast.
    static let broadcastRun: UInt32 = 2

    private let endpoints: [HostEndpoint]
    private let greeting: HostGreeting

    /// The first endpoint carries the control exchange. `version`: that of this program.
    package init(_ endpoints: [HostEndpoint], version: String) {
        self.endpoints = endpoints
        greeting = HostGreeting(endpoints, version: version)
    }

    /// Serves one run. Throws if none begins within `seconds`, or if the client leaves before its end.
    package func serve(within seconds: Double, onStart: () -> Void) async throws {
        try await HostEndpoint.run(endpoints) {
            guard let (control, client) = try? await within(.seconds(seconds), "the wait", { try await accept() })
            else { throw BenchmarkError.failed("no host came with the key within \(Int(seconds)) s") }
            onStart()
            try await withThrowingTaskGroup(of: Void.self) { group in
                defer { group.cancelAll() }
                for endpoint in endpoints {
                    guard let port = client.ports[endpoint.kind]?.first else { continue }
                    let peer: PeerAddress = control.peer.with(port: port)
                    endpoint.transport.setPeers([Peer(address: peer)])
                    group.addTask { await Self.answerMessages(on: endpoint.transport, to: peer) }
                    group.addTask { await Self.answerExchanges(on: endpoint.transport) }
                    group.addTask { try await Self.dialBack(on: endpoint.transport, to: peer) }
                }
                try await Self.answerHeartbeats(on: control)
            }
        }
    }

    /// The transport hands over only exchanges whose peer has proved the key.
    private func accept() async throws -> (any Exchange, HostGreeting) {
        while let control = await endpoints[0].transport.exchanges(on: Cluster.channel).next(limit: 1)?.first {
            guard let bytes = try? await control.receive(within: HostClient.greetingLimit),
                let client = HostGreeting.decode(bytes)
            else { continue }
            try? await control.send(greeting.encoded())
            if client.revision == greeting.revision { return (control, client) }
        }
        throw CancellationError()
    }

    private static func answerHeartbeats(on control: any Exchange) async throws {
        var isComplete: Bool = false
        while let message = try? await control.receive(within: HostClient.silenceLimit) {
            isComplete = message == HostClient.goodbye
            try? await control.send(message)
        }
        guard isComplete else { throw BenchmarkError.failed("the other host went away before the end of its run") }
    }

    private static func answerMessages(on transport: any Transport, to peer: PeerAddress) async {
        while let batch = await transport.arrivals(on: Cluster.channel).next() {
            for arrival in batch {
                let message: [UInt8] = arrival.message
                if Message.number(message, run: broadcastRun) != nil {
                    transport.broadcast(message, on: Cluster.channel, options: BroadcastOptions(isRepeated: false))
                } else if Message.number(message, run: echoRun) != nil {
                    transport.send(message, on: Cluster.channel, to: peer)
                } else {
                    transport.send(Array(message.prefix(Message.headerBytes)), on: Cluster.channel, to: peer)
                }
            }
        }
    }

    private static func answerExchanges(on transport: any Transport) async {
        await withDiscardingTaskGroup { group in
            while let exchange = await transport.exchanges(on: Cluster.channel).next(limit: 1)?.first {
                group.addTask {
                    while let message = try? await exchange.receive() {
                        let isEchoed: Bool = Message.number(message, run: echoRun) != nil
                        try? await exchange.send(isEchoed ? message : Array(message.prefix(Message.headerBytes)))
                    }
                }
            }
        }
    }

    /// Nodes dial each other, so the client checks that this exchange arrives.
    private static func dialBack(on transport: any Transport, to peer: PeerAddress) async throws {
        let exchange: any Exchange = try await transport.dialTwice(peer)
        try await exchange.send(Message.probe)
        _ = try await exchange.receive()
    }
}
