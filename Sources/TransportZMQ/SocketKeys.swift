import Keys
import Transport

/// The CURVE keys of all kinds of sockets, for one entry of the keyring.
struct SocketKeys {
    let entry: Keyring.Entry
    private let links: CurveKeys?
    private let broadcasts: CurveKeys?

    init(_ entry: Keyring.Entry, of cluster: ClusterName) {
        self.entry = entry
        links = entry.key.map { CurveKeys(linksWith: $0) }
        broadcasts = entry.key.map { CurveKeys(broadcastsWith: $0, of: cluster) }
    }

    var isSealed: Bool { links != nil }

    func isIn(_ ring: Keyring) -> Bool { ring.entries.contains(entry) }

    /// Gives a socket the keys for its kind. Throws `failed`.
    func secure(_ socket: ZMQSocket, as kind: SocketKind) throws(TransportError) {
        switch kind {
        case .router: try links?.secureServer(socket)
        case .dealer: try links?.secureClient(socket)
        case .publisher: try broadcasts?.secureServer(socket)
        case .subscriber: try broadcasts?.secureClient(socket)
        case .authenticator, .monitor: break
        }
    }

    /// Whether `publicKey` is the client key of this ZAP domain.
    func isClient(_ publicKey: [UInt8], in domain: [UInt8]) -> Bool {
        [links, broadcasts].contains { $0?.isClient(publicKey, in: domain) ?? false }
    }
}
