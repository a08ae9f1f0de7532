internal import ACSReplication
internal import ACSRuntime

/// The wall clock of the store. Its time stays within the range that the core derives from the clocks of the cluster.
final class HeldClock: Sendable {
    let engine = EngineClock()
    private let hold = LockedBox(ClockHold.none)

    var reading: WallReading { hold.value.reading(WallClock.milliseconds(), at: engine.now) }

    func set(_ newHold: ClockHold) { hold.value = newHold }
}
