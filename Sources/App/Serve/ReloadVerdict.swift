internal import ACSRuntime
internal import AutoClusterSyncNode

/// The file through which a node tells `check-config` how a reload has ended, since a signal has no result.
///
/// The service empties the file before it sends SIGHUP.
struct ReloadVerdict: Sendable {
    /// Less than the 90 s after which systemd gives a reload up.
    static let patience: Duration = .seconds(80)
    private static let success: String = "reloaded\n"
    private static let maxBytes: Int = 64 << 10

    private let path: String

    /// `nil` outside of the service.
    init?() {
        guard let path = Environment["AUTO_CLUSTER_SYNC_RELOAD"] else { return nil }
        self.path = path
    }

    /// `faults` is empty after a success. If the file cannot be written, its reader gives up in the end.
    func write(_ faults: [String]) async {
        let text: String = faults.isEmpty ? Self.success : faults.joined(separator: "\n")
        try? await Blocking.run { try Array(text.utf8.prefix(Self.maxBytes)).replaceFile(at: path) }
    }

    /// Waits for the node, and returns its faults; `nil`: it has none, or does not tell.
    func faults() async throws -> String? {
        let end: ContinuousClock.Instant = .now + Self.patience
        while .now < end {
            guard let bytes = try? SmallFile(path, maximumBytes: Self.maxBytes).bytes else { return nil }
            if !bytes.isEmpty {
                return bytes.elementsEqual(Self.success.utf8) ? nil : String(decoding: bytes, as: UTF8.self)
            }
            try await Task.sleep(for: .milliseconds(20))
        }
        return "it is still at work after \(Self.patience.components.seconds) s, and its log will tell the result"
    }
}
