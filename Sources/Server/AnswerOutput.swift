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

    init(unsent: SharedRoom.Share) { self.unsent = unsent }

    /// Writes without a flush. `taken` is called when the system has taken the body; not for the end of a short answer.
    func write(
        _ head: HTTPResponse?, _ body: ByteBuffer?, isEnd: Bool, to context: ChannelHandlerContext,
        taken: @escaping () -> Void
    ) {
        (isWithinAnswer, hasAnswered) = (!isEnd, hasAnswered || isEnd)
        if let head {
            smallBytes += Self.headBytes
            context.write(ConnectionHandler.wrapOutboundOut(.head(head)), promise: nil)
        }
        guard let body else { return }
        smallBytes += body.readableBytes
        let bytes = smallBytes >= SharedRoom.minimumBytes ? smallBytes : 0
        smallBytes -= bytes
        let share: SharedRoom.Share = unsent.of(user: userPlace?.user)
        share.add(bytes)
        let promise = bytes > 0 || !isEnd ? context.eventLoop.makePromise(of: Void.self) : nil
        context.write(ConnectionHandler.wrapOutboundOut(.body(body)), promise: promise)
        promise?.futureResult.assumeIsolated().whenComplete { _ in
            share.give(bytes)
            taken()
        }
    }

    /// Calls `body` when the system has taken all answers so far. Only for HTTP/1.
    func whenSent(_ context: ChannelHandlerContext, _ body: @escaping (Result<Void, any Error>) -> Void) {
        let sent = context.eventLoop.makePromise(of: Void.self)
        sent.futureResult.assumeIsolated().whenComplete(body)
        // An empty part writes nothing. Its promise succeeds after all earlier writes.
        context.writeAndFlush(ConnectionHandler.wrapOutboundOut(.body(ByteBuffer())), promise: sent)
    }

    func suspend(_ writer: CheckedContinuation<Void, any Error>) { self.writer = writer }

    func resume(throwing error: (any Error)? = nil) {
        writer.take()?.resume(with: error.map { .failure($0) } ?? .success(()))
    }
}
