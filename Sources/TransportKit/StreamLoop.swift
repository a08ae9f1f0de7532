public import Keys
public import Transport

/// The connections of a stream plugin: accepts them up to a limit, dials, waits for events, and enforces deadlines.
/// Only the owner thread may use it.
///
/// The plugin says what each connection is for (`Purpose`) and handles the returned news:
///
///     for news in try streams.wait(until: nil) { … }    // returns after events, or a signal of `wakeup`
///     for order in orders { … streams.dial(…), streams.hear(…), streams.act(…) }
public final class StreamLoop<Purpose> {
    /// The events of one connection.
    public struct News {
        /// The tag of the connection.
        public let tag: UInt64
        /// The connection. If it is gone already, `events` ends with `gone`.
        public let connection: StreamConnection
        /// The purpose of the connection before these events.
        public let purpose: Purpose
        /// The events in order.
        public let events: [StreamConnection.Event]
    }

    private struct Entry {
        let connection: StreamConnection
        let isAccepted: Bool
        var purpose: Purpose
    }

    private struct Acceptor {
        let listener: StreamSocket
        let purpose: Purpose
        let limits: StreamConnection.Limits
        let makePipe: ([UInt8]) -> ExchangePipe?
        var places: Places<UInt64>
    }

    private static var listenerTag: UInt64 { 0 }
    private static var wakeupTag: UInt64 { 1 }
    /// The pause after the process has run out of descriptors. Without it, a waiting connection would wake the loop
    /// again and again.
    private static var retryInterval: Duration { .milliseconds(250) }
    /// The most batches of the poller in one turn, and the most connections accepted in a row.
    private static var maxBatches: Int { 8 }
    private static var maxAcceptedAtOnce: Int { 64 }
    /// The most accepted connections with an unfinished handshake.
    private static var maxHandshakes: Int { 256 }
    private static var maxResetting: Int { 256 }

    private let wire: StreamProtocol
    private let makeSession: (StreamSession.Role) -> any ConnectionSession
    private let wakeup: Wakeup
    private let events: EventSink
    private let poller: Poller
    private var acceptor: Acceptor
    private var table = Table()
    private var timers = Timers<UInt64>()

    /// Connections by tag, and the tags of connections that carry an exchange.
    private struct Table {
        var entries: [UInt64: Entry] = [:]
        var tags: [ObjectIdentifier: UInt64] = [:]
        var lastTag = StreamLoop.wakeupTag
        /// The addresses whose last dialled connection was reset before any byte.
        var resetting: Set<PeerAddress> = []
    }

    /// Accepts connections at `listener`, at most `maxAccepted` at a time, with the purpose `accepted` and the given
    /// `limits`. `makePipe` returns a pipe when an opening asks for an exchange, and `nil` for other openings.
    ///
    /// Above the limit a peer is told so, and the refusal is reported to `events`. A connection counts once its
    /// handshake is done; until then it has a separate place (`Places`). Throws `failed` when the system is out of
    /// descriptors.
    public convenience init(
        _ listener: StreamSocket, protocol wire: StreamProtocol, cluster: ClusterName, key: Subkey?, wakeup: Wakeup,
        events: EventSink, maxAccepted: Int, accepted: Purpose, limits: StreamConnection.Limits = .init(),
        makePipe: @escaping ([UInt8]) -> ExchangePipe?
    ) throws(TransportError) {
        let places = Places<UInt64>(
            maxHandshakes: Self.maxHandshakes, maxMembers: maxAccepted, maxMembersPerSite: maxAccepted)
        try self.init(
            listener, protocol: wire, wakeup: wakeup, events: events, places: places, accepted: accepted,
            limits: limits,
            makeSession: { StreamSession(role: $0, protocol: wire, cluster: cluster, key: key) }, makePipe: makePipe)
    }

    /// As above, with the plugin's own places and sessions.
    package init(
        _ listener: StreamSocket, protocol wire: StreamProtocol, wakeup: Wakeup, events: EventSink,
        places: Places<UInt64>, accepted: Purpose, limits: StreamConnection.Limits,
        makeSession: @escaping (StreamSession.Role) -> any ConnectionSession,
        makePipe: @escaping ([UInt8]) -> ExchangePipe?
    ) throws(TransportError) {
        (self.wire, self.makeSession, self.wakeup, self.events) = (wire, makeSession, wakeup, events)
        poller = try Poller()
        acceptor = Acceptor(listener: listener, purpose: accepted, limits: limits, makePipe: makePipe, places: places)
        try poller.add(listener.descriptor, tag: Self.listenerTag)
        try poller.add(wakeup.descriptor, tag: Self.wakeupTag)
    }

    /// Waits for events of connections, for `wakeup`, or until `deadline`. Accepts, reads, and ends connections that
    /// take too long. Also reports the drops that `events` has counted. Throws `failed` when waiting itself fails.
    public func wait(until deadline: ContinuousClock.Instant?) throws(TransportError) -> [News] {
        var due = [deadline, timers.earliest(), events.reportDue].compactMap { $0 }.min()
        var news: [News] = []
        // Reads the arrived bytes before it checks deadlines: after a full batch there may be more. The number of
        // rounds is limited, because peers that never stop sending would otherwise suspend all deadlines, even those of
        // other connections.
        for _ in 0..<Self.maxBatches {
            let ready = try poller.wait(until: due)
            wakeup.take()
            for one in ready {
                news += one.tag == Self.listenerTag ? acceptSome() : act(on: one.tag) { $0.handle(one) }
            }
            guard ready.count == Poller.batch else { break }
            due = .now
        }
        while let tag = timers.popDue(at: .now) {
            if tag == Self.listenerTag {
                poller.change(acceptor.listener.descriptor, tag: tag, wantsWrite: false)
            } else {
                news += act(on: tag) { $0.expire(at: .now) }
            }
        }
        events.report()
        return news
    }

    // MARK: Connections

    /// The connection with this tag; `nil` when it is gone.
    public subscript(tag: UInt64) -> StreamConnection? { table.entries[tag]?.connection }

    /// The number of connections.
    package var count: Int { table.entries.count }

    /// Changes the purpose of the connection.
    public func set(_ purpose: Purpose, of tag: UInt64) { table.entries[tag]?.purpose = purpose }

    /// Starts to dial from the host of `source`; the system chooses the port. `pipe`: the exchange that is dialled. The
    /// plugin limits the number of dialled connections. Throws the error of an immediate failure, or `busy` when the
    /// system has no memory.
    public func dial(
        _ peer: PeerAddress, from source: PeerAddress, opening: [UInt8], for purpose: Purpose,
        pipe: ExchangePipe? = nil, limits: StreamConnection.Limits
    ) throws(ExchangeError) -> UInt64 {
        let session = makeSession(.dialler(opening: opening))
        return try dial(peer, from: source, session: session, for: purpose, pipe: pipe, limits: limits)
    }

    /// As above, with the plugin's own session. Without `source` the system chooses the address too.
    package func dial(
        _ peer: PeerAddress, from source: PeerAddress?, session: any ConnectionSession, for purpose: Purpose,
        pipe: ExchangePipe?, limits: StreamConnection.Limits
    ) throws(ExchangeError) -> UInt64 {
        let socket = try StreamSocket.connect(to: peer, from: source)
        guard let tag = add(socket, peer, dialling: session, purpose, pipe, limits) else { throw .busy }
        self[tag]?.followsReset = table.resetting.remove(peer) != nil
        return tag
    }

    /// Passes a user's signal to the connection that carries `pipe`.
    public func hear(_ signal: ExchangePipe.Signal, from pipe: ExchangePipe) -> [News] {
        guard let tag = table.tags[ObjectIdentifier(pipe)] else { return [] }
        return act(on: tag) { $0.hear(signal) }
    }

    /// Calls `body` with a connection. Returns its events, as one item of news at most.
    public func act(on tag: UInt64, _ body: (StreamConnection) -> [StreamConnection.Event]) -> [News] {
        guard let entry = table.entries[tag] else { return [] }
        let connection = entry.connection
        var events = body(connection)
        if entry.isAccepted, connection.isEstablished, !acceptor.places.admit(tag, from: connection.peer.host) {
            // Other connections have taken the last place in the meantime.
            self.events.refused(.tooManyExchanges, connection.peer, isAnyPort: true)
            events += connection.abort()
        }
        if case .gone = events.last {
            remove(tag)
        } else {
            if let pipe = connection.carriedPipe { table.tags[ObjectIdentifier(pipe)] = tag }
            arm(tag, connection)
        }
        if events.isEmpty { return [] }
        return [News(tag: tag, connection: connection, purpose: entry.purpose, events: events)]
    }

    /// Calls `body` with every connection.
    package func actOnAll(_ body: (StreamConnection) -> [StreamConnection.Event]) -> [News] {
        Array(table.entries.keys).flatMap { act(on: $0, body) }
    }

    /// Stops accepting and ends every connection. Unsent bytes are still sent, but an exchange that its user has not
    /// closed is broken off. Returns when all connections are gone, after `limit` at the latest.
    public func end(within limit: Duration, _ take: (News) -> Void) {
        poller.remove(acceptor.listener.descriptor)
        acceptor.listener.close()
        for (tag, entry) in table.entries {
            let isCutOff = entry.connection.carriedPipe.map { $0.phase != .closing } ?? false
            act(on: tag) { isCutOff ? $0.abort() : $0.end() }.forEach(take)
        }
        let deadline = ContinuousClock.now + limit
        while !table.entries.isEmpty, .now < deadline, let ready = try? poller.wait(until: deadline) {
            wakeup.take()
            for one in ready { act(on: one.tag) { $0.handle(one) }.forEach(take) }
        }
        for tag in table.entries.keys { act(on: tag) { $0.abort() }.forEach(take) }
    }

    /// Accepts the waiting connections. Returns the news of connections that lost their places.
    private func acceptSome() -> [News] {
        var news: [News] = []
        for _ in 0..<Self.maxAcceptedAtOnce {
            switch acceptor.listener.accept() {
            case .connection(let socket, let peer): news += accept(socket, from: peer)
            case .gone: continue
            case .none: return news
            case .outOfDescriptors:
                poller.change(
                    acceptor.listener.descriptor, tag: Self.listenerTag, wantsRead: false, wantsWrite: false)
                timers.set(Self.listenerTag, at: .now + Self.retryInterval)
                events.refusedForDescriptors()
                return news
            }
        }
        return news
    }

    private func accept(_ socket: StreamSocket, from peer: PeerAddress) -> [News] {
        guard acceptor.places.hasRoom(for: peer.host) else {
            events.refused(.tooManyExchanges, peer, isAnyPort: true)
            _ = socket.write(wire.tooManyRefusal[...])
            return []
        }
        let descriptor = socket.descriptor
        // If the poller has no room, the socket is closed.
        guard let tag = add(socket, peer, dialling: nil, acceptor.purpose, nil, acceptor.limits) else { return [] }
        let isTight = Descriptors.isTight(newest: descriptor)
        if isTight { events.refusedForDescriptors() }
        return acceptor.places.add(tag, from: peer.host, isTight: isTight).flatMap { act(on: $0) { $0.abort() } }
    }

    /// `nil` when the system has no memory for the connection.
    private func add(
        _ socket: StreamSocket, _ peer: PeerAddress, dialling session: (any ConnectionSession)?, _ purpose: Purpose,
        _ pipe: ExchangePipe?, _ limits: StreamConnection.Limits
    ) -> UInt64? {
        table.lastTag += 1
        let (tag, isAccepted) = (table.lastTag, session == nil)
        let connection = try? StreamConnection(
            socket, peer: peer, speaking: session ?? makeSession(.acceptor), isConnecting: !isAccepted, pipe: pipe,
            limits: limits,
            poller: poller, tag: tag, accept: acceptor.makePipe)
        guard let connection else { return nil }
        table.entries[tag] = Entry(connection: connection, isAccepted: isAccepted, purpose: purpose)
        if let pipe { table.tags[ObjectIdentifier(pipe)] = tag }
        arm(tag, connection)
        return tag
    }

    private func arm(_ tag: UInt64, _ connection: StreamConnection) {
        if let deadline = connection.deadline { timers.set(tag, at: deadline) }
    }

    private func remove(_ tag: UInt64) {
        guard let entry = table.entries.removeValue(forKey: tag) else { return }
        if entry.isAccepted {
            acceptor.places.remove(tag)
        } else if entry.connection.isResetUnheard {
            if table.resetting.count >= Self.maxResetting { table.resetting.removeFirst() }
            table.resetting.insert(entry.connection.peer)
        }
        if let pipe = entry.connection.carriedPipe { table.tags[ObjectIdentifier(pipe)] = nil }
        timers.cancel(tag)
    }
}
