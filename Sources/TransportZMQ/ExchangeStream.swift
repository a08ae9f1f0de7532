internal import ACSZMQWire
import DequeModule
import Transport
import TransportKit

/// One exchange as the owner thread sees it: the pipe to the task that uses it, and the credit on the
/// wire. Confined to the owner thread.
///
/// Both directions are bounded. What the task sends waits in the pipe while `windowBytes` have not gone out. The peer
/// sends at most `windowBytes` beyond what was read here. Each frame counts its bytes and `frameCost`, so that many
/// small frames are bounded too.
final class ExchangeStream {
    /// Maximum unread data per direction. A larger message still passes, since its beginning may count as read.
    static let windowBytes = 256 * 1024
    /// Bytes that each data frame counts besides its own.
    static let frameCost = LinkMessage.frameCost
    /// Largest message.
    static let maxMessageBytes = 1024 * 1024
    /// Largest part of a message in one frame. A probe can go out between two parts.
    static let maxFragmentBytes = 32 * 1024
    /// Credit is returned in portions of at least this much.
    private static let creditBytes = windowBytes / 4

    struct Fragment {
        var bytes: [UInt8]
        var endsMessage: Bool
        var cost: Int { bytes.count + ExchangeStream.frameCost }
    }

    /// What is left to do on this side.
    enum State: Equatable {
        case live
        /// The user has closed the exchange and everything has gone out. The peer must be told.
        case isFlushed
        case isOver
    }

    /// Time limits of an exchange.
    struct Limits {
        /// Until the peer accepts the exchange.
        var answer: Duration
        /// Without progress.
        var idle: Duration
        /// From `close` until everything has gone out.
        var linger: Duration
    }

    private struct Incoming {
        /// The beginning of an unfinished message, and how much of its cost counts as unread.
        var partial: [UInt8] = []
        var partialCost = 0
        /// Cost of what was read and not yet returned as credit.
        var readCost = 0
        /// Cost of what arrived and was not yet returned as credit.
        var heldCost = 0
    }

    private struct Outgoing {
        var messages = Deque<[UInt8]>()
        /// Bytes of the first message that have gone out.
        var sentOfFirst = 0
        var credit = ExchangeStream.windowBytes
    }

    let channel: Channel
    let pipe: ExchangePipe
    /// The number of the exchange on its link; `nil` without a link.
    var number: UInt32?
    private var incoming = Incoming()
    private var outgoing = Outgoing()
    private var closedAt: ContinuousClock.Instant?

    init(_ pipe: ExchangePipe, on channel: Channel) {
        self.pipe = pipe
        self.channel = channel
    }

    /// The pipe of a new exchange. `isOpen`: the peer opened the exchange, so no answer is awaited.
    static func makePipe(isOpen: Bool, owner: any ExchangePipeOwner) -> ExchangePipe {
        ExchangePipe(windowBytes: windowBytes, maxMessageBytes: maxMessageBytes, isOpen: isOpen, owner: owner)
    }

    // MARK: Beginning and end

    /// Whether the task that asked for the exchange still waits for it.
    var isOpening: Bool { pipe.phase == .opening }

    /// The peer has accepted. Returns `false` when the task no longer waits.
    func opened() -> Bool { pipe.open() }

    /// Ends the exchange with an error. What arrived before can still be received.
    func fail(_ error: ExchangeError) { pipe.fail(error) }

    /// The peer neither sends nor reads any more. What arrived can still be received; an unfinished
    /// message makes the end a failure.
    func ended() { if incoming.partial.isEmpty { pipe.end() } else { pipe.fail(.closed) } }

    func look() -> State {
        switch pipe.phase {
        case .opening, .open: return .live
        case .closing:
            if closedAt == nil { closedAt = .now }
            return outgoing.messages.isEmpty && !pipe.hasOutgoing ? .isFlushed : .live
        case .over: return .isOver
        }
    }

    /// The error with which the exchange must end, if it has exceeded a limit.
    func stuck(at now: ContinuousClock.Instant, _ limits: Limits) -> ExchangeError? {
        switch pipe.phase {
        case .opening: return now - pipe.lastProgress >= limits.answer ? .noAnswer : nil
        case .closing: return now - (closedAt ?? now) >= limits.linger ? .closed : nil
        case .open, .over: return now - pipe.lastProgress >= limits.idle ? .closed : nil
        }
    }

    // MARK: What arrives

    /// Takes a part of a message. Returns `false` when the peer broke the protocol: the part is empty, or exceeds the
    /// credit or the maximum size of a message.
    func deliver(_ bytes: [UInt8], endsMessage: Bool) -> Bool {
        pipe.noteReceiving()
        let cost = bytes.count + Self.frameCost
        guard !bytes.isEmpty, incoming.heldCost + cost <= Self.windowBytes + Self.frameCost,
            incoming.partial.count + bytes.count <= Self.maxMessageBytes
        else { return false }
        incoming.heldCost += cost
        incoming.partialCost += cost
        if endsMessage {
            let message = incoming.partial.isEmpty ? bytes : incoming.partial + bytes
            pipe.deliver(message, cost: incoming.partialCost)
            incoming.partial = []
            incoming.partialCost = 0
        } else {
            incoming.partial += bytes
            releasePartial()
        }
        return true
    }

    /// Counts the beginning of an unfinished message as read while nothing else is unread. Otherwise a message larger
    /// than the window could never arrive whole.
    private func releasePartial() {
        guard incoming.partialCost > 0, pipe.tellOnceRead() else { return }
        incoming.readCost += incoming.partialCost
        incoming.partialCost = 0
    }

    /// The user has read something.
    func noteRead() { releasePartial() }

    /// The cost of what was read since the last call, once it is worth a credit message.
    func takeCredit() -> Int? {
        if incoming.readCost < Self.creditBytes {
            incoming.readCost += pipe.takeRead(atLeast: Self.creditBytes - incoming.readCost)
        }
        guard incoming.readCost >= Self.creditBytes, pipe.phase == .open else { return nil }
        defer { incoming.readCost = 0 }
        incoming.heldCost -= incoming.readCost
        return incoming.readCost
    }

    // MARK: What is sent

    /// The peer has read `bytes` of cost. Returns `false` when that is more than was sent.
    func grant(_ bytes: Int) -> Bool {
        outgoing.credit += bytes
        return outgoing.credit <= Self.windowBytes
    }

    /// The next part to send, with a cost of at most `limit`; `nil` without data or credit.
    func takeFragment(limit: Int) -> Fragment? {
        if outgoing.messages.isEmpty, let taken = pipe.takeOutgoing(maxBytes: Self.maxFragmentBytes) {
            outgoing.messages.append(contentsOf: taken.frames)
        }
        guard let first = outgoing.messages.first else { return nil }
        let rest = first.count - outgoing.sentOfFirst
        let room = min(limit, outgoing.credit) - Self.frameCost
        // A part has at least 4 KiB, or the rest of the message. The peer returns credit for a quarter of the window at
        // once, so room for that comes.
        guard room >= min(rest, 4_096) else { return nil }
        let count = min(rest, room, Self.maxFragmentBytes)
        let endsMessage = count == rest
        let start = outgoing.sentOfFirst
        outgoing.credit -= count + Self.frameCost
        pipe.noteSending()
        if endsMessage {
            outgoing.messages.removeFirst()
            outgoing.sentOfFirst = 0
            pipe.didSend(cost: first.count + ExchangePipe.messageCost)
        } else {
            outgoing.sentOfFirst += count
        }
        let bytes = start == 0 && endsMessage ? first : Array(first[start..<(start + count)])
        return Fragment(bytes: bytes, endsMessage: endsMessage)
    }
}
