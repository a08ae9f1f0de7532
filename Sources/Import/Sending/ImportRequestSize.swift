internal import ACSAPIValues
internal import ACSOperations
internal import ACSREST

/// The size of an import's next request. It grows only while answers are quick, so that none times out on a slow line.
struct ImportRequestSize: Sendable {
    /// For the members around the rows.
    private static let reservedBytes: Int = 16 << 10
    /// Half of what any node accepts by default.
    private static let firstBytes: Int = HTTPLimits().maximumBodyBytes / 2

    /// The most bytes of rows in a request, unless it has only one.
    private(set) var bytes: Int
    /// Bounds the first request, which shows how quick the node is.
    private var rowCount: Int = 1_000
    private var wasRefused: Bool = false

    /// Every node with records takes 8 MiB of them.
    init(forRecords: Bool = false) { bytes = forRecords ? 384 << 10 : Self.firstBytes }

    /// Whether a request may have these rows. A node takes at most one JSON value for 32 bytes of its limit.
    func allows(rowCount: Int, bytes: Int, valueCount: Int) -> Bool {
        rowCount <= 1 || rowCount <= self.rowCount && bytes <= self.bytes && valueCount <= max(30_000, self.bytes / 32)
    }

    /// `advice`: the `max_bytes` of the answer.
    mutating func noteAnswer(toBytes sent: Int, after time: Duration, advice: Int64?) {
        guard let advice else { return }
        rowCount = .max
        let growth: Int = wasRefused || time > .seconds(1) ? 0 : time > .milliseconds(250) ? 2 : 8
        let limit: Int = min(max(0, Int(clamping: advice)), Operation.maximumImportBytes)
        bytes = min(limit - Self.reservedBytes, max(bytes, sent * growth))
        // Commits take longer as the file grows, and one of 4 s counts as a hanging disk.
        if time > .seconds(2) { bytes = min(bytes, max(sent / 2, Self.firstBytes)) }
        if time > .seconds(10) { bytes = min(bytes, sent / 2) }
    }

    /// A proxy has a lower limit.
    mutating func noteRefusal(ofBytes sent: Int) {
        bytes = min(bytes, sent / 2)
        wasRefused = true
    }
}
