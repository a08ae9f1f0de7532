internal import ACSAPIValues
internal import NIOCore

/// Closes a TLS connection from below TLS, where the close need not wait for the client. It does so when the handshake
/// takes too long, when the client takes nothing, when no bytes move any more, and on `Cut`. An `IdleStateHandler`
/// before it reports each `stallTimeout` in which no bytes moved.
final class TLSConnectionGuard: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    /// Sent down the pipeline to end the connection at once.
    struct Cut: Sendable {}

    private let limits: HTTPLimits
    private var deadline: Scheduled<Void>?
    private var isHandshaking = true
    private var stillTime = TimeAmount.zero

    init(limits: HTTPLimits) { self.limits = limits }

    /// Call this when the handshake is done, on the connection's event loop.
    func finishHandshake() {
        isHandshaking = false
        deadline?.cancel()
        deadline = nil
    }

    func handlerAdded(context: ChannelHandlerContext) {
        let context = NIOLoopBound(context, eventLoop: context.eventLoop)
        deadline = context.value.eventLoop.scheduleTask(in: limits.handshakeTimeout) {
            context.value.close(promise: nil)
        }
    }

    func handlerRemoved(context: ChannelHandlerContext) { finishHandshake() }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        stillTime = .zero
        context.fireChannelRead(data)
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        switch event {
        case is IdleStateHandler.IdleStateEvent:
            stillTime = stillTime + limits.stallTimeout
            // Other handlers end an idle connection before this time. If it is still open, its client has not done its
            // part.
            if stillTime > limits.idleTimeout || context.channel.hasUnsentBytes { context.close(promise: nil) }
        // During the handshake there is no request to finish.
        case is ChannelShouldQuiesceEvent where isHandshaking: context.close(promise: nil)
        default: context.fireUserInboundEventTriggered(event)
        }
    }

    func triggerUserOutboundEvent(context: ChannelHandlerContext, event: Any, promise: EventLoopPromise<Void>?) {
        if event is Cut {
            context.close(promise: promise)
        } else {
            context.triggerUserOutboundEvent(event, promise: promise)
        }
    }
}
