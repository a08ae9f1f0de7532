internal import Logging
internal import NIOCore
internal import NIOHPACK
internal import NIOHTTP2

/// Adds `Transfer-Encoding: chunked` to a request of HTTP/2 whose body has no known length, as HTTP/1 does. So the code
/// that looks at a request need not know the version of HTTP. A client of HTTP/2 cannot send this header itself (RFC 9113
/// §8.2.2).
final class StreamGuard: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = HTTP2Frame.FramePayload
    typealias InboundOut = HTTP2Frame.FramePayload

    private var isHeadRead = false

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !isHeadRead, case .headers(var head) = unwrapInboundIn(data) else {
            return context.fireChannelRead(data)
        }
        isHeadRead = true
        if !head.endStream, !head.headers.contains(name: "content-length") {
            head.headers.add(name: "transfer-encoding", value: "chunked")
        }
        context.fireChannelRead(wrapInboundOut(.headers(head)))
    }
}

/// Closes an HTTP/2 connection in two cases:
///
/// - The client breaks the protocol, or a limit of `NIOHTTP2Handler`. That handler tells the client why, but does not
///   close the connection.
/// - The client has closed its side. It can open no window any more, so it could not receive its answers.
final class HTTP2ErrorGuard: ChannelInboundHandler {
    typealias InboundIn = HTTP2Frame

    private let logger: Logger

    init(logger: Logger) { self.logger = logger }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case .inputClosed? = event as? ChannelEvent {
            context.close(promise: nil)
        } else {
            context.fireUserInboundEventTriggered(event)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        logger.debug("HTTP/2 connection ended", metadata: ["reason": "\(error)"])
        context.close(promise: nil)
    }
}
