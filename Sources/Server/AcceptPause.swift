internal import Glibc
internal import NIOCore

/// Pauses a listener when the system has no descriptor or no memory for another connection.
///
/// The connection keeps waiting in the listener's queue. Without the pause, the event loop would wake up for it again
/// and again: the library delays its next read, but does not stop listening. The handler must be the first in its
/// pipeline.
final class AcceptPause: ChannelDuplexHandler {
    typealias InboundIn = any Channel
    typealias InboundOut = any Channel
    typealias OutboundIn = Never
    typealias OutboundOut = Never

    private static let length: TimeAmount = .milliseconds(250)

    private let onPause: @Sendable (IOError) -> Void
    private var isPaused = false

    /// - Parameter onPause: called at the start of each pause, on the event loop.
    init(onPause: @escaping @Sendable (IOError) -> Void) { self.onPause = onPause }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        guard let failure = error as? IOError, [EMFILE, ENFILE, ENOBUFS, ENOMEM].contains(failure.errnoCode) else {
            return context.fireErrorCaught(error)
        }
        guard !isPaused, let options = context.channel.syncOptions else { return }
        isPaused = true
        onPause(failure)
        try? options.setOption(.autoRead, value: false)
        let pausing = NIOLoopBound((handler: self, options: options), eventLoop: context.eventLoop)
        context.eventLoop.scheduleTask(in: Self.length) {
            pausing.value.handler.isPaused = false
            // This also repeats the read that failed.
            try? pausing.value.options.setOption(.autoRead, value: true)
        }
    }

    func read(context: ChannelHandlerContext) {
        if !isPaused { context.read() }
    }
}
