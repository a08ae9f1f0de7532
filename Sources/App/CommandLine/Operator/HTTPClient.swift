internal import Foundation
internal import NIOCore
internal import NIOHTTP1
internal import NIOPosix
internal import NIOSSL

/// Sends each request of HTTP/1.1 over a connection of its own. The commands need no more than that, and a general client
/// would add half a dozen modules to the build.
struct HTTPClient: Sendable {
    /// The server has sent no head of an answer.
    struct NoAnswer: Error { let cause: any Error }

    enum Failure: String, Error {
        case timeout = "read timeout"
        case closed = "remote connection closed"
        case invalidURL = "invalid url"
    }

    /// An answer whose body is still to be read.
    struct Response {
        fileprivate(set) var head: HTTPResponseHead = HTTPResponseHead(version: .http1_1, status: .ok)
        fileprivate var parts: NIOAsyncChannelInboundStream<HTTPClientResponsePart>.AsyncIterator
        fileprivate let channel: any Channel
        fileprivate let timeout: TimeAmount
        /// Whether the server runs on this machine.
        let isFromThisMachine: Bool

        /// `nil` at the end of the body. Do not call it again after that.
        mutating func nextPiece() async throws -> ByteBuffer? {
            if case .body(let piece) = try await nextPart() { piece } else { nil }
        }

        /// The time runs only while the caller waits, so a slow consumer causes no timeout.
        fileprivate mutating func nextPart() async throws -> HTTPClientResponsePart {
            let timer: Scheduled<Void> = channel.eventLoop.scheduleTask(in: timeout) { [channel] in
                channel.pipeline.fireErrorCaught(Failure.timeout)
            }
            defer { timer.cancel() }
            guard let part = try await parts.next(isolation: #isolation) else { throw Failure.closed }
            return part
        }
    }

    private typealias Connection = NIOAsyncChannel<HTTPClientResponsePart, HTTPClientRequestPart>

    /// `nil`: plain HTTP.
    let tls: NIOSSLContext?
    /// How long the server may be silent.
    let timeout: TimeAmount

    /// Closes the connection when `read` returns. Throws `NoAnswer`, or the error of a closure. `token` gives the
    /// bearer token for the open connection, before anything is sent.
    func send<Value>(
        _ method: HTTPMethod, _ url: String, headers: HTTPHeaders, body: ByteBuffer?,
        token: (any Channel) throws -> String?, _ read: (inout Response) async throws -> Value
    ) async throws -> Value {
        guard let parts = URLComponents(string: url), let host = parts.encodedHost else {
            throw NoAnswer(cause: Failure.invalidURL)
        }
        var head: HTTPRequestHead = HTTPRequestHead(
            version: .http1_1, method: method,
            uri: parts.percentEncodedPath + (parts.percentEncodedQuery.map { "?" + $0 } ?? ""), headers: headers)
        head.headers.add(name: "Host", value: host + (parts.port.map { ":\($0)" } ?? ""))
        if method != .GET { head.headers.add(name: "Content-Length", value: String(body?.readableBytes ?? 0)) }
        let connection: Connection
        do {
            connection = try await connect(
                to: host.filter { !"[]".contains($0) }, parts.port ?? (tls == nil ? 80 : 443))
        } catch { throw NoAnswer(cause: error) }
        var value: Value?
        try await connection.executeThenClose { inbound, _ in
            let channel: any Channel = connection.channel
            var response: Response = Response(
                parts: inbound.makeAsyncIterator(), channel: channel, timeout: timeout,
                isFromThisMachine: channel.staysOnThisMachine)
            do {
                if let bearer = try token(channel) {
                    head.headers.add(name: "Authorization", value: "Bearer " + bearer)
                }
            } catch _ where !channel.isActive {
                // A closed connection has no addresses to check. What has closed it is the cause, such as a fault of TLS.
                do { _ = try await response.nextPart() } catch { throw NoAnswer(cause: error) }
                throw NoAnswer(cause: Failure.closed)
            }
            // Nothing waits for the writes, since a refusal may come before the server has read the body.
            channel.write(HTTPClientRequestPart.head(head), promise: nil)
            if let body { channel.write(HTTPClientRequestPart.body(.byteBuffer(body)), promise: nil) }
            channel.writeAndFlush(HTTPClientRequestPart.end(nil), promise: nil)
            do {
                guard case .head(let head) = try await response.nextPart() else { throw Failure.closed }
                response.head = head
            } catch { throw NoAnswer(cause: error) }
            value = try await read(&response)
        }
        guard let value else { throw NoAnswer(cause: Failure.closed) }
        return value
    }

    private func connect(to host: String, _ port: Int) async throws -> Connection {
        // TLS takes no address as the name of a server. It then checks the certificate against the peer's address.
        let name: String? = (try? SocketAddress(ipAddress: host, port: port)) == nil ? host : nil
        return try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
            .connectTimeout(min(timeout, .seconds(10)))
            .connect(host: host, port: port) { [tls] channel in
                channel.eventLoop.makeCompletedFuture {
                    let pipeline: ChannelPipeline.SynchronousOperations = channel.pipeline.syncOperations
                    if let tls { try pipeline.addHandler(NIOSSLClientHandler(context: tls, serverHostname: name)) }
                    try pipeline.addHTTPClientHandlers()
                    return try Connection(wrappingChannelSynchronously: channel)
                }
            }
    }
}
