internal import ACSAPIValues
internal import ACSOperations
internal import HTTPTypes
internal import HummingbirdCore
internal import NIOCore
internal import NIOHTTP1
internal import NIOHTTP2
internal import NIOHTTPTypes
internal import NIOHTTPTypesHTTP2

/// The last handler of a connection of HTTP/1, or of a stream of HTTP/2. It hands one request at a time to the
/// connection's task, writes the answers, and decides when the connection ends.
///
/// - A request has its turn when the answer before it has ended and the client takes answers. Nothing is read while a
///   request waits behind another one.
/// - A connection without a request is closed after `idleTimeout`, and one whose client takes nothing after
///   `stallTimeout`.
/// - A request that makes no progress for `idleTimeout`, or is incomplete after `bodyTimeout`, ends with `tooSlow`. A
///   request without room ends with `crowded`. The reader of the body gets this problem, and answers with it.
/// - A connection is closed after its last answer, but not before the system has taken the whole answer. The rest of the
///   request is read and discarded for `lingerTimeout`: closing with unread bytes would take the answer from the client
///   (RFC 9112 §9.6).
final class ConnectionHandler: ChannelDuplexHandler {
    typealias InboundIn = HTTPRequestPart
    typealias OutboundIn = HTTPResponsePart
    typealias OutboundOut = HTTPResponsePart

    /// Comes up the pipeline for a request that no endpoint sees. It gets the last answer of the connection.
    struct Refusal: Error {
        var problem: Problem
        var isHead: Bool
    }

    /// Whether requests are still taken.
    private enum Input {
        case open
        /// The requests that are here get their answers, and then this one.
        case refused(Refusal)
        /// The requests that are here get their answers.
        case ended
        /// The last answer has begun.
        case over
    }

    private let limits: HTTPLimits
    private let date: HTTPDate
    private let isHTTP2: Bool
    private let executor: LoopExecutor
    /// `nil` for HTTP/2: `SecureChannel` tells the place of each stream.
    private let place: ConnectionPlace?
    private var context: ChannelHandlerContext?
    private var held: HeldRequests
    /// The connection's task, while it waits for a request.
    private var task: UnsafeContinuation<HeldRequests.Turn?, Never>?
    private let output: AnswerOutput
    private var watch: ConnectionWatch
    private var input = Input.open {
        didSet { if !isHTTP2 { context?.triggerUserOutboundEvent(InputValve.Shut(), promise: nil) } }
    }
    /// The method of the request that is being read; `nil`: the newest request was read to its end.
    private var reading: HTTPRequest.Method?
    private var isAnswering = false
    private var isReadDue = false
    private var hasClientClosed = false
    private var isShuttingDown = false

    /// `http1`: the handler before this one; `nil` for HTTP/2.
    init(_ channel: any Channel, limits: HTTPLimits, common: CommonRoom, date: HTTPDate, http1: HTTP1Rules?) {
        let isHTTP2: Bool = http1 == nil
        executor = .of(channel.eventLoop)
        (self.limits, self.date, self.isHTTP2) = (limits, date, isHTTP2)
        let place = (isHTTP2 ? channel.parent : channel).flatMap { common.places.place(of: $0) }
        self.place = isHTTP2 ? nil : place
        held = HeldRequests(
            share: common.requests.share(of: place?.network), maximumBodyBytes: limits.maximumBodyBytes,
            largerLimit: common.largerBodyLimit)
        output = AnswerOutput(unsent: common.unsent.share(of: place?.network), http1: http1)
        watch = ConnectionWatch(limits)
    }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        output.http1?.receiver = self
        setTimer(context)
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        self.context = nil
        output.http1?.receiver = nil
        watch.stop()
        dropRequests()
        output.userPlace = nil
        output.resume(throwing: ChannelError.ioOnClosedChannel)
        dismissTask()
    }

    // MARK: Requests

    /// Resumes `task` with the next request when its turn has come, or with `nil` when the connection has ended.
    func waitForTurn(_ task: UnsafeContinuation<HeldRequests.Turn?, Never>) {
        guard let context else { return task.resume(returning: nil) }
        self.task = task
        if held.count > 0 { goOn(context) }
    }

    /// Ends the task's wait for a turn, if it waits.
    func dismissTask() { task.take()?.resume(returning: nil) }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) { receive(unwrapInboundIn(data)) }

    func receive(_ part: HTTPRequestPart) {
        guard let context else { return }
        if case .end = part { reading = nil }
        switch (input, part) {
        case (.open, .head(let head)):
            reading = head.method
            guard held.begin(head) else { return refuseCrowded(context) }
            if held.count == 1 { place?.begin() }
            watch.noteMove(beginsRequest: held.count == 1)
        case (.open, .body(let buffer)):
            guard held.add(buffer) else { return endInput(.ended, Problem.crowded) }
            watch.noteMove()
        case (.open, .end):
            held.endBody(.success(()))
            if held.isNewestLast { input = .ended }
        case (.refused, _), (.ended, _), (.over, _): break
        }
    }

    /// A request gets its turn only now, so that a small body is there already.
    func channelReadComplete(context: ChannelHandlerContext) {
        // The streams of HTTP/2 share a handler, which is still delivering frames.
        if isHTTP2 { goOn(context) } else { executor.runTasks { goOn(context) } }
    }

    func read(context: ChannelHandlerContext) {
        if isFull { isReadDue = true } else { context.read() }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if let refusal = error as? Refusal {
            endInput(.refused(refusal), error)
        } else if error is HTTPParserError {
            endInput(.refused(Refusal(problem: .unreadable, isHead: reading == .head)), error)
        } else {
            endInput(.ended, error)
        }
        goOn(context)
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case .inputClosed? = event as? ChannelEvent {
            hasClientClosed = true
            endInput(.ended, ChannelError.inputClosed)
        } else if event is ChannelShouldQuiesceEvent {
            isShuttingDown = true
        }
        goOn(context)
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        guard context.channel.isWritable else { return }
        output.resume()
        goOn(context)
    }

    private var isFull: Bool { held.count > 1 }

    /// There is no room even for the header of a request.
    private func refuseCrowded(_ context: ChannelHandlerContext) {
        guard isHTTP2 else { return input = .refused(Refusal(problem: .crowded, isHead: reading == .head)) }
        input = .over
        context.triggerUserOutboundEvent(NIOHTTP2FramePayloadToHTTPEvent.reset(code: .refusedStream), promise: nil)
    }

    /// The reader of an unfinished body gets `error`.
    private func endInput(_ end: Input, _ error: any Error) {
        guard case .open = input else { return }
        input = end
        held.endBody(.failure(error))
    }

    private func dropRequests() {
        if held.count > 0 { place?.end() }
        held.endAll()
    }

    /// Takes the next step that the state allows.
    private func goOn(_ context: ChannelHandlerContext) {
        if !isAnswering, held.count > 0 {
            if task != nil, context.channel.isWritable, let turn = held.beginTurn() {
                isAnswering = true
                task.take()?.resume(returning: turn)
            }
        } else if !isAnswering {
            switch input {
            case .refused(let refusal):
                let answer = refusal.problem.lastAnswer(date: date.now)
                return write(answer, refusal.isHead ? nil : refusal.problem.json, isEnd: true)
            case .open where isShuttingDown, .ended: end(context)
            case .open, .over: break
            }
        }
        setTimer(context)
        guard isReadDue, !isFull else { return }
        isReadDue = false
        context.read()
    }

    // MARK: Answers

    /// Keeps the place until the present answer or the connection ends.
    func hold(_ userPlace: UserPlaces.Place) { if context != nil { output.userPlace = userPlace } }

    /// Sends the next parts of the present answer. `head` comes with the first call.
    func write(_ head: HTTPResponse?, _ body: ByteBuffer?, isEnd: Bool) {
        guard let context else { return }
        var head = head
        if head?.headerFields.value(of: .connection) == "close" {
            input = .over
            // HTTP/2 has no header `Connection` (RFC 9113 §8.2.2).
            if isHTTP2 { head?.headerFields[.connection] = nil }
        }
        let taken: EventLoopFuture<Void>? = output.write(head, body, isEnd: isEnd, to: context)
        taken?.assumeIsolated().whenComplete { _ in self.watch.noteMove() }
        guard isEnd else { return context.flush() }
        watch.noteMove(beginsRequest: true)
        var sent: EventLoopPromise<Void>?
        if case .over = input {
            dropRequests()
            sent = context.eventLoop.makePromise()
            sent?.futureResult.assumeIsolated().whenComplete { self.linger(context, after: $0) }
        }
        endTurn()
        output.finish(context, sent: sent)
        if self.context != nil { goOn(context) }
    }

    /// Resumes `writer` when the client takes more of the answer.
    func waitForClient(_ writer: CheckedContinuation<Void, any Error>) {
        guard let context, context.channel.isActive else {
            return writer.resume(throwing: ChannelError.ioOnClosedChannel)
        }
        if context.channel.isWritable { writer.resume() } else { output.suspend(writer) }
    }

    /// The present request gets no answer, or only a part of it. A body that cannot be read is answered by its refusal.
    func abandon() {
        guard let context else { return }
        // The last bytes of a broken answer may give the reason.
        if output.isWithinAnswer, !isHTTP2, context.channel.hasUnsentBytes {
            return closeWhenSent(context, promise: nil)
        }
        guard case .refused = input, held.count == 1, !output.isWithinAnswer else { return context.close(promise: nil) }
        endTurn()
        goOn(context)
    }

    private func endTurn() {
        isAnswering = false
        output.userPlace = nil
        if held.count == 1 { place?.end() }
        held.end()
    }

    // MARK: The end

    /// All requests have their answers, and no more are taken.
    private func end(_ context: ChannelHandlerContext) {
        input = .over
        // A stream ends by itself when the client has ended its request and taken the answer.
        guard !isHTTP2 else { return output.hasAnswered && reading == nil ? () : context.close(promise: nil) }
        if isShuttingDown { return close(context: context, mode: .all, promise: nil) }
        output.whenSent(context) { self.linger(context, after: $0) }
    }

    /// A close between two answers waits until the system has taken the last one, for `lingerTimeout` at most.
    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        guard case .all = mode, !isHTTP2, !isAnswering, context.channel.hasUnsentBytes else {
            return context.close(mode: mode, promise: promise)
        }
        closeWhenSent(context, promise: promise)
    }

    private func closeWhenSent(_ context: ChannelHandlerContext, promise: EventLoopPromise<Void>?) {
        closeLater(context)
        output.whenSent(context) { _ in context.close(promise: promise) }
    }

    private func linger(_ context: ChannelHandlerContext, after lastAnswer: Result<Void, any Error>) {
        guard case .success = lastAnswer, !hasClientClosed, !isShuttingDown else { return context.close(promise: nil) }
        if isHTTP2 {
            // A stream ends by itself when both sides have finished. The server does not need the rest of this request
            // (RFC 9113 §8.1). Reading it would open the stream's window for nothing.
            guard reading != nil else { return }
            return context.triggerUserOutboundEvent(NIOHTTP2FramePayloadToHTTPEvent.reset(code: .noError), promise: nil)
        }
        closeLater(context)
        context.close(mode: .output, promise: nil)
    }

    private func closeLater(_ context: ChannelHandlerContext) {
        let timer = context.eventLoop.assumeIsolated().scheduleTask(in: limits.lingerTimeout) {
            context.close(promise: nil)
        }
        context.channel.closeFuture.whenComplete { _ in timer.cancel() }
    }

    // MARK: Time

    private var awaited: ConnectionWatch.Awaited {
        guard case .open = input else { return .nothing }
        if held.count == 0 { return .request }
        // If a request arrived before its turn, the server may not have read all of it yet.
        return held.count == 1 && reading != nil && !output.isWithinAnswer ? .body : .nothing
    }

    private func setTimer(_ context: ChannelHandlerContext) {
        guard self.context != nil, !watch.isWatching(for: awaited) else { return }
        watch.watch(for: awaited, on: context.eventLoop) { self.check(context) }
    }

    private func check(_ context: ChannelHandlerContext) {
        watch.stop()
        if watch.isStalled, isHTTP2 || held.count > 0 || context.channel.hasUnsentBytes {
            return context.close(promise: nil)
        }
        if watch.isLate(for: awaited) {
            guard held.count > 0 else { return context.close(promise: nil) }
            endInput(.ended, Problem.tooSlow)
        }
        setTimer(context)
    }
}
