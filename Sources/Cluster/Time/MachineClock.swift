internal import ACSReplicatedData
internal import Transport

/// The wall clock of this machine, as the engines' time shows its steps.
struct MachineClock: Sendable {
    /// No right clock shows a time before 2020.
    static let earliestMilliseconds: Int64 = 1_577_836_800_000

    /// Its reading at the engines' zero.
    private(set) var epoch: Int64
    /// Whether the node keeps to this clock, whatever other nodes say. Only a time source overrules it.
    private(set) var isTrusted: Bool
    /// Whether it has stepped since the start. Somebody has probably set it.
    private(set) var hasStepped: Bool = false
    /// Whether it was found wrong since the start.
    private(set) var wasWrong: Bool = false
    private var slewedAt: EngineInstant

    init(_ milliseconds: Int64, isTrusted: Bool, at now: EngineInstant) {
        epoch = Self.clamped(milliseconds) - now.wholeMilliseconds
        self.isTrusted = isTrusted
        slewedAt = now
    }

    /// A reading within the range of stamps.
    static func clamped(_ milliseconds: Int64) -> Int64 { min(max(milliseconds, 0), Stamp.maxMilliseconds) }

    func isPossible(at now: EngineInstant) -> Bool { epoch + now.wholeMilliseconds >= Self.earliestMilliseconds }

    /// Returns whether the clock has stepped. A drift of up to 1 ms a second is no step, but a standstill soon is.
    mutating func note(_ milliseconds: Int64, at now: EngineInstant) -> Bool {
        let change: Int64 = Self.clamped(milliseconds) - now.wholeMilliseconds - epoch
        guard abs(change) > WallReading.allowedSkewMilliseconds else {
            let seconds: Int64 = (now - slewedAt).components.seconds
            epoch += min(max(change, -seconds), seconds)
            slewedAt = slewedAt + .seconds(seconds)
            return false
        }
        epoch += change
        hasStepped = true
        noteWrong()
        return true
    }

    mutating func noteWrong() { (isTrusted, wasWrong) = (false, true) }

    mutating func trust() { isTrusted = true }
}
