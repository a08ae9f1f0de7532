internal import ACSZMQWire
import Transport
import TransportKit

/// The links that peers make to the ROUTER: hello and welcome, incoming messages, and the detection of lost links.
/// Confined to the owner thread.
final class Acceptor {
    /// Interval between attempts to send to a full link. The ROUTER does not report when a link has room again.
    static let retryInterval: Duration = .milliseconds(20)

    private let shared: SharedParts
    private let router: BoundSocket
    private let exchanges: AcceptedExchanges
    private var links = AcceptedLinks()
    private var losses = LossWatch()
    /// When to try the full links again.
    private var nextRetry: ContinuousClock.Instant?
    /// Called with the address of a link that has begun or ended.
    private let onChange: (PeerAddress) -> Void

    init(
        _ shared: SharedParts, router: BoundSocket, exchanges: AcceptedExchanges,
        onChange: @escaping (PeerAddress) -> Void
    ) {
        self.onChange = onChange
        self.shared = shared
        self.router = router
        self.exchanges = exchanges
    }

    /// Accepts links from now on. Throws `failed`.
    func watch() throws(TransportError) {
        try router.watch(
            onReady: { [unowned self] in receive() },
            onEnd: { [unowned self] descriptor in losses.noteEnd(of: descriptor) })
    }

    /// Ends all links. libzmq may linger to send what it holds.
    func close() {
        for link in links.all {
            shared.events.dropped(.unreachable, count: link.link.dropUnicasts())
            link.link.failAll(.closed)
        }
        router.close()
    }

    // MARK: Connected peers

    /// Reports new peers that had subscribed before they became peers.
    func reportConnected(_ newcomers: [PeerAddress]) {
        guard !newcomers.isEmpty else { return }
        let newcomers = Set(newcomers)
        for link in links.all where newcomers.contains(link.address) { reportConnected(link) }
    }

    /// Reports a peer as connected, provided that it receives this node's broadcasts.
    private func reportConnected(_ link: AcceptedLink) {
        if link.subscribedAt != nil { shared.events.queue.append([.connected(link.address)]) }
    }

    // MARK: Exchanges

    /// Whether there are exchanges that peers opened.
    var hasExchanges: Bool { !exchanges.isEmpty }

    /// A task has sent to, read from or closed an exchange. Returns `false` when no peer opened the exchange.
    func noteChange(of pipe: ExchangePipe) -> Bool {
        guard let entry = exchanges[pipe] else { return false }
        entry.link.link.note(entry.stream)
        pump(entry.link)
        exchanges.release(pipe)
        return true
    }

    /// The user has released the exchange.
    func noteDropped(_ pipe: ExchangePipe) { exchanges.noteDropped(pipe) }

    /// Ends exchanges without progress.
    func endStuckExchanges(at now: ContinuousClock.Instant, _ limits: ExchangeStream.Limits) {
        for link in links.all where link.link.hasStreams {
            link.link.endStuck(at: now, limits)
            pump(link)
        }
    }

    /// A peer asks for an exchange.
    private func accept(_ number: UInt32, _ channel: Channel, over accepted: AcceptedLink) {
        let link = accepted.link
        guard link.stream(number) == nil else { return link.reset(number, .closed) }
        guard exchanges.hasRoom(for: link.address.host) else {
            shared.events.refused(.tooManyExchanges, link.address)
            return link.enqueue(.reset(exchange: number, .busy))
        }
        link.add(exchanges.add(channel, over: accepted), number: number)
        link.enqueue(.accepted(exchange: number))
    }

    // MARK: What arrives

    private func receive() {
        let socket = router.socket
        guard socket.events.isReadable else { return }
        let now = ContinuousClock.now
        var bytes = 0
        for _ in 0..<ZMQLoop.turnLimit where bytes < ZMQLoop.turnBytes {
            guard let (sender, hasBody) = socket.receive({ (links.sender($0.bytes), $0.hasMore) }) else { break }
            guard hasBody else {
                shared.events.dropped(.malformed)
                continue
            }
            let body = socket.receive { frame in
                bytes += frame.bytes.count
                // The look-up of the host takes time, and only the first frame of a link needs the host.
                let origin = sender.link == nil ? frame.peerHost.map { ($0, frame.descriptor) } : nil
                return (LinkMessage.result(frame), origin, frame.hasMore)
            }
            guard let (message, origin, hasMore) = body else { break }
            if hasMore {
                _ = socket.receiveMessage()
                shared.events.dropped(.malformed)
            } else if let link = sender.link {
                take(message, from: link, at: now)
            } else {
                takeFirst(message, from: sender.id, origin)
            }
        }
    }

    private func take(
        _ result: Result<LinkMessage, WireError>, from accepted: AcceptedLink, at now: ContinuousClock.Instant
    ) {
        let link = accepted.link
        link.lastHeard = now
        switch result {
        case .success(.open(let number, let channel)): accept(number, channel, over: accepted)
        case .success(.subscribed):
            let isNews = accepted.noteSubscribed(at: now)
            if isNews, shared.peers.contains(link.address) { reportConnected(accepted) }
        case .success(let message):
            if !link.deliver(message, to: shared.traffic), !link.take(message) { shared.events.dropped(.malformed) }
        case .failure(let error): shared.events.dropped(error)
        }
        if link.hasWaiting { pump(accepted) }
    }

    /// Takes a frame from a connection without a link.
    private func takeFirst(
        _ result: Result<LinkMessage, WireError>, from id: [UInt8], _ origin: (host: PeerAddress.Host, CInt)?
    ) {
        if case .success(.hello(let hello)) = result, let (host, descriptor) = origin {
            return greet(hello, from: id, at: PeerAddress(host: host, port: hello.port), descriptor)
        }
        // This node may have given up the link of the connection. The refusal makes the peer begin anew.
        shared.events.dropped(.malformed)
        refuse(Link(address: router.address, socket: router.socket, routingID: id))
    }

    private func greet(_ hello: Hello, from id: [UInt8], at address: PeerAddress, _ descriptor: CInt) {
        let link = Link(address: address, socket: router.socket, routingID: id, tally: shared.traffic.unicasts) {
            [unowned exchanges] stream in
            exchanges.noteOver(stream)
        }
        guard hello.commonVersion(with: shared.configuration.versions) != nil else {
            shared.events.refused(.otherVersion, address)
            shared.events.dropped(.unsupported)
            return refuse(link)
        }
        guard hello.cluster == shared.configuration.cluster else {
            shared.events.refused(.otherCluster(hello.cluster), address)
            shared.events.dropped(.otherCluster)
            return refuse(link)
        }
        guard router.admit(descriptor, from: address.host) else {
            shared.events.dropped(.unsupported)
            return
        }
        router.liftRation(of: descriptor)
        guard link.transmit(LinkMessage.welcome(shared.local.hello).encoded()) == .sent else { return }
        links.insert(AcceptedLink(link, id: id, descriptor: descriptor, hello: hello))
        losses.noteLink()
        onChange(address)
    }

    private func refuse(_ link: Link) {
        let configuration = shared.configuration
        let refusal = LinkMessage.refusal(versions: configuration.versions, cluster: configuration.cluster)
        _ = link.transmit(refusal.encoded())
    }

    // MARK: Sending

    /// The link that the node at `address` has made, if that node takes messages over it.
    func link(to address: PeerAddress) -> AcceptedLink? { links.link(to: address) }

    /// Sends what waits for a link. A full link is tried again later, since the ROUTER does not report new room.
    func pump(_ link: AcceptedLink) {
        switch link.link.pump() {
        case .sent: link.note(isFull: false)
        case .full:
            let isStuck = link.note(isFull: true).map { .now - $0 >= shared.configuration.idleTimeout } ?? false
            // A peer that keeps asking without reading, or that reads nothing for `idleTimeout`, loses its link.
            if link.link.isOverwhelmed || isStuck {
                forget(link)
                // The end of the connection also frees what libzmq holds for it.
                router.hangUp(link.descriptor)
            } else if nextRetry == nil {
                nextRetry = .now + Self.retryInterval
            }
        case .unroutable, .failed: forget(link)
        }
    }

    // MARK: Links that are gone

    /// When `advance` has something to do.
    var nextDeadline: ContinuousClock.Instant? { earlier(losses.nextDeadline, nextRetry) }

    /// Tests links that may be lost, and tries the full links again.
    func advance(to now: ContinuousClock.Instant) {
        if let suspicion = losses.takeSuspicion(at: now) {
            forgetLostLinks { suspicion.concerns($0) }
            if !links.isEmpty { losses.noteLink() }
        }
        if let due = nextRetry, due <= now {
            nextRetry = nil
            for link in links.all where link.fullSince != nil { pump(link) }
        }
    }

    /// Pings the suspect links, and forgets those whose connection is gone: their ping is unroutable.
    private func forgetLostLinks(where isSuspect: (AcceptedLink) -> Bool) {
        for link in links.all where isSuspect(link) {
            if link.link.transmit(LinkMessage.ping.encoded()) == .unroutable { forget(link) }
        }
    }

    private func forget(_ link: AcceptedLink) {
        guard links.remove(link) else { return }
        shared.events.dropped(.unreachable, count: link.link.dropUnicasts())
        link.link.failAll(.closed)
        onChange(link.address)
    }
}
