import Transport
import TransportKit

/// The thread that owns the connections of exchanges. It carries out the orders of `ExchangeHub`.
final class ExchangeLoop {
    private enum Origin { case accepted, dialled }

    /// The time for open exchanges to send their remaining messages when the transport stops.
    private static let stopLinger: Duration = .milliseconds(300)

    private let hub: ExchangeHub
    private let streams: StreamLoop<Origin>
    private var limits: StreamConnection.Limits
    private var dialledCount: Int = 0

    private init(_ hub: ExchangeHub) throws(TransportError) {
        self.hub = hub
        let configuration = hub.configuration
        limits = StreamConnection.Limits(
            handshake: configuration.handshakeTimeout, idle: configuration.idleTimeout,
            linger: configuration.lingerTimeout)
        limits.connect = configuration.connectTimeout
        let places = Places<UInt64>(
            maxHandshakes: configuration.maxHandshakes, maxMembers: configuration.maxExchanges,
            maxMembersPerSite: configuration.maxExchangesPerHost)
        streams = try StreamLoop(
            hub.listener, protocol: ExchangeSession.wire, wakeup: hub.wakeup, events: hub.inlets.events, places: places,
            accepted: .accepted, limits: limits, makeSession: { _ in hub.accepted() },
            makePipe: { _ in hub.makePipe() })
    }

    /// Runs until the hub stops. Returns when every socket is closed.
    static func run(_ hub: ExchangeHub) -> Result<Void, TransportError> {
        Result { () throws(TransportError) in
            let loop = try ExchangeLoop(hub)
            defer { loop.end() }
            while try loop.turn() {}
        }
    }

    private func turn() throws(TransportError) -> Bool {
        take(try streams.wait(until: nil))
        let orders = hub.takeOrders()
        for order in orders ?? [] {
            switch order {
            case .dial(let peer, let connection, let pipe): dial(peer, connection, pipe)
            case .hear(let signal, let pipe): take(streams.hear(signal, from: pipe))
            case .checkKeys(let ring):
                let news = streams.actOnAll {
                    ($0.session as? ExchangeConnection)?.needsKeys(beyond: ring) == true ? $0.abort() : []
                }
                take(news)
            }
        }
        hub.openCount = streams.count
        return orders != nil
    }

    private func end() {
        _ = streams.actOnAll { connection in
            connection.carriedPipe?.close()
            return []
        }
        streams.end(within: Self.stopLinger) { _ in }
        hub.openCount = 0
    }

    private func dial(_ peer: PeerAddress, _ connection: ExchangeConnection, _ pipe: ExchangePipe) {
        guard pipe.phase == .opening else { return }
        do throws(ExchangeError) {
            guard dialledCount < hub.configuration.maxExchanges else { throw .busy }
            _ = try streams.dial(peer, from: nil, session: connection, for: .dialled, pipe: pipe, limits: limits)
            dialledCount += 1
        } catch {
            pipe.fail(error)
        }
    }

    private func take(_ news: [StreamLoop<Origin>.News]) {
        for one in news {
            let peer = one.connection.peer
            for event in one.events {
                switch (event, one.purpose) {
                case (.established(let opening), .accepted):
                    guard let pipe = one.connection.carriedPipe, let channel = Channel(rawValue: opening[0]) else {
                        break
                    }
                    // Gone at once, without an end from the peer: it has found no place, or is broken.
                    if case .gone = one.events.last, !pipe.hasPeerEnded { break }
                    hub.inlets.deliver(PipeExchange(peer: peer, pipe: pipe), on: channel)
                case (.failed(_, let refusal?), .accepted): hub.inlets.events.refused(refusal, peer, isAnyPort: true)
                // The dialler may need the place for its next attempt.
                case (.failed, .dialled): take(streams.act(on: one.tag) { $0.abort() })
                case (.gone, .dialled): dialledCount -= 1
                default: break
                }
            }
        }
    }
}
