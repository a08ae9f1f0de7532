import Testing
import Transport
import TransportInMemory

@testable import ACSWorkloads

@Suite("Flows over a link that loses messages", .timeLimit(.minutes(5)))
struct LossyFlowTests {
    /// Acknowledges at once the messages whose numbers pass, and loses the others.
    private struct Link: Transport {
        let base: any Transport
        let passes: @Sendable (Int) -> Bool

        var kind: String { base.kind }
        var boundAddress: PeerAddress { base.boundAddress }
        var maxMessageBytes: Int { base.maxMessageBytes }
        var maxExchangeMessageBytes: Int { base.maxExchangeMessageBytes }
        var events: BatchQueue<TransportEvent> { base.events }
        var stats: TransportStats { base.stats }

        func send(_ message: [UInt8], on channel: Channel, to peer: PeerAddress) {
            guard let number = Message.number(message, run: 1), passes(number) else { return }
            let answers: [Arrival] = [Arrival(message: message, sender: peer, delivery: .unicast)]
            base.arrivals(on: channel).append(answers)
        }

        func broadcast(_ message: [UInt8], on channel: Channel, options: BroadcastOptions) {}

        func exchange(on channel: Channel, with peer: PeerAddress) async throws(ExchangeError) -> any Exchange {
            throw ExchangeError.refused
        }

        func arrivals(on channel: Channel) -> BatchQueue<Arrival> { base.arrivals(on: channel) }
        func exchanges(on channel: Channel) -> BatchQueue<any Exchange> { base.exchanges(on: channel) }
        func setPeers(_ peers: [Peer]) {}
        func run() async throws(TransportError) {}
    }

    /// The patience outlasts the sending, so only a detected loss frees the window of 64 messages.
    private static func flow(seconds: Double, passes: @escaping @Sendable (Int) -> Bool) async throws -> FlowResult {
        let network: InMemoryNetwork = InMemoryNetwork()
        let link: Link = Link(base: try network.bind(), passes: passes)
        let cluster: Cluster = Cluster(link, acknowledgedBy: link.boundAddress)
        let request: FlowRequest = FlowRequest(
            mode: .unicast, endpoints: 2, payloadBytes: 200, window: 64, seconds: seconds)
        return try await cluster.flow(request, run: 1, patience: .seconds(seconds))
    }

    /// A busy machine gets more time.
    private static func delivers(moreThan count: Int, passes: @escaping @Sendable (Int) -> Bool) async throws -> Bool {
        let times: [Double] = [0.3, 2, 6]
        for seconds in times {
            let result: FlowResult = try await flow(seconds: seconds, passes: passes)
            if result.gotByAll > count { return true }
        }
        return false
    }

    @Test("The rate covers the whole time, also if only a first burst arrives")
    func burst() async throws {
        let result: FlowResult = try await Self.flow(seconds: 0.5, passes: { $0 < 30 })
        #expect(result.rate <= 60)
    }

    @Test("Scattered losses do not use up the window")
    func scatteredLosses() async throws {
        let goesOn: Bool = try await Self.delivers(moreThan: 1_000, passes: { $0 % 7 != 0 })
        #expect(goesOn)
    }

    @Test("A flow goes on after a whole window was lost")
    func lostWindow() async throws {
        let goesOn: Bool = try await Self.delivers(moreThan: 64, passes: { $0 >= 64 })
        #expect(goesOn)
    }
}
