internal import ACSZMQWire
import Keys
import Transport
import TransportKit

/// The links that this node makes: dialling, the welcome, failures with their reasons, and
/// redials. Confined to the owner thread.
final class Dialler {
    private let shared: SharedParts
    /// By the address that was dialled.
    private var dials: [PeerAddress: Dial] = [:]
    private var backOffs: BackOffTable
    /// The exchanges that this node opened, by pipe.
    private var exchanges: [ObjectIdentifier: (stream: ExchangeStream, dial: Dial)] = [:]
    /// The earliest deadline of dials and redials.
    private var deadline = CachedDeadline()
    private var pace = DialPace()
    /// Whether messages to an address go over a link that its node has made.
    private let isShared: (PeerAddress) -> Bool
    /// Called with each welcome, once the link is up.
    private let onWelcome: (PeerAddress, Hello) -> Void
    /// Called when a link ends that was up.
    private let onLoss: (PeerAddress) -> Void

    init(
        _ shared: SharedParts, isShared: @escaping (PeerAddress) -> Bool,
        onWelcome: @escaping (PeerAddress, Hello) -> Void,
        onLoss: @escaping (PeerAddress) -> Void
    ) {
        self.shared = shared
        self.isShared = isShared
        self.onWelcome = onWelcome
        self.onLoss = onLoss
        backOffs = BackOffTable(maxCount: shared.configuration.maxLinks)
    }

    // MARK: Requests

    /// The peers have changed, or which of them need a link.
    func notePeersChanged() { deadline.invalidate() }

    /// The link to the address counts as used now.
    func noteUse(of address: PeerAddress) { dials[address]?.lastUsed = .now }

    /// The address no longer belongs to a peer. Its link ends unless an exchange uses it.
    ///
    /// An exchange that the peer has long left unanswered is no such use. The link is probably dead, as after a change of
    /// this node's address, and later exchanges would wait on it until libzmq's pings notice that.
    func release(_ address: PeerAddress) {
        guard let dial = dials[address], !dial.hasWaiting else { return }
        let isDead = dial.link.hasUnanswered(for: shared.configuration.answerTimeout / 3, at: .now)
        if isDead || !dial.link.hasStreams { lose(dial, .closed, isWanted: true) }
    }

    /// The welcome of the peer at `address`; `nil` where no link is up.
    func hello(of address: PeerAddress) -> Hello? { dials[address]?.hello }

    /// The keys of the link to `address`; `nil` without a link.
    func keys(of address: PeerAddress) -> SocketKeys? { dials[address]?.connection.keys }

    /// Ends the links whose key was removed.
    func keepLinks(of ring: Keyring) {
        for dial in dials.values where !dial.connection.keys.isIn(ring) { lose(dial, .otherKey) }
    }

    /// The link to an address, dialled if there is none; `nil` when no link can be made now.
    @discardableResult
    private func dial(_ address: PeerAddress) -> Dial? {
        if let dial = dials[address] { return dial }
        do throws(TransportError) {
            guard dials.count < shared.configuration.maxLinks else { throw .failed(reason: "too many links") }
            let dial = try makeDial(
                address, with: shared.reactor.ownKeys, until: .now + shared.configuration.answerTimeout)
            dials[address] = dial
            deadline.invalidate()
            return dial
        } catch {
            // Links, sockets or descriptors have run out. Some may be free at the next attempt.
            noteFailure(of: address)
            return nil
        }
    }

    /// The link for a message to an address, which counts as used from now on; `nil`: the address cannot be reached.
    func dial(forMessageTo address: PeerAddress) -> Dial? {
        // Messages do not dial an address during its back-off.
        if dials[address] == nil, let end = backOffs.end(of: address), end > .now { return nil }
        let dial = dial(address)
        dial?.lastUsed = .now
        return dial
    }

    /// Tells a peer that this node receives its broadcasts, if there is a link to the peer.
    func tellSubscribed(_ address: PeerAddress) {
        guard let dial = dials[address], dial.isUp else { return }
        dial.link.enqueue(.subscribed)
        pump(dial)
    }

    /// Sends what waits for a link.
    func pump(_ dial: Dial) {
        guard dial.isUp else { return }
        // libzmq notices new room in its pipe only when `events` is read.
        guard dial.link.hasWaiting, dial.connection.socket.events.isWritable else { return }
        if dial.link.pump() == .failed { lose(dial, .closed) }
    }

    // MARK: Exchanges

    /// Whether there are exchanges that this node opened.
    var hasExchanges: Bool { !exchanges.isEmpty }

    /// A task asks for an exchange.
    func open(_ stream: ExchangeStream, with address: PeerAddress) {
        guard stream.isOpening else { return }
        guard let dial = dial(address) else { return stream.fail(.busy) }
        exchanges[ObjectIdentifier(stream.pipe)] = (stream, dial)
        dial.lastUsed = .now
        if dial.isUp {
            begin(stream, over: dial)
            pump(dial)
        } else {
            dial.append(waiting: stream)
        }
    }

    /// Asks the peer for the exchange.
    private func begin(_ stream: ExchangeStream, over dial: Dial) {
        guard stream.isOpening else {
            exchanges[ObjectIdentifier(stream.pipe)] = nil
            return
        }
        let number = dial.link.add(stream)
        dial.link.enqueue(.open(exchange: number, stream.channel))
    }

    /// A task has sent to, read from or closed an exchange.
    func noteChange(of pipe: ExchangePipe) {
        guard let (stream, dial) = exchanges[ObjectIdentifier(pipe)] else { return }
        dial.lastUsed = .now
        if dial.isUp {
            dial.link.note(stream)
            pump(dial)
        } else if stream.look() == .isOver {
            dial.remove(waiting: stream)
            exchanges[ObjectIdentifier(stream.pipe)] = nil
        }
    }

    /// Ends exchanges without progress.
    func endStuckExchanges(at now: ContinuousClock.Instant, _ limits: ExchangeStream.Limits) {
        for dial in dials.values where dial.link.hasStreams {
            dial.link.endStuck(at: now, limits)
            pump(dial)
        }
    }

    // MARK: The start and the end of a link

    private func makeDial(
        _ address: PeerAddress, with keys: SocketKeys, until end: ContinuousClock.Instant
    ) throws(TransportError) -> Dial {
        let connection = try ClientSocket(.dealer, with: keys, in: shared.reactor)
        let link = Link(address: address, socket: connection.socket, tally: shared.traffic.unicasts) {
            [unowned self] stream in
            exchanges[ObjectIdentifier(stream.pipe)] = nil
        }
        let dial = Dial(link, over: connection, until: end)
        do throws(TransportError) {
            if shared.peers.isLarge, shared.configuration.profile == .lan {
                for option in SocketKind.rarePings { try connection.socket.set(option) }
            }
            try connection.connect(
                to: address, from: shared.local,
                onEvent: { [unowned self, unowned dial] event in note(event, of: dial) },
                onReady: { [unowned self, unowned dial] in serve(dial) })
        } catch {
            dial.close()
            throw error
        }
        // The hello waits in libzmq's pipe until there is a connection.
        _ = link.transmit(LinkMessage.hello(shared.local.hello).encoded())
        return dial
    }

    /// Replaces an attempt whose handshake has failed by one with the next key. Returns `false` if there is none.
    private func tryNextKey(after failed: Dial) -> Bool {
        guard failed.isConnecting, let end = failed.deadline,
            let keys = shared.reactor.keys(after: failed.connection.keys),
            let dial = try? makeDial(failed.address, with: keys, until: end)
        else { return false }
        dial.link.takeUnicasts(of: failed.link)
        for stream in failed.takeWaiting() {
            exchanges[ObjectIdentifier(stream.pipe)] = (stream, dial)
            dial.append(waiting: stream)
        }
        failed.close()
        dials[dial.address] = dial
        return true
    }

    /// Ends a link. Exchanges that wait for it fail with `error`. `isWanted`: the link is no longer needed; otherwise
    /// the end counts as a failure, and a peer is dialled again.
    private func lose(_ dial: Dial, _ error: ExchangeError, isWanted: Bool = false) {
        guard !dial.isOver else { return }
        let wasUp = dial.isUp
        shared.events.dropped(.unreachable, count: dial.link.dropUnicasts())
        // Frames that were just handed over, such as the end of an exchange, must still go out.
        dial.close(isLingering: isWanted && wasUp)
        dial.link.failAll(.closed)
        for stream in dial.takeWaiting() {
            exchanges[ObjectIdentifier(stream.pipe)] = nil
            stream.fail(error)
        }
        if dials[dial.address] === dial { dials[dial.address] = nil }
        deadline.invalidate()
        if wasUp {
            if !isWanted, shared.peers.contains(dial.address) {
                shared.events.queue.append([.disconnected(dial.address)])
            }
            backOffs.reset(dial.address)
            onLoss(dial.address)
        }
        if !isWanted { noteFailure(of: dial.address) }
    }

    /// Plans the next dial of a peer. Until then messages do not dial the address.
    private func noteFailure(of address: PeerAddress) {
        backOffs.noteFailure(of: address, isPeer: shared.peers.contains(address))
        deadline.invalidate()
    }

    /// Ends all links. libzmq may linger to send what it holds.
    func close() {
        for dial in dials.values {
            shared.events.dropped(.unreachable, count: dial.link.dropUnicasts())
            dial.link.failAll(.closed)
            for stream in dial.takeWaiting() { stream.fail(.closed) }
            dial.close(isLingering: true)
        }
        dials = [:]
    }

    // MARK: Time

    /// When `advance` has something to do.
    var nextDeadline: ContinuousClock.Instant? {
        earlier(deadline.value { earliestDeadline }, backOffs.nextDeadline)
    }

    private var earliestDeadline: ContinuousClock.Instant? {
        var earliest: ContinuousClock.Instant?
        for (address, dial) in dials {
            if let deadline = dial.deadline {
                earliest = earlier(earliest, deadline)
            } else if let limit = idleLimit(of: address) {
                earliest = earlier(earliest, dial.lastUsed + limit)
            }
        }
        for address in shared.peers.addresses where dials[address] == nil && !isShared(address) {
            earliest = earlier(earliest, max(backOffs.end(of: address) ?? pace.next, pace.next))
        }
        return earliest
    }

    /// Ends attempts that took too long and links that are no longer used, and dials peers again.
    func advance(to now: ContinuousClock.Instant) {
        if deadline.isDue(at: now) {
            deadline.invalidate()
            for dial in dials.values { advance(dial, to: now) }
            for address in shared.peers.addresses where dials[address] == nil && !isShared(address) {
                if backOffs.end(of: address) ?? now <= now, pace.take(at: now) { dial(address) }
            }
        }
        backOffs.advance(to: now)
    }

    private func advance(_ dial: Dial, to now: ContinuousClock.Instant) {
        if let deadline = dial.deadline {
            if deadline <= now { lose(dial, .noAnswer) }
        } else if let limit = idleLimit(of: dial.address), dial.lastUsed + limit <= now {
            if dial.link.hasStreams { dial.lastUsed = now } else { lose(dial, .closed, isWanted: true) }
        }
    }

    /// How long a link may be unused; `nil`: for ever.
    private func idleLimit(of address: PeerAddress) -> Duration? {
        if isShared(address) { return shared.configuration.spareTimeout }
        return shared.peers.contains(address) ? nil : shared.configuration.strangerTimeout
    }

    // MARK: What happens to a link

    private func note(_ event: ConnectionEvent, of dial: Dial) {
        if case .handshakeFailed = event, tryNextKey(after: dial) { return }
        switch event {
        case .connected, .established, .accepted: break
        case .connectFailed:
            // An attempt that used the whole connect timeout was not refused.
            let isLate = .now - dial.startedAt >= .milliseconds(SocketKind.connectTimeoutMilliseconds)
            // If the diagnosis meets ZMTP, a node has begun to listen since the refusal.
            if isLate { lose(dial, .noAnswer) } else { findReason(dial, ofZMTP: .closed) }
        case .handshakeFailed(.mechanism), .handshakeFailed(.key), .handshakeFailed(.denied): lose(dial, .otherKey)
        case .handshakeFailed(.malformed), .handshakeFailed(.ended): findReason(dial)
        case .disconnected:
            guard dial.isConnecting || dial.isUp else { return }
            // Frames that arrived before the end can still be read.
            receive(dial)
            // The connection ended between the handshake and the welcome. A node that is stopping causes this, and so
            // do some other protocols: libzmq takes their first bytes for a handshake of an old version.
            if dial.isConnecting { findReason(dial, ofZMTP: .closed) } else { lose(dial, .closed) }
        }
    }

    /// `known`: the reason to report if the peer speaks ZMTP; `nil`: the peer's mechanism decides.
    private func findReason(_ dial: Dial, ofZMTP known: ExchangeError? = nil) {
        guard dial.isConnecting else { return }
        // Only exchanges report the exact reason.
        guard dial.hasWaiting else { return lose(dial, .noAnswer) }
        let source = shared.local.source(towards: dial.address)
        do throws(DialDiagnosis.AtOnce) {
            let probe = try DialDiagnosis(dial.address, from: source, poller: shared.reactor.poller) {
                [unowned self, unowned dial] finding in
                lose(dial, finding.error(hasKey: shared.reactor.hasKey, ofZMTP: known))
            }
            dial.wait(for: probe)
            deadline.invalidate()
        } catch {
            lose(dial, error.finding.error(hasKey: shared.reactor.hasKey, ofZMTP: known))
        }
    }

    /// The DEALER may have something to receive, or room to send.
    private func serve(_ dial: Dial) {
        receive(dial)
        if !dial.isOver { pump(dial) }
    }

    private func receive(_ dial: Dial) {
        let socket = dial.connection.socket
        guard socket.events.isReadable else { return }
        let now = ContinuousClock.now
        for _ in 0..<ZMQLoop.turnLimit {
            guard !dial.isOver, let result = socket.receive(LinkMessage.result) else { return }
            dial.link.lastHeard = now
            take(result, from: dial)
        }
    }

    private func take(_ result: Result<LinkMessage, WireError>, from dial: Dial) {
        switch result {
        case .success(.welcome(let hello)): welcome(hello, from: dial)
        case .success(.refusal(_, let cluster)):
            lose(dial, cluster == shared.configuration.cluster ? .otherVersion : .otherCluster(cluster))
        case .success(let message):
            guard dial.isUp else { return lose(dial, .otherTransport) }
            if case .accepted(let number) = message {
                guard let stream = dial.link.stream(number), !stream.opened() else { return }
                dial.link.note(stream)
            } else if dial.link.deliver(message, to: shared.traffic) {
                return
            } else if !dial.link.take(message) {
                shared.events.dropped(.malformed)
            }
        case .failure(let error):
            guard dial.isUp else { return lose(dial, .otherTransport) }
            shared.events.dropped(error)
        }
    }

    private func welcome(_ hello: Hello, from dial: Dial) {
        guard dial.isConnecting else { return }
        guard hello.commonVersion(with: shared.configuration.versions) != nil else { return lose(dial, .otherVersion) }
        guard hello.cluster == shared.configuration.cluster else { return lose(dial, .otherCluster(hello.cluster)) }
        dial.welcome(hello)
        deadline.invalidate()
        backOffs.reset(dial.address)
        onWelcome(dial.address, hello)
        for stream in dial.takeWaiting() { begin(stream, over: dial) }
        pump(dial)
    }
}
