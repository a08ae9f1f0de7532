internal import NIOCore

/// Discards the bytes of a connection of HTTP/1 once it takes no more requests. The handler stands before the decoder.
/// After an offer of another protocol, the decoder would keep all further bytes in memory.
final class InputValve: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer
    typealias OutboundIn = NIOAny

    /// Sent down the pipeline to shut the valve.
    struct Shut: Sendable {}

    private var isShut = false

    func channelRead(context: ChannelHandlerContext, data: NIOAny) { if !isShut { context.fireChannelRead(data) } }

    func triggerUserOutboundEvent(context: ChannelHandlerContext, event: Any, promise: EventLoopPromise<Void>?) {
        guard event is Shut else { return context.triggerUserOutboundEvent(event, promise: promise) }
        isShut = true
        promise?.succeed()
    }
}
