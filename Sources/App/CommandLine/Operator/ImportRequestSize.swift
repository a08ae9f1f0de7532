internal import ACSAPIValues
internal import ACSOperations
internal import ACSREST

/// The size of an import's next request. It grows only while answers are quick, so that none times out on a slow line.
struct ImportRequestSize: Sendable {
    /// The last todo of a request comes on top of `bytes`.
    private static let reservedBytes: Int = 16 << 10
    /// Half of what any node accepts by default.
    private static let firstBytes: Int = HTTPLimits().maximumBodyBytes / 2

    /// A request is sent when it has this many bytes.
    private(set) var bytes: Int = firstBytes
    private var wasRefused: Bool = false

    /// A node takes at most one JSON value for 32 bytes of its limit, and a todo has five.
    var todoCount: Int { max(6_000, bytes / 160) }

    /// `advice`: the `max_bytes` of the answer, which nodes before 0.3.0 leave out.
    mutating func noteAnswer(toBytes sent: Int, after time: Duration, advice: Int64?) {
        guard let advice else { return }
        let growth: Int = wasRefused || time > .seconds(1) ? 0 : time > .milliseconds(250) ? 2 : 8
        let limit: Int = min(max(0, Int(clamping: advice)), Operation.maximumImportBytes)
        bytes = min(limit - Self.reservedBytes, max(bytes, sent * growth))
        // Commits take longer as the file grows, and one of 4 s counts as a hanging disk.
        if time > .seconds(2) { bytes = min(bytes, max(sent / 2, Self.firstBytes)) }
        if time > .seconds(10) { bytes = min(bytes, sent / 2) }
    }

    /// An older node, or a proxy, has a lower limit.
    mutating func noteRefusal(ofBytes sent: Int) { (bytes, wasRefused) = (min(bytes, sent / 2), true) }
}
