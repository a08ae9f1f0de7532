internal import ACSRuntime

/// The period in which a certificate is valid, in seconds since 1970.
struct CertificateValidity: Sendable, Equatable {
    /// The longest time before the end at which the end counts as soon.
    private static let longestNotice = 7 * 86_400

    var start: Int
    var end: Int

    static var now: Int { Int(WallClock.milliseconds() / 1000) }

    func contains(_ now: Int) -> Bool { now >= start && now <= end }

    /// Whether the certificate should have been renewed: less than a week is left, or, for a short period, less than a
    /// tenth of it.
    func endsSoon(_ now: Int) -> Bool { now <= end && end - now < min(Self.longestNotice, (end - start) / 10) }
}
