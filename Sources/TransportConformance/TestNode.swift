internal import Foundation
public import Testing
public import Transport
internal import TransportKit

/// A node under test, with all messages and events that it has received so far.
///
/// `@unchecked Sendable`: `lock` guards the mutable state.
public final class TestNode: @unchecked Sendable {
    /// The node under test.
    public let transport: any Transport
    private let lock = NSLock()
    private var arrivals = PerChannel<[Arrival]>(repeating: [])
    private var collectedEvents: [TransportEvent] = []

    /// Wraps a node that runs already or will run.
    public init(_ transport: any Transport) { self.transport = transport }

    /// The address that the node is bound to.
    public var address: PeerAddress { transport.boundAddress }

    /// All arrivals on `channel` so far.
    public func received(on channel: Channel) -> [Arrival] {
        lock.withLock {
            arrivals[channel] += transport.arrivals(on: channel).takeNow()
            return arrivals[channel]
        }
    }

    /// The bytes of all arrivals on `channel` so far.
    public func messages(on channel: Channel) -> [[UInt8]] { received(on: channel).map(\.message) }

    /// All events so far.
    public var events: [TransportEvent] {
        lock.withLock {
            collectedEvents += transport.events.takeNow()
            return collectedEvents
        }
    }

    /// The number of drops reported for `cause` so far.
    public func dropped(_ cause: DropCause) -> Int {
        events.reduce(0) { sum, event in
            if case .dropped(cause, let count) = event { sum + count } else { sum }
        }
    }

    /// The peers that receive this node's broadcasts, for a plugin that reports connections.
    public var connected: Set<PeerAddress> {
        events.reduce(into: []) { addresses, event in
            switch event {
            case .connected(let address): addresses.insert(address)
            case .disconnected(let address): addresses.remove(address)
            case .unheard, .tooManyNodes, .refused, .dropped: break
            }
        }
    }

    /// The addresses in the reports of `refusal` so far.
    public func refusals(_ refusal: Refusal) -> [PeerAddress] {
        events.compactMap { event in
            if case .refused(refusal, let address) = event { address } else { nil }
        }
    }

    /// The node's `Transport.stats`.
    public var stats: TransportStats { transport.stats }

    /// Waits up to 5 s for the next exchange that a peer opens.
    public func accept(on channel: Channel) async throws -> any Exchange {
        let queue = transport.exchanges(on: channel)
        let exchange = await withTaskGroup(of: (any Exchange)?.self) { group in
            group.addTask { await queue.next(limit: 1)?.first }
            group.addTask {
                try? await Task.sleep(for: .seconds(5))
                return nil
            }
            defer { group.cancelAll() }
            return await group.next() ?? nil
        }
        return try #require(exchange, "no exchange within 5 s")
    }

    /// Opens an exchange and passes one message through it: the acceptor notices a membership stream in clear only with
    /// its first message.
    public func open(_ channel: Channel, to acceptor: TestNode) async throws -> (
        ours: any Exchange, theirs: any Exchange
    ) {
        let ours = try await transport.exchange(on: channel, with: acceptor.address)
        try await ours.send(TestMessage.make(0))
        let theirs = try await acceptor.accept(on: channel)
        #expect(try await theirs.receive() == TestMessage.make(0))
        return (ours, theirs)
    }

    /// Makes `others`, without this node itself, the node's peers.
    public func setPeers(_ others: [TestNode]) {
        transport.setPeers(others.filter { $0 !== self }.map { Peer(address: $0.address) })
    }
}

/// Waits until `condition` holds. Records an issue after `time`.
public func eventually(
    _ what: Comment, within time: Duration = .seconds(30), sourceLocation: SourceLocation = #_sourceLocation,
    _ condition: () -> Bool
) async {
    let deadline = ContinuousClock.now + time
    while !condition() {
        if ContinuousClock.now > deadline {
            Issue.record(what, sourceLocation: sourceLocation)
            return
        }
        try? await Task.sleep(for: .milliseconds(2))
    }
}

/// Starts a node for each of `options`, makes them all peers of each other, runs `body`, and stops them. With
/// `isSettled`, `body` starts when each node can reach all others.
public func withNodes(
    _ fixture: any TransportFixture, _ options: [NodeOptions], isSettled: Bool = true,
    _ body: ([TestNode]) async throws -> Void
) async throws {
    var nodes: [TestNode] = []
    for option in options { nodes.append(TestNode(try fixture.makeNode(option))) }
    for node in nodes { node.setPeers(nodes) }
    try await withThrowingTaskGroup(of: Void.self) { group in
        for node in nodes { group.addTask { try await node.transport.run() } }
        defer { group.cancelAll() }
        if isSettled { await fixture.settle(nodes) }
        try await body(nodes)
    }
}

/// The same with `count` nodes of equal options.
public func withNodes(
    _ setting: Setting, _ count: Int, _ body: ([TestNode]) async throws -> Void
) async throws {
    let options = [NodeOptions](repeating: NodeOptions(key: setting.key), count: count)
    try await withNodes(setting.plugin.fixture(), options, body)
}

/// Tries one question and one answer with `peer`, and returns the error; `nil` when both pass. Some plugins find the
/// error when they dial; others, whose wire format has no handshake, only with the first answer.
public func exchangeError(
    _ node: TestNode, with peer: PeerAddress, on channel: Channel
) async -> ExchangeError? {
    await failure { () async throws(ExchangeError) in
        let exchange = try await node.transport.exchange(on: channel, with: peer)
        try await exchange.send(TestMessage.make(1))
        _ = try await exchange.receive()
    }
}

/// The error of `body`; `nil` if it returns.
func failure(of body: () async throws(ExchangeError) -> Void) async -> ExchangeError? {
    do {
        try await body()
        return nil
    } catch {
        return error
    }
}
