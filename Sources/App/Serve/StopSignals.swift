internal import ACSREST
internal import ACSRuntime
internal import Dispatch
internal import Glibc
internal import Transport

/// Handles SIGTERM and SIGINT, from the first moment of a node to the end of its process.
///
/// The handlers must exist from the first moment: process 1 of a container has no default action, so a signal without a
/// handler is lost.
///
/// - The first signal begins the drain, if there is one.
/// - The end of the drain, or a second signal, begins the stop.
/// - A stop that takes too long ends the process. This needs no thread of the tasks, which may all be busy. No data is
///   lost: acknowledged writes are on the disk, and the store reads its log when it is opened again.
///
/// `@unchecked Sendable`: all mutable state is accessed only on `queue`.
final class StopSignals: ProcessStop, @unchecked Sendable {
    /// The functions that a node runs at the signals.
    struct Actions: Sendable {
        /// The time for which the node goes on serving after the first signal. Called when that signal arrives.
        var drain: @Sendable () -> Duration = { .zero }
        /// Begins the stop. Called once.
        var stop: @Sendable () -> Void
    }

    private enum State {
        case running, draining, stopping
    }

    // A queue without a target of its own has threads besides those of the cooperative pool.
    private let queue = DispatchQueue(label: "stop", qos: .userInitiated)
    private let limit: Duration
    private let exit: @Sendable () -> Void
    private let asked = AtomicFlag()
    private let begun = AtomicFlag()
    private var sources: [any DispatchSourceSignal] = []
    private var state = State.running
    private var actions: Actions?

    /// - Parameter exit: called when the stop has taken `limit`.
    init(_ signals: [Int32] = [SIGTERM, SIGINT], exitAfter limit: Duration, exit: @escaping @Sendable () -> Void) {
        self.limit = limit
        self.exit = exit
        sources = signals.map { number in
            let source = DispatchSource.makeSignalSource(signal: number, queue: queue)
            source.setEventHandler { [weak self] in self?.signalled() }
            source.resume()
            return source
        }
    }

    deinit { for source in sources { source.cancel() } }

    /// Whether the node was told to stop; it may still drain.
    var isAsked: Bool { asked.isSet }
    /// Whether the stop has begun.
    var isStopping: Bool { begun.isSet }

    /// Sets the functions. If the stop has begun already, calls `stop` at once.
    func set(_ actions: Actions) {
        queue.async { [self] in
            self.actions = actions
            if state == .stopping { actions.stop() }
        }
    }

    /// Acts like a signal.
    func ask() { queue.async { [self] in signalled() } }

    private func signalled() {
        asked.set()
        switch state {
        case .running:
            let drain = actions?.drain() ?? .zero
            guard drain > .zero else { return begin() }
            state = .draining
            queue.asyncAfter(deadline: .now() + drain.inSeconds) { [weak self] in self?.begin() }
        case .draining: begin()
        case .stopping: break
        }
    }

    private func begin() {
        guard state != .stopping else { return }
        state = .stopping
        begun.set()
        queue.asyncAfter(deadline: .now() + limit.inSeconds, execute: exit)
        actions?.stop()
    }
}
