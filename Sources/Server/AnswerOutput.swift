internal import ACSOperations
internal import HTTPTypes
internal import NIOCore
internal import NIOHTTPTypes

/// The answers of one connection or stream on their way to the system. It counts their bytes in `CommonRoom.unsent`
/// until the system has taken them. For the connection's event loop. A class, since a write may call back
/// into the connection's handler.
final class AnswerOutput {
    /// The approximate size of an answer's header.
    private static let headBytes = 256

    private let unsent: SharedRoom.Share
    /// `nil` for HTTP/2.
    let http1: HTTP1Rules?
    /// That of the present request, if it has a JWT. The answer counts for that user.
    var userPlace: UserPlaces.Place?
    /// The bytes of answers that `unsent` does not count yet.
    private var smallBytes = 0
    /// The task, while it waits for the client to take more.
    private var writer: CheckedContinuation<Void, any Error>?
    /// Whether an answer has begun and not ended.
    private(set) var isWithinAnswer = false
    /// Whether any answer has ended.
    private(set) var hasAnswered = false

    init(unsent: SharedRoom.Share, http1: HTTP1Rules?) { (self.unsent, self.http1) = (unsent, http1) }

    /// Writes without a flush. The result completes when the system has taken the body. It is `nil` without a body, and
    /// for the end of a short answer.
    func write(
        _ head: HTTPResponse?, _ body: ByteBuffer?, isEnd: Bool, to context: ChannelHandlerContext
    ) -> EventLoopFuture<Void>? {
        (isWithinAnswer, hasAnswered) = (!isEnd, hasAnswered || isEnd)
        if head != nil { smallBytes += Self.headBytes }
        let promise: EventLoopPromise<Void>? = body.flatMap { count($0.readableBytes, isEnd: isEnd, context) }
        if let http1 {
            http1.write(head, body, isEnd: isEnd, to: context, promise: promise)
        } else {
            if let head { context.write(ConnectionHandler.wrapOutboundOut(.head(head)), promise: nil) }
            if let body { context.write(ConnectionHandler.wrapOutboundOut(.body(body)), promise: promise) }
        }
        return promise?.futureResult
    }

    /// Counts a part of a body until the promise completes.
    private func count(_ length: Int, isEnd: Bool, _ context: ChannelHandlerContext) -> EventLoopPromise<Void>? {
        smallBytes += length
        let bytes: Int = smallBytes >= SharedRoom.minimumBytes ? smallBytes : 0
        guard bytes > 0 || !isEnd else { return nil }
        smallBytes -= bytes
        let share: SharedRoom.Share = unsent.of(user: userPlace?.user)
        share.add(bytes)
        let promise: EventLoopPromise<Void> = context.eventLoop.makePromise()
        promise.futureResult.whenComplete { _ in share.give(bytes) }
        return promise
    }

    /// Flushes an answer that has ended. `sent` completes when the system has taken all of it.
    func finish(_ context: ChannelHandlerContext, sent: EventLoopPromise<Void>?) {
        if http1 == nil {
            context.write(ConnectionHandler.wrapOutboundOut(.end(nil)), promise: sent)
        } else if let sent {
            // An empty buffer writes nothing. Its promise succeeds after all earlier writes.
            context.write(HTTP1Rules.wrapOutboundOut(ByteBuffer()), promise: sent)
        }
        context.flush()
    }

    /// Calls `body` when the system has taken all answers so far. Only for HTTP/1.
    func whenSent(_ context: ChannelHandlerContext, _ body: @escaping (Result<Void, any Error>) -> Void) {
        let sent = context.eventLoop.makePromise(of: Void.self)
        sent.futureResult.assumeIsolated().whenComplete(body)
        finish(context, sent: sent)
    }

    func suspend(_ writer: CheckedContinuation<Void, any Error>) { self.writer = writer }

    func resume(throwing error: (any Error)? = nil) {
        writer.take()?.resume(with: error.map { .failure($0) } ?? .success(()))
    }
}
