internal import Transport

/// Endpoints of one transport in this process. The first endpoint knows all others, which know only the first.
///
/// All messages use the channel of replication, which carries most of a node's messages.
final class Cluster: Sendable {
    static let channel = Channel.replication

    let sender: any Transport
    let receivers: [any Transport]
    /// Where the unicasts of a flow go.
    let target: PeerAddress
    /// Whether `target` is on another host. The link to it may lose messages at any rate.
    let isRemote: Bool
    private let runs: [Task<Void, any Error>]

    private static let settleLimit: Duration = .seconds(10)
    private static let closeLimit: Duration = .seconds(10)

    /// Opens `count` endpoints, waits until the first one reaches all others, passes them to `body` and ends them.
    static func with<Value>(
        _ candidate: TransportCandidate, hasKey: Bool, count: Int, _ body: (Cluster) async throws -> Value
    ) async throws -> Value {
        let cluster = try Cluster(candidate, hasKey: hasKey, count: count)
        let value: Value
        do {
            try await cluster.settle(candidate.kind)
            value = try await body(cluster)
        } catch {
            try? await cluster.close(candidate.kind)
            throw error
        }
        try await cluster.close(candidate.kind)
        return value
    }

    /// For flows to another host, whose acknowledgements count as arrivals. `transport` runs already.
    init(_ transport: any Transport, acknowledgedBy peer: PeerAddress) {
        sender = transport
        receivers = [transport]
        target = peer
        isRemote = true
        runs = []
    }

    private init(_ candidate: TransportCandidate, hasKey: Bool, count: Int) throws {
        let endpoints = try (0..<count).map { _ in try candidate.bind(hasKey) }
        sender = endpoints[0]
        receivers = Array(endpoints.dropFirst())
        target = endpoints[1].boundAddress
        isRemote = false
        sender.setPeers(receivers.map { Peer(address: $0.boundAddress) })
        for receiver in receivers { receiver.setPeers([Peer(address: sender.boundAddress)]) }
        runs = endpoints.map { endpoint in Task { try await endpoint.run() } }
    }

    /// Waits until every receiver has received a unicast and a broadcast, and has answered.
    private func settle(_ name: String) async throws {
        let options = BroadcastOptions(isRepeated: false)
        try await within(Self.settleLimit, "\(name): reaching \(receivers.count) endpoints") { [self] in
            var silent = Set(receivers.indices)
            var (gotUnicast, gotBroadcast) = (Set<Int>(), Set<Int>())
            var answered: Set<PeerAddress> = []
            while !silent.isEmpty {
                sender.broadcast(Message.probe, on: Self.channel, options: options)
                for index in silent {
                    sender.send(Message.probe, on: Self.channel, to: receivers[index].boundAddress)
                    receivers[index].send(Message.probe, on: Self.channel, to: sender.boundAddress)
                }
                try await Task.sleep(for: .milliseconds(10))
                answered.formUnion(sender.arrivals(on: Self.channel).takeNow().map(\.sender))
                for index in silent {
                    for arrival in receivers[index].arrivals(on: Self.channel).takeNow() {
                        if arrival.delivery == .unicast { gotUnicast.insert(index) } else { gotBroadcast.insert(index) }
                    }
                    let isReached = gotUnicast.contains(index) && gotBroadcast.contains(index)
                    if isReached, answered.contains(receivers[index].boundAddress) { silent.remove(index) }
                }
            }
        }
    }

    private func close(_ name: String) async throws {
        for run in runs { run.cancel() }
        // A separate task waits for the endpoints, even if this one is cancelled.
        try await Task { [runs] in
            try await within(Self.closeLimit, "\(name): ending \(runs.count) endpoints") {
                for run in runs { try await run.value }
            }
        }.value
    }
}
