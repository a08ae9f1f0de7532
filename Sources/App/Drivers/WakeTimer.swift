internal import Dispatch
internal import Transport

/// Wakes one task at an engine's next deadline, which may come nearer while the task sleeps.
///
/// One timer is set again and again. A cancelled `Task.sleep` would still wake two threads at its old deadline.
///
/// `@unchecked Sendable`: any thread may use a dispatch source.
final class WakeTimer: @unchecked Sendable {
    private let clock: EngineClock
    private let rings = BatchQueue<Void>(maxCount: 1)
    private let timer = DispatchSource.makeTimerSource()

    init(clock: EngineClock) {
        self.clock = clock
        timer.setEventHandler { [rings] in rings.append([()]) }
        timer.activate()
    }

    deinit { timer.cancel() }

    /// Moves the end of the present wait.
    func move(to deadline: EngineInstant) {
        timer.schedule(
            deadline: .now() + .nanoseconds(Int(clamping: max(.zero, deadline - clock.now).wholeNanoseconds)))
    }

    /// Returns at `deadline`, or when the task is cancelled. It may return earlier. It sets the timer on the caller's
    /// actor, so no `move` of that actor comes in between.
    func wait(until deadline: EngineInstant) async {
        guard deadline > clock.now else { return }
        move(to: deadline)
        _ = await rings.next()
    }
}
