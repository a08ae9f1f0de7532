internal import NIOCore
internal import NIOSSL
internal import NIOTLS

/// Lets one port speak both TLS and clear HTTP. A handshake begins with the byte 22 (RFC 8446 §5.1), and no request does.
///
/// It puts the handler of TLS in its own place, or else reports a handshake without a protocol.
final class TLSDetector: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer

    private static let handshakeByte: UInt8 = 22

    private let tls: NIOSSLContext

    init(_ tls: NIOSSLContext) { self.tls = tls }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard let first = unwrapInboundIn(data).readableBytesView.first else { return }
        let pipeline: ChannelPipeline.SynchronousOperations = context.pipeline.syncOperations
        if first == Self.handshakeByte {
            do { try pipeline.addHandler(NIOSSLServerHandler(context: tls), position: .after(self)) } catch {
                return context.close(promise: nil)
            }
        } else {
            context.fireUserInboundEventTriggered(TLSUserEvent.handshakeCompleted(negotiatedProtocol: nil))
        }
        context.fireChannelRead(data)
        pipeline.removeHandler(context: context, promise: nil)
    }

    /// A balancer's check of the port sends nothing.
    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case .inputClosed? = event as? ChannelEvent { return context.close(promise: nil) }
        context.fireUserInboundEventTriggered(event)
    }
}
