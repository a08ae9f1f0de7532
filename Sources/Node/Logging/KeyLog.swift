internal import ACSCluster
internal import Logging
internal import Transport

/// Logs the events of the key engine.
struct KeyLog {
    /// The most warnings about lacking keys in a minute. In clear, strangers can cause them.
    private static let maxWarnings = 4

    private let logger: Logger
    private var warnings = RateWindow(every: .seconds(60))

    init(logger: Logger) { self.logger = logger }

    mutating func note(_ event: KeyEvent, at now: EngineInstant) {
        switch event {
        case .changed(let names):
            logger.log(.info, "The cluster keys have changed; the first one encrypts", [.keys: names.text])
        case .lacking(let key, let ring, let peer):
            guard warnings.take(of: Self.maxWarnings, at: now) else { return }
            logger.log(
                .error, "This node lacks the cluster key that a member encrypts with: repeat 'keys add' and 'keys use'",
                [.lackedKey: key, .keys: ring.text, .peerAddress: peer])
        case .memberLacking(let name, let key):
            logger.log(
                .warning,
                "A member lacks the cluster key that this node encrypts with: 'keys list' shows which node is behind",
                [.peerName: name, .lackedKey: key])
        }
    }
}
