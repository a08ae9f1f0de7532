internal import NIOCore
import Transport
import TransportKit

/// Runs the session of one connection on its event loop: passes bytes to the session, messages to the connection, and
/// answers to the peer.
final class ExchangeHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    /// The events that the hub gets from a connection.
    struct Callbacks: Sendable {
        var established: @Sendable (MessageChannel, ExchangeConnection) -> Void
        var refused: @Sendable (Refusal) -> Void
        var replayed: @Sendable () -> Void
    }

    private var session: ExchangeSession
    private let connection: ExchangeConnection
    private let callbacks: Callbacks
    private var isOver = false
    private var look: Scheduled<Void>?

    init(session: ExchangeSession, connection: ExchangeConnection, callbacks: Callbacks) {
        self.session = session
        self.connection = connection
        self.callbacks = callbacks
    }

    func channelActive(context: ChannelHandlerContext) {
        // When the dialled port of this host is also the port dialled from, TCP connects the socket to itself.
        if let local = context.localAddress, local == context.remoteAddress {
            connection.fail(.refused)
            return
        }
        handle(session.start(), context)
        context.read()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        connection.noteBytes()
        // Bytes that arrive after the user has closed are read and dropped.
        guard !isOver, !connection.isClosing else { return }
        handle(unwrapInboundIn(data).withUnsafeReadableBytes { session.receive($0) }, context)
        planLook(context)
    }

    /// Schedules `look`. See `ExchangeSession.lookDelay`.
    private func planLook(_ context: ChannelHandlerContext) {
        guard look == nil, !isOver, let delay = session.lookDelay else { return }
        look = context.eventLoop.assumeIsolated().scheduleTask(in: .nanoseconds(delay.wholeNanoseconds)) { [self] in
            look = nil
            guard !isOver, !connection.isClosing else { return }
            handle(session.look(), context)
            planLook(context)
        }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        if connection.wantsMore() { context.read() }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard let event = event as? ChannelEvent, event == .inputClosed else {
            return context.fireUserInboundEventTriggered(event)
        }
        if isOver || connection.isClosing {
            context.close(promise: nil)
        } else {
            handle(session.receiveEnd(), context)
        }
    }

    func channelInactive(context: ChannelHandlerContext) {
        look?.cancel()
        look = nil
        // An orderly end was already reported as `inputClosed`. If the session is still open, the connection was reset.
        handle(session.receiveEnd(isReset: true), context)
        connection.fail(.closed)
        context.fireChannelInactive()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        connection.fail(.closed)
        context.close(promise: nil)
    }

    private func handle(_ outputs: [ExchangeSession.Output], _ context: ChannelHandlerContext) {
        var messages: [[UInt8]] = []
        for output in outputs {
            if case .message(let message) = output {
                messages.append(message)
                continue
            }
            if !messages.isEmpty { connection.pipe.deliver(messages) }
            messages = []
            switch output {
            case .message: break
            case .write(let bytes): write(bytes, context)
            case .established(let channel, let writer):
                connection.open(writer)
                callbacks.established(channel, connection)
            case .replayed: callbacks.replayed()
            case .redial(let role):
                isOver = true
                connection.fail(redialAs: role)
            case .ended:
                // In memberlist's streams each direction ends separately. In this program's own formats an end
                // closes both.
                isOver = true
                connection.end(isWhole: !session.isMemberlistStream)
            case .failed(let error, let refusal, let reply):
                isOver = true
                if let refusal { callbacks.refused(refusal) }
                fail(error, reply: reply, context)
            }
        }
        if !messages.isEmpty { connection.pipe.deliver(messages) }
    }

    private func write(_ bytes: [UInt8], _ context: ChannelHandlerContext) {
        context.writeAndFlush(wrapOutboundOut(ByteBuffer(bytes: bytes)), promise: nil)
    }

    /// Sends the last answer before the connection is closed. Closing with unread bytes would reset the connection and
    /// lose the answer. Reading therefore continues until the peer closes, for 1 s at most.
    private func fail(_ error: ExchangeError, reply: [UInt8], _ context: ChannelHandlerContext) {
        guard !reply.isEmpty else { return connection.fail(error) }
        write(reply, context)
        let channel = context.channel
        context.close(mode: .output, promise: nil)
        let deadline = channel.eventLoop.scheduleTask(in: .seconds(1)) { channel.close(promise: nil) }
        channel.closeFuture.whenComplete { _ in deadline.cancel() }
        connection.fail(error, isChannelKept: true)
    }
}
