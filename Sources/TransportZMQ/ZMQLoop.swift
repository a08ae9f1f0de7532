import DequeModule
import Keys
import Transport
import TransportKit

/// The owner thread, which makes all calls to libzmq. It sleeps until a socket, the port or a deadline wakes it, and
/// then calls the parts concerned. Confined to that thread.
final class ZMQLoop {
    /// Time between checks for exchanges without progress, while there are exchanges.
    static let sweepInterval: Duration = .seconds(1)
    /// Maximum number of messages that one socket delivers in a turn, so that the others get their turn.
    static let turnLimit = 256
    /// Bytes after which a socket delivers no more in a turn, so that what has arrived is handed over soon.
    static let turnBytes = 1024 * 1024

    /// The state that the next loop begins with. libzmq cannot change the key of a bound socket, so a new first key
    /// needs new sockets.
    struct Succession {
        var configuration: ZMQTransportConfiguration
        var peers: [Peer]
        var traffic: Traffic
    }

    private let port: ZMQPort
    private let shared: SharedParts
    private let mesh: Mesh
    private let courier: Courier
    private var hasOrders = true
    private var nextSweep: ContinuousClock.Instant?

    /// Makes and binds all sockets, on any thread. From `run` on they belong to the owner thread. Throws
    /// `addressInUse`, `cannotBind` or `failed`, and then leaves nothing open.
    init(port: ZMQPort, _ configuration: ZMQTransportConfiguration, traffic: Traffic = Traffic()) throws(TransportError)
    {
        let reactor = try ZMQReactor(configuration, events: port.inlets.events)
        var bound: [BoundSocket] = []
        do throws(TransportError) {
            bound.append(try BoundSocket(.router, at: configuration.bindAddress, in: reactor))
            let publishAddress = configuration.publishAddress ?? configuration.bindAddress.with(port: 0)
            bound.append(try BoundSocket(.publisher, at: publishAddress, in: reactor))
        } catch {
            for socket in bound { socket.close() }
            reactor.close()
            throw error
        }
        let addresses = LocalEnd.Addresses(router: bound[0].address, publisher: bound[1].address)
        self.port = port
        shared = SharedParts(reactor: reactor, local: LocalEnd(configuration, addresses: addresses), traffic: traffic)
        mesh = Mesh(shared, router: bound[0], publisher: bound[1], exchanges: AcceptedExchanges(port: port))
        courier = Courier(shared, mesh: mesh)
    }

    var addresses: LocalEnd.Addresses { shared.local.addresses }

    /// Runs until the port orders a stop or another first key, or until a fatal error. Closes everything at the end.
    /// Returns `nil` after a stop.
    func run(peers: [Peer]) throws(TransportError) -> Succession? {
        defer { close() }
        let poller = shared.reactor.poller
        _ = try poller.add(port.orders.wakeDescriptor) { [unowned self] in hasOrders = true }
        try shared.reactor.watch()
        try mesh.acceptor.watch()
        try mesh.publisher.watch()
        mesh.setPeers(peers)
        while true {
            if hasOrders {
                hasOrders = false
                let orders = port.orders.take()
                let succession = apply(orders)
                if orders.isStopping || succession != nil { courier.flush() }
                if orders.isStopping { return nil }
                if let succession {
                    shared.traffic.handOverArrivals(to: port)
                    return succession
                }
                hasOrders = orders.hasMore
            }
            finishTurn()
            try poller.turn(timeout: hasOrders ? .zero : timeout)
        }
    }

    /// Ends every socket, the context and its threads. libzmq may linger to send what it holds. Only for a loop that
    /// never ran: `run` closes the loop itself.
    func close() {
        mesh.close()
        shared.reactor.close()
    }

    // MARK: Orders

    private func apply(_ orders: ZMQOrders.Batch) -> Succession? {
        if orders.isCrowded { mesh.noteCrowd() }
        if let list = orders.peers { mesh.setPeers(list) }
        let succession = orders.keyring.flatMap { setKeyring($0) }
        for channel in Channel.allCases {
            let batch = orders.commands[channel]
            shared.events.dropped(.sendQueueFull, count: batch.lost)
            if !batch.commands.isEmpty { courier.carryOut(batch.commands, on: channel) }
        }
        for opening in orders.openings {
            mesh.dialler.open(ExchangeStream(opening.pipe, on: opening.channel), with: opening.peer)
        }
        for pipe in orders.changed where !mesh.acceptor.noteChange(of: pipe) { mesh.dialler.noteChange(of: pipe) }
        for pipe in orders.dropped { mesh.acceptor.noteDropped(pipe) }
        return succession
    }

    /// Returns `nil` if this loop can go on with the ring.
    private func setKeyring(_ ring: Keyring) -> Succession? {
        mesh.dialler.keepLinks(of: ring)
        mesh.subscriber.keepSubscriptions(of: ring)
        guard ring.first != shared.reactor.ownKeys.entry else {
            shared.reactor.setKeyring(ring)
            return nil
        }
        var configuration = shared.configuration
        configuration.keyring = ring
        configuration.bindAddress = addresses.router
        return Succession(configuration: configuration, peers: shared.peers.list, traffic: shared.traffic)
    }

    // MARK: Time

    /// Hands over what has arrived in this turn, and does what is due.
    private func finishTurn() {
        shared.traffic.handOverArrivals(to: port)
        let now = ContinuousClock.now
        courier.advance(to: now)
        mesh.advance(to: now)
        sweep(at: now)
        shared.events.report()
        shared.traffic.publishStats(to: port)
    }

    /// Ends exchanges without progress.
    private func sweep(at now: ContinuousClock.Instant) {
        if let due = nextSweep, due <= now {
            nextSweep = nil
            let configuration = shared.configuration
            let limits = ExchangeStream.Limits(
                answer: configuration.answerTimeout, idle: configuration.idleTimeout,
                linger: configuration.lingerTimeout)
            mesh.acceptor.endStuckExchanges(at: now, limits)
            mesh.dialler.endStuckExchanges(at: now, limits)
        }
        let hasExchanges = mesh.acceptor.hasExchanges || mesh.dialler.hasExchanges
        nextSweep = hasExchanges ? nextSweep ?? now + Self.sweepInterval : nil
    }

    /// Time until the next deadline; `nil` without one, so that an idle node does not wake up.
    private var timeout: Duration? {
        let deadlines = [mesh.nextDeadline, courier.nextDeadline, nextSweep, shared.events.reportDue]
        return deadlines.reduce(nil, earlier).map { max(.zero, $0 - .now) }
    }
}
