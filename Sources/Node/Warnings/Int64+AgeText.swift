internal import ACSStore

extension Int64 {
    /// These seconds in the largest unit that has passed twice.
    package var ageText: String {
        let units: [(seconds: Int64, noun: String)] = [(86_400, "day"), (3_600, "hour"), (60, "minute")]
        guard let unit = units.first(where: { self >= 2 * $0.seconds }) else {
            return self == 1 ? "1 second" : "\(self) seconds"
        }
        return "\(self / unit.seconds) \(unit.noun)s"
    }

    /// These milliseconds since 1970 as a timestamp of the API, in whole seconds.
    var dateText: String { Timestamp.format(self).prefix { $0 != "." } + "Z" }
}
