internal import ACSOperations
internal import HTTPTypes
internal import NIOCore
internal import NIOHTTP1
internal import NIOHTTPTypes
internal import NIOHTTPTypesHTTP1

/// Adds the rules of HTTP/1 that the libraries leave out. It also converts requests to the types that all versions
/// share, and answers to bytes. It exchanges both with `ConnectionHandler` by calls, since the pipeline would box each part.
///
/// The connection closes after the answer, and the answer says so, in these cases:
///
/// - The client uses HTTP/1.0.
/// - The client asks for it, in any spelling (RFC 9112 §9.3).
/// - The client offers another protocol, or sends `CONNECT`. The decoder reads nothing more after that. Some clients
///   offer HTTP/2 with their first request, and would wait for ever for the answer to their second.
///
/// A client that sent `Expect: 100-continue` is told to send the body when the responder is about to read it (RFC 9110
/// §10.1.1).
///
/// A client that has gone looks like one that has closed only its sending side. So a list of records that is unanswered
/// soon after that gets `100 Continue`. A waiting client skips it (RFC 9110 §15.2). The system of one that has gone resets the
/// connection, which ends the work for it.
///
/// A request is refused if it names no host, several hosts or an invalid host, or has a transfer coding besides
/// `chunked` (RFC 9112 §3.2, §6.1). With HTTP/1.0 it may name no host.
final class HTTP1Rules: ChannelDuplexHandler, RemovableChannelHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    /// Sent down the pipeline by the responder when it is about to read the body of the request that is answered next.
    struct BodyWanted: Sendable {}

    /// A request whose answer has not ended.
    private struct Pending {
        /// Whether the version is not HTTP/1.1.
        var isOld: Bool
        var isHead: Bool
        var awaitsContinue: Bool
        /// Whether this is a list of records that can still get an interim answer.
        var mayBeProbed: Bool
    }

    private static let probeDelay: TimeAmount = .milliseconds(100)
    /// A longer part of a body is not copied into one buffer with its framing. Many clients may share its bytes.
    private static let maximumCopiedBytes: Int = 2 << 10
    /// Room for the length of a chunk, its line breaks, and the last chunk.
    private static let chunkBytes: Int = 32

    /// Takes the requests. It sets this property for as long as it is in the pipeline.
    var receiver: ConnectionHandler?
    /// The oldest first.
    private var pending = CircularBuffer<Pending>(initialCapacity: 4)
    private var isRefused = false
    /// Whether the body of the present answer is sent in chunks.
    private var isChunked: Bool = false

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !isRefused else { return }
        switch unwrapInboundIn(data) {
        case .head(let head): read(head, context)
        case .body(let buffer): receiver?.receive(.body(buffer))
        case .end: receiver?.receive(.end(nil))
        }
    }

    private func read(_ head: HTTPRequestHead, _ context: ChannelHandlerContext) {
        let fields = Fields(head.headers)
        let (isOld, isHead) = (head.version != .http1_1, head.method == .HEAD)
        var request: HTTPRequest
        do {
            try fields.check(isOld: isOld)
            request = try Self.convert(head, host: fields.host)
        } catch {
            isRefused = true
            let refusal = ConnectionHandler.Refusal(problem: error as? Problem ?? .unreadable, isHead: isHead)
            return context.fireErrorCaught(refusal)
        }
        if !head.isKeepAlive || isOld || fields.offersUpgrade || head.method == .CONNECT {
            request.headerFields[.connection] = "close"
        }
        pending.append(
            Pending(
                isOld: isOld, isHead: isHead, awaitsContinue: !isOld && fields.awaitContinue,
                mayBeProbed: !isOld && (isHead || head.method == .GET) && Self.isRecordList(request.path ?? "")))
        receiver?.receive(.head(request))
    }

    /// Whether the target is `/api/NAME`. Simple health probes take the first status line for the answer.
    static func isRecordList(_ target: String) -> Bool {
        let start: String.UTF8View = "/api/".utf8
        guard target.utf8.starts(with: start) else { return false }
        let name: Substring.UTF8View = target.utf8.dropFirst(start.count).prefix { $0 != UInt8(ascii: "?") }
        return !name.isEmpty && name.first != UInt8(ascii: "_") && !name.contains(UInt8(ascii: "/"))
    }

    /// The library parses each target as a URL, in case it names a host. A target that begins with a slash names none.
    private static func convert(_ head: HTTPRequestHead, host: String?) throws -> HTTPRequest {
        guard head.uri.utf8.first == UInt8(ascii: "/") else {
            var request = try HTTPRequest(head, secure: false, splitCookie: false)
            // The host of the target counts instead of the field `Host` (RFC 9112 §3.2.2).
            if let start = head.uri.firstRange(of: "://")?.upperBound {
                let authority = String(head.uri[start...].prefix { !"/?#".contains($0) })
                guard HostField.isSound(authority) else { throw Problem.unclearHost }
                request.authority = authority
            }
            return request
        }
        return HTTPRequest(
            method: try HTTPRequest.Method(head.method), scheme: "http", authority: host, path: head.uri,
            headerFields: HTTPFields(head.headers, splitCookie: false))
    }

    /// Writes the next parts of the present answer without a flush. A short answer becomes one buffer.
    func write(
        _ head: HTTPResponse?, _ body: ByteBuffer?, isEnd: Bool, to context: ChannelHandlerContext,
        promise: EventLoopPromise<Void>?
    ) {
        let length: Int = body?.readableBytes ?? 0
        let isCopied: Bool = length <= Self.maximumCopiedBytes
        var bytes: ByteBuffer = buffer(beginningWith: head, spareBytes: (isCopied ? length : 0) + Self.chunkBytes)
        if let body, length > 0 {
            if isChunked { bytes.writeString(String(length, radix: 16) + "\r\n") }
            if isCopied {
                bytes.writeImmutableBuffer(body)
            } else {
                if bytes.readableBytes > 0 { context.write(wrapOutboundOut(bytes), promise: nil) }
                // The last write carries the promise.
                if isChunked { context.write(wrapOutboundOut(body), promise: nil) }
                bytes = isChunked ? ByteBuffer() : body
            }
            if isChunked { bytes.writeStaticString("\r\n") }
        }
        if isEnd {
            // An answer to `HEAD` must not have a last chunk (RFC 9112 §6.3).
            let isHead: Bool = pending.popFirst()?.isHead == true
            if isChunked, !isHead { bytes.writeStaticString("0\r\n\r\n") }
        }
        if bytes.readableBytes > 0 || promise != nil { context.write(wrapOutboundOut(bytes), promise: promise) }
    }

    private func buffer(beginningWith head: HTTPResponse?, spareBytes: Int) -> ByteBuffer {
        guard let head else { return ByteBufferAllocator().buffer(capacity: spareBytes) }
        // The client needs no `100 Continue` once it gets the answer.
        if !pending.isEmpty {
            pending[pending.startIndex].awaitsContinue = false
            pending[pending.startIndex].mayBeProbed = false
        }
        let encoded: (bytes: ByteBuffer, isChunked: Bool) = HTTP1Encoder.encode(
            head, isOld: pending.first?.isOld == true, spareBytes: spareBytes)
        isChunked = encoded.isChunked
        return encoded.bytes
    }

    func triggerUserOutboundEvent(context: ChannelHandlerContext, event: Any, promise: EventLoopPromise<Void>?) {
        guard event is BodyWanted else { return context.triggerUserOutboundEvent(event, promise: promise) }
        promise?.succeed()
        guard pending.first?.awaitsContinue == true else { return }
        pending[pending.startIndex].awaitsContinue = false
        sendContinue(context)
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case .inputClosed? = event as? ChannelEvent, !pending.isEmpty {
            let timer: Scheduled<Void> = context.eventLoop.assumeIsolated().scheduleTask(in: Self.probeDelay) {
                if self.pending.first?.mayBeProbed == true { self.sendContinue(context) }
            }
            context.channel.closeFuture.whenComplete { _ in timer.cancel() }
        }
        context.fireUserInboundEventTriggered(event)
    }

    private func sendContinue(_ context: ChannelHandlerContext) {
        context.writeAndFlush(wrapOutboundOut(ByteBuffer(staticString: "HTTP/1.1 100 Continue\r\n\r\n")), promise: nil)
    }
}

/// The facts in a request's header that matter to the connection.
private struct Fields {
    private var hostCount = 0
    private var areHostsSound = true
    private var codings: [String] = []
    private(set) var host: String?
    private(set) var awaitContinue = false
    private(set) var offersUpgrade = false

    init(_ headers: HTTPHeaders) {
        for (name, value) in headers {
            // Most names have another length.
            switch name.utf8.count {
            case 4:
                guard name.lowercased() == "host" else { break }
                (host, hostCount) = (value, hostCount + 1)
                areHostsSound = areHostsSound && HostField.isSound(value)
            case 6: if name.lowercased() == "expect" { awaitContinue = value.lowercased() == "100-continue" }
            case 7: if name.lowercased() == "upgrade" { offersUpgrade = true }
            case 17: if name.lowercased() == "transfer-encoding" { codings.append(value.lowercased()) }
            default: break
            }
        }
    }

    /// Whether another coding stands before the final `chunked`. Without a final `chunked`, the end of the body would
    /// be unknown.
    private var haveUnknownCoding: Bool {
        let names = codings.joined(separator: ",").split(separator: ",").map { $0.filter { $0 != " " && $0 != "\t" } }
        return names.last == "chunked" && names.count > 1 && !names.dropLast().contains("chunked")
    }

    /// Throws the reason for which the request is refused. `isOld`: the version is not HTTP/1.1.
    func check(isOld: Bool) throws(Problem) {
        guard codings.isEmpty || (codings == ["chunked"] && !isOld) else {
            throw !isOld && haveUnknownCoding ? .unknownCoding : .unclearBody
        }
        guard areHostsSound, hostCount == 1 || (hostCount == 0 && isOld) else { throw .unclearHost }
    }
}
