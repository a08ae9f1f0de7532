internal import class Foundation.NSLock
internal import NIOCore
import Transport
import TransportKit

/// One TCP connection on its event loop, and the pipe of the exchange that it carries.
///
/// Both directions are bounded: the pipe holds one window of unsent messages, and reading from the socket pauses while
/// one window of messages waits to be received.
///
/// `@unchecked Sendable`: `lock` guards `channel`, `linger`, `nextRole` and `isHeard`. Only the event loop uses the rest.
/// `channel` is removed before the event loop ends, and without it no work is given to the event loop.
final class ExchangeConnection: ExchangePipeOwner, @unchecked Sendable {
    /// Time limits of a connection.
    struct Timeouts: Sendable {
        var handshake: Duration
        var idle: Duration
        var linger: Duration
    }

    private static let partBytes = 64 * 1024

    let pipe = ExchangePipe(maxMessageBytes: ExchangeSession.maxMessageBytes)
    private let timeouts: Timeouts
    private let lock = NSLock()
    private var channel: (any NIOCore.Channel)?
    private var linger: Duration
    private var nextRole: ExchangeSession.Role?
    private var isHeard = false

    private var writer = FrameWriter.bare
    private var isReadingPaused = false
    private var isEndSent = false
    private var timer: Scheduled<Void>?

    init(timeouts: Timeouts) {
        self.timeouts = timeouts
        linger = timeouts.linger
        pipe.attach(to: self)
    }

    // MARK: From any thread

    /// The role for a second connection, when this one has failed after a knock.
    var redialRole: ExchangeSession.Role? { lock.withLock { nextRole } }

    /// Whether any byte has come from the peer.
    var hasHeard: Bool { lock.withLock { isHeard } }

    func hear(_ signal: ExchangePipe.Signal, from pipe: ExchangePipe) {
        lock.lock()
        defer { lock.unlock() }
        guard let channel else { return }
        switch signal {
        case .outgoing: channel.eventLoop.execute { self.flush(channel) }
        case .read: channel.eventLoop.execute { self.readOn(channel) }
        case .closed: channel.eventLoop.execute { self.farewell(channel) }
        }
    }

    /// Closes the exchange because the transport stops. `linger` is the time limit for sending the remaining messages.
    func close(linger: Duration) {
        lock.withLock { self.linger = linger }
        pipe.close()
    }
}

// MARK: On the event loop

extension ExchangeConnection {
    /// Sets the connection's channel and starts the time limit of the handshake.
    func attach(_ channel: any NIOCore.Channel) {
        lock.withLock { self.channel = channel }
        timer = channel.eventLoop.scheduleTask(in: .nanoseconds(timeouts.handshake.wholeNanoseconds)) {
            self.fail(.noAnswer)
        }
        // The user has closed the exchange before there was a channel.
        if pipe.phase == .over { fail(.closed) }
    }

    /// Bytes have come from the peer.
    func noteBytes() { lock.withLock { isHeard = true } }

    /// The handshake has succeeded.
    func open(_ writer: FrameWriter) {
        self.writer = writer
        timer?.cancel()
        guard pipe.open(prepare: { writer.frame($0) }) else { return fail(.closed) }
        planIdleCheck(in: timeouts.idle)
    }

    /// Whether the user has closed the exchange, so that arriving messages are dropped.
    var isClosing: Bool { pipe.phase == .closing || pipe.phase == .over }

    /// Whether to continue reading from the socket. If not, `readOn` restarts it when the user has received messages.
    func wantsMore() -> Bool {
        pipe.noteReceiving()
        isReadingPaused = !pipe.hasRoom
        return !isReadingPaused
    }

    /// The peer has ended its direction. Messages that arrived can still be received. With `isWhole` the peer does not
    /// receive any more either.
    func end(isWhole: Bool) {
        let isFinished = isWhole || pipe.phase == .closing
        pipe.end(isWhole: isFinished)
        if isFinished { currentChannel?.close(promise: nil) }
    }

    /// Ends the exchange with an error. Messages that arrived before can still be received. `isChannelKept`: the caller
    /// closes the channel.
    func fail(_ error: ExchangeError, isChannelKept: Bool = false) {
        timer?.cancel()
        timer = nil
        let channel = lock.withLock {
            defer { self.channel = nil }
            return self.channel
        }
        pipe.fail(error)
        if !isChannelKept { channel?.close(promise: nil) }
    }

    /// Ends the connection, and asks the dialler for a new one.
    func fail(redialAs role: ExchangeSession.Role) {
        lock.withLock { nextRole = role }
        fail(.closed)
    }

    /// Ends the exchange, which may rest on a removed key. An exchange in memberlist's encryption goes on, because it
    /// uses the current ring for each message.
    func noteKeyRemoval() {
        if case .encrypted = writer { return }
        fail(.closed)
    }

    private var currentChannel: (any NIOCore.Channel)? { lock.withLock { channel } }

    /// Writes the waiting messages. Those sent since the last round of the event loop share one write.
    private func flush(_ channel: any NIOCore.Channel) {
        guard let outgoing = pipe.takeOutgoing() else { return }
        write(outgoing.frames, to: channel).whenComplete { _ in self.pipe.didSend(cost: outgoing.cost) }
    }

    private func write(_ frames: [[UInt8]], to channel: any NIOCore.Channel) -> EventLoopFuture<Void> {
        var buffer = channel.allocator.buffer(capacity: frames.reduce(0) { $0 + $1.count })
        for frame in frames { buffer.writeBytes(frame) }
        // Writes in parts, so that each part that the system takes counts as progress.
        while buffer.readableBytes > Self.partBytes, let part = buffer.readSlice(length: Self.partBytes) {
            channel.write(part).whenSuccess { self.pipe.noteSending() }
        }
        return channel.writeAndFlush(buffer)
    }

    private func readOn(_ channel: any NIOCore.Channel) {
        _ = pipe.takeRead()
        guard isReadingPaused, pipe.hasRoom else { return }
        isReadingPaused = false
        channel.read()
    }

    /// The user has closed the exchange. Sends the remaining messages and then the end.
    private func farewell(_ channel: any NIOCore.Channel) {
        guard pipe.phase == .closing else { return fail(.closed) }
        guard !isEndSent else { return }
        isEndSent = true
        timer?.cancel()
        let hasEnded = pipe.hasPeerEnded
        // Ends this side's direction first, then reads and drops bytes until the peer has ended its own. Closing a
        // socket with unread bytes would reset the connection, and the peer might lose the last messages of this side.
        write((pipe.takeOutgoing()?.frames ?? []) + [writer.end()], to: channel).whenComplete { _ in
            if hasEnded { channel.close(promise: nil) } else { channel.close(mode: .output, promise: nil) }
        }
        isReadingPaused = false
        channel.read()
        let linger = lock.withLock { self.linger }
        timer = channel.eventLoop.scheduleTask(in: .nanoseconds(linger.wholeNanoseconds)) {
            channel.close(promise: nil)
        }
    }

    private func planIdleCheck(in time: Duration) {
        timer = currentChannel?.eventLoop.scheduleTask(in: .nanoseconds(time.wholeNanoseconds)) { self.checkIdle() }
    }

    private func checkIdle() {
        guard pipe.phase == .open else { return }
        let silent = ContinuousClock.now - pipe.lastProgress
        if silent >= timeouts.idle { fail(.closed) } else { planIdleCheck(in: timeouts.idle - silent) }
    }
}
