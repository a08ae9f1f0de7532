package import ACSReplicatedData
package import Transport

/// A node's time, for all that read it between two decisions of its `Timekeeper`.
///
/// An *epoch* is the wall time at the engines' zero. It advances with the engines' time, which never steps. So a step of the
/// machine's clock changes nothing until the timekeeper has judged it.
package struct ClockHold: Hashable, Sendable {
    /// `nil`: the time is that of the machine's clock.
    var epoch: Int64?
    /// That of the time which has certainly come; `nil`: it is the time itself.
    var confirmedEpoch: Int64?
    /// See `WallReading.expiryLead`.
    var lead: Int64 = 0
    /// Whether the machine's clock shows the time.
    var usesClock: Bool = true
    /// See `WallReading.isAgreed`.
    var isAgreed: Bool = false
    /// Whether the node relies on its time. Otherwise it is only the best guess.
    package internal(set) var isConfirmed: Bool = false

    /// The machine's clock, of which nothing is confirmed. It holds until a node has read its `SavedTime`.
    package static let none = ClockHold(confirmedEpoch: -HybridTime.maxMilliseconds)

    /// The node's time. `clockMilliseconds`: the reading of the machine's clock.
    package func reading(_ clockMilliseconds: Int64, at now: EngineInstant) -> WallReading {
        let clock: Int64 = MachineClock.clamped(clockMilliseconds)
        let held: Int64 = epoch.map { $0 + now.wholeMilliseconds } ?? clock
        let time: Int64 = usesClock && abs(clock - held) <= WallReading.allowedSkewMilliseconds ? clock : held
        return WallReading(
            milliseconds: time, isAgreed: isAgreed, ownMilliseconds: clock,
            confirmedMilliseconds: confirmedEpoch.map { max($0 + now.wholeMilliseconds, 0) }, expiryLead: lead)
    }

    /// Whether the two differ by more than the drift of clocks explains (100 ms).
    func isFar(from other: ClockHold) -> Bool {
        func isFar(_ one: Int64?, _ other: Int64?) -> Bool {
            guard let one, let other else { return one != other }
            return abs(one - other) > 100
        }
        return (usesClock, isAgreed, isConfirmed) != (other.usesClock, other.isAgreed, other.isConfirmed)
            || isFar(epoch, other.epoch) || isFar(confirmedEpoch, other.confirmedEpoch) || isFar(lead, other.lead)
    }
}
