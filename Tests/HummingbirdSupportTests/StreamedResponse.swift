import NIOCore
import NIOHTTP1
import NIOPosix
import Testing

/// The answer to one request on a connection of its own. Its socket is not read beyond the head until `body` is called.
struct StreamedResponse {
    let head: HTTPResponseHead
    private let channel: any Channel
    private let parts: AsyncThrowingStream<ByteBuffer, any Error>

    private final class Receiver: ChannelInboundHandler, Sendable {
        typealias InboundIn = HTTPClientResponsePart

        let head = AsyncStream<HTTPResponseHead>.makeStream()
        let body = AsyncThrowingStream<ByteBuffer, any Error>.makeStream()

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            switch unwrapInboundIn(data) {
            case .head(let value):
                _ = context.channel.setOption(.autoRead, value: false)
                head.continuation.yield(value)
            case .body(let part): body.continuation.yield(part)
            case .end:
                body.continuation.finish()
                context.close(promise: nil)
            }
        }

        func channelInactive(context: ChannelHandlerContext) {
            head.continuation.finish()
            body.continuation.finish(throwing: ChannelError.eof)
        }
    }

    init(_ method: String, _ path: String, port: Int, body: String, headers: HTTPHeaders) async throws {
        let receiver = Receiver()
        let channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .channelInitializer { channel in
                channel.pipeline.addHTTPClientHandlers().flatMap { channel.pipeline.addHandler(receiver) }
            }
            .connect(host: "127.0.0.1", port: port).get()
        var request = HTTPRequestHead(version: .http1_1, method: .init(rawValue: method), uri: path, headers: headers)
        request.headers.add(name: "content-length", value: "\(body.utf8.count)")
        if !headers.contains(name: "host") { request.headers.add(name: "host", value: "127.0.0.1:\(port)") }
        channel.write(HTTPClientRequestPart.head(request), promise: nil)
        channel.write(HTTPClientRequestPart.body(.byteBuffer(ByteBuffer(string: body))), promise: nil)
        try await channel.writeAndFlush(HTTPClientRequestPart.end(nil)).get()
        let first = await receiver.head.stream.first { _ in true }
        head = try #require(first)
        (self.channel, parts) = (channel, receiver.body.stream)
    }

    /// Throws if the connection ends before the answer does.
    func body() -> AsyncThrowingStream<ByteBuffer, any Error> {
        _ = channel.setOption(.autoRead, value: true)
        return parts
    }
}
