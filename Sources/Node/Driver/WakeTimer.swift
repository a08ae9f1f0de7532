internal import ACSRuntime
internal import Transport

/// Wakes one task at an engine's next deadline, which may come nearer while the task sleeps.
///
/// One timer is set again and again. A cancelled `Task.sleep` would still wake two threads at its old deadline.
struct WakeTimer: Sendable {
    private let clock: EngineClock
    private let rings: BatchQueue<Void>
    private let timer: SystemTimer

    init(clock: EngineClock) throws(SystemThread.Refused) {
        let rings = BatchQueue<Void>(maxCount: 1)
        self.clock = clock
        self.rings = rings
        timer = try SystemTimer { rings.append([()]) }
    }

    /// Moves the end of the present wait.
    func move(to deadline: EngineInstant) { timer.set(nanoseconds: (deadline - clock.now).wholeNanoseconds) }

    /// Returns at `deadline`, or when the task is cancelled. It may return earlier. It sets the timer on the caller's
    /// actor, so no `move` of that actor comes in between.
    func wait(until deadline: EngineInstant) async {
        guard deadline > clock.now else { return }
        move(to: deadline)
        _ = await rings.next()
    }
}
