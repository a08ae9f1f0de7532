import ACSTestSupport
import Foundation
import Glibc
import NIOConcurrencyHelpers
import Testing

@testable import ACSOperations
@testable import AutoClusterSync

@Suite("What signals to stop set off", .serialized, .timeLimit(.minutes(5)))
struct StopSignalsTests {
    private struct Seen: Sendable {
        var stop: [ContinuousClock.Instant] = []
        var exit: ContinuousClock.Instant?
    }

    private let seen = NIOLockedValueBox(Seen())
    private var stopCount: Int { seen.withLockedValue { $0.stop.count } }

    private func signals(_ number: Int32, limit: Duration) -> StopSignals {
        // Dispatch has a handler of its own later; a signal before that would end the process.
        signal(number) { _ in }
        return StopSignals([number], exitAfter: limit) { [seen] in seen.withLockedValue { $0.exit = $0.exit ?? .now } }
    }

    private func actions(drain: Duration = .zero) -> StopSignals.Actions {
        StopSignals.Actions(drain: { drain }, stop: { [seen] in seen.withLockedValue { $0.stop.append(.now) } })
    }

    /// Sends it until `condition` holds, since nobody tells from when on it is listened for.
    private func send(_ number: Int32, until condition: () -> Bool) async throws {
        try await eventually("signal \(number) is heard") {
            kill(getpid(), number)
            // Time to hear it: another one would hurry a drain.
            try await Task.sleep(for: .milliseconds(50))
            return condition()
        }
    }

    @Test("The stop begins at once, and the process ends when its limit is over, and not before")
    func limit() async throws {
        let signals = signals(SIGUSR2, limit: .milliseconds(200))
        signals.set(actions())
        #expect(!signals.isAsked && !signals.isStopping)
        let start = ContinuousClock.now
        try await send(SIGUSR2) { signals.isStopping }
        try await eventually("the process ends") { seen.withLockedValue { $0.exit != nil } }
        #expect(try #require(seen.withLockedValue { $0.exit }) - start >= .milliseconds(200))
        #expect(stopCount == 1)
    }

    @Test("A signal that came before anybody could act is acted on as soon as somebody can")
    func early() async throws {
        let signals = signals(SIGUSR2, limit: .seconds(60))
        try await send(SIGUSR2) { signals.isStopping }
        #expect(stopCount == 0)
        signals.set(actions())
        try await eventually("the stop begins") { stopCount == 1 }
    }

    @Test("A drain keeps the stop off until it is over, or until a second signal")
    func drain() async throws {
        let patient = signals(SIGUSR1, limit: .seconds(60))
        patient.set(actions(drain: .milliseconds(300)))
        let start = ContinuousClock.now
        // `send` repeats its signal, and a repetition would be the second one.
        patient.ask()
        try await eventually("the stop begins") { patient.isStopping }
        #expect(ContinuousClock.now - start >= .milliseconds(300))
        let hurried = signals(SIGUSR2, limit: .seconds(60))
        hurried.set(actions(drain: .seconds(3600)))
        hurried.ask()
        try await eventually("the drain begins") { hurried.isAsked }
        #expect(!hurried.isStopping)
        try await send(SIGUSR2) { hurried.isStopping }
    }
}
