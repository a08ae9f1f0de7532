internal import ACSRuntime
internal import Transport

/// Wakes one task at an engine's next deadline, which may come nearer while the task sleeps.
///
/// One timer is set again and again. A cancelled `Task.sleep` would still wake two threads at its old deadline.
struct WakeTimer: Sendable {
    private let clock: EngineClock
    private let rings: BatchQueue<Void>
    private let timer: SystemTimer
    /// The end of the present wait, or of the next one.
    private var deadline = EngineInstant.zero

    init(clock: EngineClock) throws(SystemThread.Refused) {
        let rings = BatchQueue<Void>(maxCount: 1)
        self.clock = clock
        self.rings = rings
        timer = try SystemTimer { rings.append([()]) }
    }

    /// Sets the end of the next wait.
    mutating func arm(for deadline: EngineInstant) { self.deadline = deadline }

    /// Returns at the deadline, or when the task is cancelled. It may return earlier. It sets the timer on the caller's
    /// actor, so no `move` of that actor comes in between. It suspends also if the deadline has passed, since only
    /// another task of that actor may be able to move it.
    func wait() async {
        guard deadline > clock.now else { return await Task.yield() }
        setTimer()
        _ = await rings.next()
    }

    /// Moves the end of the present wait. A later end counts only if `mayPostpone`: an early wake costs one idle tick, and
    /// to set the timer costs a system call.
    mutating func move(to next: EngineInstant, mayPostpone: Bool) {
        let isPostponed: Bool = mayPostpone && next > deadline
        guard next < deadline || isPostponed else { return }
        deadline = next
        setTimer()
    }

    private func setTimer() { timer.set(nanoseconds: (deadline - clock.now).wholeNanoseconds) }
}
