internal import ACSAPIValues
internal import ACSRuntime
internal import HTTPTypes
internal import HummingbirdCore
internal import NIOCore

/// A connection of HTTP/1, or a stream of HTTP/2, as its task sees it: requests come one at a time, and each gets an
/// answer.
final class ServedConnection: ServerChildChannelValue {
    typealias Respond = @Sendable (HeldRequests.Turn) async throws -> Response

    let channel: any Channel
    let isHTTP2: Bool
    private let executor: LoopExecutor
    private let handler: NIOLoopBound<ConnectionHandler>

    /// Adds the last handler to the pipeline. Call this on the channel's event loop. `http1` is `nil` for HTTP/2.
    init(_ channel: any Channel, limits: HTTPLimits, common: CommonRoom, date: HTTPDate, http1: HTTP1Rules?) throws {
        let handler = ConnectionHandler(channel, limits: limits, common: common, date: date, http1: http1)
        try channel.pipeline.syncOperations.addHandler(handler)
        (self.channel, self.isHTTP2) = (channel, http1 == nil)
        executor = .of(channel.eventLoop)
        self.handler = NIOLoopBound(handler, eventLoop: channel.eventLoop)
    }

    /// Answers requests until the connection has ended. A cancellation closes the connection.
    func serve(_ respond: Respond) async {
        await withTaskCancellationHandler {
            await LoopTurn.$loop.withValue(executor) {
                await withTaskExecutorPreference(executor) { await answerAll(respond) }
            }
        } onCancel: {
            // The close may wait for the client to take the last answer.
            onLoop { $0.dismissTask() }
            channel.close(promise: nil)
        }
    }

    /// See `ConnectionHandler.hold`. For the connection's task, before it answers.
    func hold(_ place: UserPlaces.Place) { onLoop { $0.hold(place) } }

    @concurrent private func answerAll(_ respond: Respond) async {
        while !Task.isCancelled, let turn = await withUnsafeContinuation({ task in onLoop { $0.waitForTurn(task) } }) {
            do {
                let response = try await respond(turn)
                let writer = Writer(connection: self, head: response.head, restBytes: response.body.contentLength)
                if turn.head.method == .head { writer.end() } else { try await response.body.write(writer) }
            } catch {
                onLoop { $0.abandon() }
            }
        }
    }

    @inline(__always)
    private func onLoop(_ body: @escaping @Sendable (ConnectionHandler) -> Void) {
        let loop = handler.eventLoop
        if loop.inEventLoop { body(handler.value) } else { loop.execute { [handler] in body(handler.value) } }
    }

    /// Sends one answer. The last piece of a known length goes together with the end, so a short answer is one write.
    private struct Writer: ResponseBodyWriter {
        let connection: ServedConnection
        /// `nil` once it is sent.
        var head: HTTPResponse?
        var restBytes: Int?
        var lastPiece: ByteBuffer?

        mutating func write(_ buffer: ByteBuffer) async throws {
            guard buffer.readableBytes > 0 else { return }
            restBytes? -= buffer.readableBytes
            guard restBytes != 0 else { return lastPiece = buffer }
            let head = head.take()
            try await withCheckedThrowingContinuation { writer in
                connection.onLoop {
                    $0.write(head, buffer, isEnd: false)
                    $0.waitForClient(writer)
                }
            }
        }

        consuming func finish(_ trailers: HTTPFields?) async throws { end() }

        func end() { connection.onLoop { [head, lastPiece] in $0.write(head, lastPiece, isEnd: true) } }
    }
}
