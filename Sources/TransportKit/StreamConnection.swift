internal import DequeModule
public import Transport

/// One TCP connection of a stream plugin, from the attempt to its last byte. It holds the socket, the session, the
/// unsent bytes and the deadlines. It carries either an exchange, whose pipe it serves, or single messages of its
/// owner. Only the owner thread may use it.
///
///     connecting ──> handshake ──> established ──> farewell ──> gone
///          └────────────┴── refusal ───┴─────────────┘
///
/// The owner passes on the state of the descriptor (`handle`), the signals of the pipe (`hear`) and the time
/// (`expire`), and handles the returned events. `gone` is the last of them.
public final class StreamConnection {
    /// Events for the owner.
    public enum Event: Sendable {
        /// The handshake has succeeded; the dialler has sent `opening`. If an acceptor has made a pipe for it
        /// (`carriedPipe`), the owner can hand the exchange over now.
        case established(opening: [UInt8])
        /// A message on a connection without an exchange.
        case message([UInt8])
        /// On a connection without an exchange: the system has taken all bytes of `send`.
        case drained
        /// The handshake failed or the stream broke: the error, and the refusal to report to the operator.
        case failed(ExchangeError, Refusal?)
        /// The socket is closed and removed from the poller.
        case gone
    }

    /// Time limits of a connection.
    public struct Limits: Sendable {
        /// From the attempt, or from accepting, to the end of the handshake.
        public var handshake: Duration
        /// The longest time without progress. While bytes are unsent, only bytes that the system takes are progress.
        public var idle: Duration
        /// From this side's end until the peer has ended too.
        public var linger: Duration
        /// How long the peer's system may leave sent bytes unacknowledged: see `StreamSocket.limitUnacknowledged`.
        /// `nil` leaves it to the system. Not for a connection whose peer may make the sender wait.
        public var unacknowledged: Duration?
        /// From the attempt to the connection, if that is less than `handshake`.
        package var connect: Duration?

        /// The defaults suit a local network.
        public init(
            handshake: Duration = .seconds(5), idle: Duration = .seconds(30), linger: Duration = .seconds(5),
            unacknowledged: Duration? = nil
        ) {
            (self.handshake, self.idle, self.linger) = (handshake, idle, linger)
            self.unacknowledged = unacknowledged
        }
    }

    private enum Phase: Equatable { case connecting, handshake, established, farewell, gone }

    /// The most bytes read before other connections get their turn.
    private static let readBytesPerTurn = 256 * 1024
    /// The most bytes taken from the pipe at a time, so that messages wait in the pipe, which is bounded.
    private static let writeBytes = 64 * 1024

    /// The connection's tag in the poller.
    public let tag: UInt64
    /// The address that was dialled, or that the connection came from.
    public let peer: PeerAddress

    /// Set by the owner of a dialled connection: the one before it was reset before any byte. A second such reset shows
    /// another transport.
    var followsReset = false
    /// Whether the connection was reset before any byte.
    private(set) var isResetUnheard = false
    /// The protocol that the connection speaks.
    package private(set) var session: any ConnectionSession

    private let socket: StreamSocket
    private let poller: Poller
    private let limits: Limits
    private let accept: ([UInt8]) -> ExchangePipe?
    private var writer: (any FrameEncoder)?
    private var pipe: ExchangePipe?
    private var phase: Phase
    private var flow = Flow()
    private var since = ContinuousClock.now
    private var lookTime: ContinuousClock.Instant?
    /// The progress of a connection without an exchange. With an exchange, the pipe keeps it.
    private var progress = Progress()

    /// The unsent bytes, and the events that the poller waits for.
    private struct Flow {
        var unsent: [UInt8] = []
        var position = 0
        /// The batches of pipe messages in `unsent`: where each ends, and its cost.
        var batches: Deque<(end: Int, cost: Int)> = []
        var endsAfter = false
        var isReadPaused = false
        var hasPeerEnded = false
        /// A write has failed. It may have taken the error that the next read would give.
        var isBroken = false
        /// The poller reports an error again and again, so the socket leaves it until reading goes on.
        var isParked = false
        var interest = (read: true, write: false)

        var unsentBytes: Int { unsent.count - position }

        /// Notes that `count` more bytes were sent. Returns the cost of the batches that are now sent completely.
        mutating func sent(_ count: Int, keeping kept: Int) -> Int {
            position += count
            var cost = 0
            while let first = batches.first, first.end <= position {
                cost += first.cost
                batches.removeFirst()
            }
            if position == unsent.count {
                unsent.removeAll(keepingCapacity: unsent.count <= 2 * kept)
                (position, batches) = (0, [])
            } else if position > kept {
                unsent.removeFirst(position)
                for index in batches.indices { batches[index].end -= position }
                position = 0
            }
            return cost
        }

        mutating func drop() { (unsent, position, batches) = ([], 0, []) }
    }

    /// Takes over `socket`. `isConnecting`: the dialler's socket is not connected yet. `pipe`: the exchange that is
    /// dialled. For an acceptor, `accept` returns a pipe when the opening asks for an exchange, and `nil` for other
    /// openings. Throws `failed` when the poller cannot take the socket.
    public convenience init(
        _ socket: StreamSocket, peer: PeerAddress, session: StreamSession, isConnecting: Bool,
        pipe: ExchangePipe? = nil,
        limits: Limits, poller: Poller, tag: UInt64, accept: @escaping ([UInt8]) -> ExchangePipe? = { _ in nil }
    ) throws(TransportError) {
        try self.init(
            socket, peer: peer, speaking: session, isConnecting: isConnecting, pipe: pipe, limits: limits,
            poller: poller, tag: tag, accept: accept)
    }

    init(
        _ socket: StreamSocket, peer: PeerAddress, speaking session: any ConnectionSession, isConnecting: Bool,
        pipe: ExchangePipe?, limits: Limits, poller: Poller, tag: UInt64, accept: @escaping ([UInt8]) -> ExchangePipe?
    ) throws(TransportError) {
        (self.socket, self.peer, self.session, self.pipe) = (socket, peer, session, pipe)
        (self.limits, self.poller, self.tag, self.accept) = (limits, poller, tag, accept)
        phase = isConnecting ? .connecting : .handshake
        flow.interest.write = isConnecting
        if let limit = limits.unacknowledged { socket.limitUnacknowledged(to: limit) }
        try poller.add(socket.descriptor, tag: tag, wantsWrite: isConnecting)
        if !isConnecting { _ = self.session.handle(.start) }
    }

    /// Whether messages can be sent.
    public var isEstablished: Bool { phase == .established }

    /// The pipe of the exchange that the connection carries.
    public var carriedPipe: ExchangePipe? { pipe }

    /// The number of bytes that the system has not taken yet.
    public var unsentBytes: Int { flow.unsentBytes }

    // MARK: News

    /// Handles the events of the connection's descriptor.
    public func handle(_ ready: Poller.Ready) -> [Event] {
        var events: [Event] = []
        if phase == .connecting {
            guard ready.isWritable || ready.hasError else { return [] }
            if let error = socket.connectError() {
                pipe?.fail(error)
                events.append(.failed(error, nil))
                return close(events)
            }
            // The user has closed the exchange in the meantime, so no answer is needed.
            if pipe?.phase == .over { return close(events) }
            phase = .handshake
            apply(.start, &events)
        }
        if ready.hasError, flow.hasPeerEnded { return close(events) }
        if ready.hasError, pipe?.hasRoom == false {
            poller.remove(socket.descriptor)
            flow.isParked = true
        }
        if ready.isReadable || ready.hasError, phase != .gone { read(&events) }
        return settle(events)
    }

    /// Handles a signal of the pipe.
    public func hear(_ signal: ExchangePipe.Signal) -> [Event] {
        guard let pipe, phase != .gone else { return [] }
        switch signal {
        case .outgoing: break
        case .read:
            _ = pipe.takeRead()
            flow.isReadPaused = false
        case .closed:
            // The user has closed the exchange before it opened, so no answer is needed.
            if phase == .connecting || phase == .handshake { return close([]) }
            beginFarewell()
        }
        return settle([])
    }

    /// Queues a message of the owner. The owner checks `unsentBytes` to bound the queue.
    public func send(_ message: [UInt8]) {
        guard phase == .established, let writer else { return }
        if flow.unsentBytes == 0 { progress.noteSending() }
        flow.unsent += writer.frame(message)
    }

    /// Hands the messages of `send` to the system.
    public func flush() -> [Event] { phase == .gone ? [] : settle([]) }

    /// Ends the connection in order: sends the unsent bytes, then the end.
    public func end() -> [Event] {
        switch phase {
        case .gone: return []
        case .connecting, .handshake: return close([])
        case .established, .farewell:
            beginFarewell()
            return settle([])
        }
    }

    /// Closes the connection at once.
    public func abort() -> [Event] { phase == .gone ? [] : close([]) }

    // MARK: Time

    /// When the owner has to call `expire`.
    public var deadline: ContinuousClock.Instant? {
        switch phase {
        case .connecting: since + min(limits.connect ?? limits.handshake, limits.handshake)
        case .handshake: since + limits.handshake
        case .established: lookTime ?? lastProgress + limits.idle
        case .farewell: since + limits.linger
        case .gone: nil
        }
    }

    /// Ends the connection if its deadline has passed. The owner must first read the bytes that have arrived.
    public func expire(at now: ContinuousClock.Instant) -> [Event] {
        guard let deadline, deadline <= now else { return [] }
        if phase == .established, lookTime.take() != nil {
            var events: [Event] = []
            apply(.look, &events)
            return settle(events)
        }
        let error = phase == .established ? ExchangeError.closed : .noAnswer
        guard phase != .farewell else { return close([]) }
        pipe?.fail(error)
        return close([.failed(error, nil)])
    }

    private var lastProgress: ContinuousClock.Instant {
        pipe?.lastProgress ?? progress.last(hasUnsent: flow.unsentBytes > 0)
    }
}

// MARK: Bytes

extension StreamConnection {
    private func read(_ events: inout [Event]) {
        var bytes: [UInt8] = []
        var total = 0
        // One read can bring many small messages, so each read needs room in the pipe first.
        while total < Self.readBytesPerTurn, phase != .gone, !flow.hasPeerEnded, pipe?.hasRoom ?? true {
            bytes.removeAll(keepingCapacity: true)
            switch socket.read(into: &bytes) {
            case .moved(let count):
                total += count
                progress.noteReceiving()
                pipe?.noteReceiving()
                // Bytes that arrive after the farewell are read and dropped.
                if phase != .farewell { apply(.bytes(bytes), &events) }
            case .wouldBlock: return
            case .ended where !flow.isBroken:
                flow.hasPeerEnded = true
                if phase != .farewell { apply(.end(isReset: false), &events) }
            case .ended, .broken:
                flow.hasPeerEnded = true
                isResetUnheard = session.hasHeardNothing
                if phase != .farewell { apply(.end(isReset: !(isResetUnheard && followsReset)), &events) }
                flow.drop()
            }
        }
    }

    private func apply(_ input: SessionInput, _ events: inout [Event]) {
        var messages: [[UInt8]] = []
        for output in session.handle(input) {
            switch output {
            case .write(let bytes): flow.unsent += bytes
            case .established(let opening, let writer):
                phase = .established
                progress = Progress()
                self.writer = writer
                events.append(.established(opening: opening))
                if pipe == nil { pipe = accept(opening) }
                if let pipe, !pipe.open(prepare: { writer.frame($0) }) { beginFarewell() }
            case .message(let message): messages.append(message)
            case .ended(let isWhole):
                deliver(&messages, &events)
                pipe?.end(isWhole: isWhole)
                if isWhole { beginFarewell(isSaid: true) }
            case .failed(let error, let refusal, let reply):
                deliver(&messages, &events)
                pipe?.fail(error)
                flow.unsent += reply
                events.append(.failed(error, refusal))
                beginFarewell(isSaid: true)
            }
        }
        deliver(&messages, &events)
        if lookTime == nil, let delay = session.lookDelay { lookTime = .now + delay }
    }

    private func deliver(_ messages: inout [[UInt8]], _ events: inout [Event]) {
        guard !messages.isEmpty else { return }
        if let pipe {
            pipe.deliver(messages)
        } else {
            events += messages.map { .message($0) }
        }
        messages = []
    }

    /// Ends this side's direction first, then reads and drops bytes until the peer has ended its own. Closing a socket
    /// with unread bytes would reset the connection, and the peer might lose the last bytes that this side sent.
    /// `isSaid`: the peer needs no end mark.
    private func beginFarewell(isSaid: Bool = false) {
        guard phase != .farewell, phase != .gone else { return }
        takeOutgoing(limit: .max)
        if !isSaid, let writer { flow.unsent += writer.end() }
        flow.endsAfter = true
        phase = .farewell
        since = .now
    }

    private func takeOutgoing(limit: Int) {
        guard let pipe, phase == .established else { return }
        while flow.unsentBytes < limit, let outgoing = pipe.takeOutgoing(maxBytes: Self.writeBytes) {
            for frame in outgoing.frames { flow.unsent += frame }
            flow.batches.append((flow.unsent.count, outgoing.cost))
        }
    }

    /// Writes the pending bytes, reports the progress to the pipe, and updates the events that the poller waits for.
    private func settle(_ events: [Event]) -> [Event] {
        guard phase != .gone, phase != .connecting else { return events }
        var events = events
        let hadUnsent = flow.unsentBytes > 0
        while true {
            takeOutgoing(limit: Self.writeBytes)
            guard flow.unsentBytes > 0, write() else { break }
        }
        if hadUnsent, pipe == nil, phase == .established, flow.unsentBytes == 0 { events.append(.drained) }
        if flow.endsAfter, flow.unsentBytes == 0 {
            if flow.hasPeerEnded { return close(events) }
            flow.endsAfter = false
            socket.endWriting()
        } else if phase == .farewell, flow.hasPeerEnded, flow.unsentBytes == 0 {
            return close(events)
        }
        if let pipe, phase == .established { flow.isReadPaused = !pipe.hasRoom }
        let wanted = (
            read: !flow.hasPeerEnded && (phase != .established || !flow.isReadPaused), write: flow.unsentBytes > 0
        )
        if flow.isParked, wanted.read {
            guard (try? poller.add(socket.descriptor, tag: tag)) != nil else { return close(events) }
            (flow.isParked, flow.interest) = (false, (true, false))
        }
        if wanted != flow.interest {
            flow.interest = wanted
            poller.change(socket.descriptor, tag: tag, wantsRead: wanted.read, wantsWrite: wanted.write)
        }
        return events
    }

    /// Returns `false` when the system takes no more bytes now.
    private func write() -> Bool {
        switch socket.write(flow.unsent[flow.position...]) {
        case .moved(let count):
            progress.noteSending()
            pipe?.noteSending()
            let cost = flow.sent(count, keeping: Self.writeBytes)
            if cost > 0 { pipe?.didSend(cost: cost) }
            return true
        case .wouldBlock: return false
        case .ended, .broken:
            // The next read gives the error, after the bytes that arrived before it.
            flow.drop()
            flow.isBroken = true
            return false
        }
    }

    private func close(_ events: [Event]) -> [Event] {
        phase = .gone
        poller.remove(socket.descriptor)
        socket.close()
        pipe?.fail(.closed)
        return events + [.gone]
    }
}
