package import ACSCluster
package import ACSReplicatedData
internal import ACSRuntime

/// The node's one time, as its `Timekeeper` has last decided it. Nothing else in a node reads the machine's clock.
///
/// Until the database is open, and without a node, the time is that of the machine's clock.
package final class HeldClock: Sendable {
    let engine = EngineClock()
    private let held = LockedBox(ClockHold.none)
    private let begun: LockedBox<Timekeeper?> = LockedBox(nil)
    private let reported: LockedBox<ClockState> = LockedBox(.alone)

    /// Follows the machine's clock until `begin`.
    package init() {}

    /// The node's time, since 1970.
    package var milliseconds: Int64 { reading.milliseconds }

    /// The node's time, and the time that has certainly come.
    package var reading: WallReading { held.value.reading(machineMilliseconds, at: engine.now) }

    /// Whether the node relies on its time.
    package var isConfirmed: Bool { held.value.isConfirmed }

    /// The last verdict on the machine's clock.
    package var state: ClockState { reported.value }

    /// The machine's clock, which may be wrong.
    package var machineMilliseconds: Int64 { WallClock.milliseconds() }

    func set(_ newHold: ClockHold) { held.value = newHold }

    func note(_ state: ClockState) { reported.value = state }

    /// Goes on from the time that the file remembers.
    @discardableResult
    func begin(after saved: SavedTime, stamps: HybridTime) -> Timekeeper {
        let keeper = Timekeeper(saved, stamps: stamps, clockMilliseconds: machineMilliseconds, at: engine.now)
        set(keeper.hold)
        begun.value = keeper
        return keeper
    }

    /// The one that `begin` has made, for the part of the node that drives it.
    var timekeeper: Timekeeper { begun.value ?? begin(after: SavedTime(), stamps: .zero) }
}
