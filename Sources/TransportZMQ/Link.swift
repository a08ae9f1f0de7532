internal import ACSZMQWire
import Transport
import TransportKit

/// One connection between a DEALER and a ROUTER, seen from either end: its exchanges, and what waits to be sent over
/// it. Confined to the owner thread.
///
/// Frames go out in this order: control frames of exchanges, unicasts of membership, unicasts of replication, then
/// parts of messages of exchanges, in turn. A probe therefore waits only for what libzmq and the kernel hold.
/// `LinkWindow` bounds that: replication and exchanges wait here for room in it, membership never waits.
final class Link {
    /// The address that the other node listens on.
    let address: PeerAddress
    /// When a frame last arrived over the link.
    var lastHeard = ContinuousClock.now
    private let socket: ZMQSocket
    /// The connection's routing id on the ROUTER's side; `nil` on the DEALER's.
    private let routingID: [UInt8]?
    private var streams = LinkStreams()
    private var window = LinkWindow()
    private var outbox: LinkOutbox
    /// Called once for each exchange that ends on this link.
    private let onStreamGone: (ExchangeStream) -> Void

    init(
        address: PeerAddress, socket: ZMQSocket, routingID: [UInt8]? = nil, tally: UnicastTally = UnicastTally(),
        onStreamGone: @escaping (ExchangeStream) -> Void = { _ in }
    ) {
        self.address = address
        self.socket = socket
        self.routingID = routingID
        self.onStreamGone = onStreamGone
        outbox = LinkOutbox(tally: tally)
    }

    // MARK: Sending

    /// Hands one frame to libzmq ahead of all that waits. On the ROUTER's side `unroutable`
    /// means that the connection is gone.
    func transmit(_ frame: [UInt8]) -> ZMQSocket.Outcome {
        if let routingID {
            let outcome = socket.send(routingID, hasMore: true)
            guard outcome == .sent else { return outcome }
        }
        return socket.send(frame)
    }

    func enqueue(_ message: LinkMessage) { outbox.append(message) }

    /// Returns how many older messages were dropped.
    func enqueue(unicast message: [UInt8], on channel: Channel, isRelay: Bool = false) -> Int {
        outbox.append(unicast: message, on: channel, isRelay: isRelay)
    }

    /// See `LinkOutbox.isOverwhelmed`.
    var isOverwhelmed: Bool { outbox.isOverwhelmed }

    /// Drops the unicasts that wait for a lost connection. Returns their number.
    func dropUnicasts() -> Int { outbox.dropUnicasts() }

    /// Takes the waiting unicasts of an attempt that never came up. This link must be new.
    func takeUnicasts(of failed: Link) { swap(&outbox, &failed.outbox) }

    /// Whether `pump` may have something to send.
    var hasWaiting: Bool { !outbox.isEmpty || streams.hasSending }

    /// Sends what waits until libzmq has no more room. `unroutable` and `failed` mean that the link is lost.
    func pump() -> ZMQSocket.Outcome {
        while let frame = outbox.nextFrame(in: window) ?? nextDataFrame() {
            window.noteSent(cost: frame.cost)
            let outcome = transmit(frame.bytes)
            guard outcome == .sent else {
                outbox.putBack(frame)
                return outcome
            }
        }
        return .sent
    }

    private func nextDataFrame() -> LinkOutbox.Frame? {
        while window.hasRoom(for: ExchangeStream.maxFragmentBytes), let (number, stream) = streams.nextSending() {
            if let fragment = stream.takeFragment(limit: LinkWindow.windowBytes) {
                // The next turn of this exchange comes after the others.
                streams.markSending(number)
                let message = LinkMessage.data(
                    exchange: number, endsMessage: fragment.endsMessage, bytes: fragment.bytes)
                return LinkOutbox.Frame(bytes: message.encoded(), cost: fragment.cost)
            }
            if stream.look() == .isFlushed {
                stream.pipe.finished()
                forget(number)
                return LinkOutbox.Frame(bytes: LinkMessage.end(exchange: number).encoded())
            }
        }
        return nil
    }

    // MARK: Exchanges

    var hasStreams: Bool { !streams.isEmpty }

    func stream(_ number: UInt32) -> ExchangeStream? { streams[number] }

    /// Adds an exchange that this node opened, under a free number.
    func add(_ stream: ExchangeStream) -> UInt32 { streams.add(stream) }

    /// Adds an exchange that the peer opened.
    func add(_ stream: ExchangeStream, number: UInt32) { streams.add(stream, number: number) }

    /// An exchange has changed: it may have data to send, credit to return or an end to report.
    func note(_ stream: ExchangeStream) {
        guard let number = stream.number else { return }
        stream.noteRead()
        tellCredit(of: stream, number)
        if stream.look() == .isOver {
            forget(number)
            enqueue(.reset(exchange: number, .closed))
        } else {
            streams.markSending(number)
        }
    }

    /// Ends an exchange and tells the peer.
    func reset(_ number: UInt32, _ error: ExchangeError) {
        streams[number]?.fail(error)
        forget(number)
        enqueue(.reset(exchange: number, .closed))
    }

    /// Ends all exchanges, since their connection ends.
    func failAll(_ error: ExchangeError) {
        for number in streams.allNumbers {
            streams[number]?.fail(error)
            forget(number)
        }
    }

    /// Whether an exchange has waited this long for the peer to accept it.
    func hasUnanswered(for time: Duration, at now: ContinuousClock.Instant) -> Bool {
        let limits = ExchangeStream.Limits(answer: time, idle: time, linger: time)
        return streams.allNumbers.contains {
            streams[$0].map { $0.isOpening && $0.stuck(at: now, limits) != nil } == true
        }
    }

    /// Ends exchanges without progress.
    func endStuck(at now: ContinuousClock.Instant, _ limits: ExchangeStream.Limits) {
        for number in streams.allNumbers {
            if let error = streams[number]?.stuck(at: now, limits) { reset(number, error) }
        }
    }

    private func forget(_ number: UInt32) {
        if let stream = streams.remove(number) { onStreamGone(stream) }
    }

    private func tellCredit(of stream: ExchangeStream, _ number: UInt32) {
        if let bytes = stream.takeCredit() { enqueue(.credit(exchange: number, bytes: UInt32(clamping: bytes))) }
    }

    // MARK: What arrives

    /// Handles a message that means the same on both ends of a link. Returns `false` for any other.
    func take(_ message: LinkMessage) -> Bool {
        switch message {
        case .ping: break
        case .arrived(let bytes): window.noteReport(bytes)
        case .data(let number, let endsMessage, let bytes): take(bytes, endsMessage: endsMessage, exchange: number)
        case .credit(let number, let bytes): take(credit: bytes, exchange: number)
        case .end(let number):
            streams[number]?.ended()
            forget(number)
        case .reset(let number, _):
            streams[number]?.fail(.closed)
            forget(number)
        case .hello, .welcome, .refusal, .unicast, .unicasts, .relays, .subscribed, .open, .accepted: return false
        }
        return true
    }

    /// Hands unicasts and relays to `traffic`. Returns `false` for any other message.
    func deliver(_ message: LinkMessage, to traffic: Traffic) -> Bool {
        func deliver(_ messages: [[UInt8]], _ delivery: Arrival.Delivery, on channel: Channel) {
            noteArrived(messages.reduce(0) { $0 + LinkMessage.packedOverheadBytes + $1.count })
            traffic.append(messages, from: address, delivery, on: channel)
        }
        switch message {
        case .unicast(let channel, let message):
            noteArrived(message.count)
            traffic.append(message, from: address, .unicast, on: channel)
        case .unicasts(let channel, let messages): deliver(messages, .unicast, on: channel)
        case .relays(let channel, let messages): deliver(messages, .broadcast(reachedEveryone: false), on: channel)
        default: return false
        }
        return true
    }

    /// A frame has arrived with `bytes` bytes behind its channel or flags.
    private func noteArrived(_ bytes: Int) {
        if let report = window.noteArrived(bytes) { enqueue(.arrived(bytes: report)) }
    }

    /// Takes a part of a message. A part for an exchange that is gone only counts as arrived.
    private func take(_ bytes: [UInt8], endsMessage: Bool, exchange number: UInt32) {
        noteArrived(bytes.count)
        guard let stream = streams[number] else { return }
        guard stream.deliver(bytes, endsMessage: endsMessage) else { return reset(number, .closed) }
        tellCredit(of: stream, number)
    }

    private func take(credit bytes: UInt32, exchange number: UInt32) {
        guard let stream = streams[number] else { return }
        guard stream.grant(Int(bytes)) else { return reset(number, .closed) }
        streams.markSending(number)
    }
}
