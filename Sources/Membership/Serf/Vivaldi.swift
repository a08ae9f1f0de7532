internal import Transport

/// The measured round trips to members, and the network coordinates that follow from them.
///
/// The algorithm is Vivaldi with heights (Dabek et al. 2004, figure 3 and §5.4). The median filter and gravity come from
/// Ledlie et al. 2007, the adjustment from Lee et al. 2010. The constants are Serf's, since agents share the space.
struct Vivaldi: Sendable {
    /// The paper's c_c and c_e: the share of one sample in the position and in the error.
    private static let gain = 0.25
    private static let filterLength = 3
    private static let adjustmentLength = 20
    /// At this many seconds from the origin, gravity pulls by one second.
    private static let gravityRadius = 150.0
    /// A smaller number is no divisor.
    private static let tiny = 1e-6

    private(set) var own = Coordinate()
    private(set) var coordinates: [String: Coordinate] = [:]
    private var samples: [String: [Duration]] = [:]
    /// By how many seconds the latest round trips were longer than the plain distance.
    private var residuals: [Double] = []
    private var generator: SeededGenerator

    init(seed: UInt64) { generator = SeededGenerator(seed: seed) }

    /// The median of the last three round trips to a member.
    func roundTrip(to name: String) -> Duration? { samples[name].map { $0.sorted()[$0.count / 2] } }

    /// Whether each of the last three round trips to a member has taken this long.
    func isDistant(_ name: String, by time: Duration) -> Bool {
        samples[name]?.count { $0 >= time } == Self.filterLength
    }

    /// Notes the direct answer to a ping, and the coordinate in that answer.
    mutating func note(_ sample: Duration, to name: String, at other: Coordinate?) {
        samples[name] = samples[name, default: []].suffix(Self.filterLength - 1) + [sample]
        guard let other, let roundTrip = roundTrip(to: name) else { return }
        coordinates[name] = other
        follow(other, seconds: max(roundTrip / .seconds(1), Self.tiny))
        if !own.isValid { (own, residuals) = (Coordinate(), []) }
    }

    mutating func forget(_ name: String) { (samples[name], coordinates[name]) = (nil, nil) }

    private mutating func follow(_ other: Coordinate, seconds: Double) {
        let miss = seconds - own.distance(to: other)
        let share = Self.gain * own.error / max(own.error + other.error, Self.tiny)
        own.error = min(own.error + share * (abs(miss) / seconds - own.error), Coordinate.maxError)
        move(by: share * miss, awayFrom: other)

        residuals = residuals.suffix(Self.adjustmentLength - 1) + [seconds - own.plainDistance(to: other)]
        // Each end of a path corrects half of the mean.
        own.adjustment = residuals.reduce(0, +) / Double(2 * Self.adjustmentLength)

        let drift = own.distance(to: Coordinate()) / Self.gravityRadius
        move(by: -drift * drift, awayFrom: Coordinate())
    }

    private mutating func move(by seconds: Double, awayFrom other: Coordinate) {
        var direction = own.position - other.position
        // Two nodes at one place part in a random direction.
        if direction.length < Self.tiny { direction = .random(in: -1...1, using: &generator) }
        let height = own.height + other.height
        let step = seconds / (direction.length + height)
        own.position += direction * step
        own.height = max(own.height + height * step, Coordinate.minHeight)
    }
}
