internal import ACSAPIValues
internal import ACSCommands
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSREST
internal import ACSRuntime
internal import Glibc
internal import NIOCore
internal import NIOSSL

/// The node of this host's `PackagedService`, for commands that name no other node.
///
/// The kernel vouches for this node: the service's user owns the listener. A certificate could not, since it may name
/// other hosts, have expired, or differ from its file until the next reload.
struct HostNode: Sendable {
    /// `nil` without such a service, or if this user cannot read its configuration.
    static let current: HostNode? = HostNode()

    private static let locator = FileLocator(
        configuration: PackagedService.configuration, workingDirectory: PackagedService.workingDirectory)

    private var http: Settings.HTTP
    private let hasFaults: Bool
    private let userID: uid_t

    private init?() {
        guard let userID = PackagedService.lastUserID,
            let found = Settings.HTTP.salvage(
                from: PackagedService.configuration, locator: Self.locator, transports: .current), found.http.port != 0
        else { return nil }
        self.userID = userID
        http = found.http
        hasFaults = found.hasFaults
        guard hasFaults else { return }
        // The fault may be in these very lines. The names are those of `init`.
        http.tokens = http.tokens ?? .file("tokens")
        http.adminTokens = http.adminTokens ?? .file("admin-tokens")
    }

    /// That of the REST API.
    var url: String { http.url(Self.reachable(HostAndPort(host: http.host, port: http.port))) + http.basePath }

    /// That of `node.http.admin`, if the REST API may refuse to tell the node's health.
    var probeURL: String? {
        let lacksToken: Bool = http.tokens != nil && Self.token(from: http.tokens) == nil
        guard let address = http.adminAddress, address.port != 0, lacksToken || http.tls?.clientCA != nil else {
            return nil
        }
        return "http://\(Self.reachable(address))"
    }

    /// The node's own certificate, if clients need one and its files are usable. `client_ca` may accept it.
    var identity: (chain: [NIOSSLCertificate], key: NIOSSLPrivateKey)? {
        guard var files = http.tls, files.clientCA != nil, let certificate = Self.readableFile(files.certificate),
            let key = Self.readableFile(files.key)
        else { return nil }
        files.certificate = certificate
        files.key = key
        files.clientCA = nil
        guard (try? TLSContext.load(files)) != nil else { return nil }
        return try? (NIOSSLCertificate.fromPEMFile(certificate), NIOSSLPrivateKey(file: key, format: .pem))
    }

    /// A sentence for the operator after a failure.
    var advice: String {
        "This command follows \(PackagedService.configuration)"
            + (hasFaults ? ", which has faults: see check-config." : ". Does the service run with the present files?")
    }

    /// The token that `operation` needs, if the connection leads to the service. Another listener may be asked only
    /// without a token, in plain HTTP and over loopback: otherwise this throws.
    func token(for operation: Operation, over channel: any Channel) throws -> String? {
        guard LocalListeners.owners(behind: channel) == [userID] else {
            if http.tls == nil, Self.reachable(HostAndPort(host: http.host, port: http.port)).isLoopback { return nil }
            throw CommandFailure("\(url) is not this host's service, since another user listens there; see --url")
        }
        let takesAdmin: Bool = operation.takesAdminToken || http.tokens == nil
        return (takesAdmin ? Self.token(from: http.adminTokens) : nil) ?? Self.token(from: http.tokens)
    }

    private static func token(from source: Settings.TokenSource?) -> String? {
        let token: AccessToken?
        switch source {
        case .token(let given)?: token = given
        case .file(let path)?:
            let file: SmallFile? = readableFile(path).flatMap {
                try? SmallFile($0, maximumBytes: AccessTokenFile.maximumBytes)
            }
            token = AccessTokenFile.validTokens(in: file?.bytes ?? []).first
        case nil: token = nil
        }
        return token.map { String(decoding: $0.bytes, as: UTF8.self) }
    }

    /// The content of a pipe is meant for the node.
    private static func readableFile(_ path: String) -> String? {
        let found: String = locator.places(of: path)[0]
        return ConfigurationFile.isPipe(found) || access(found, R_OK) != 0 ? nil : found
    }

    private static func reachable(_ address: HostAndPort) -> HostAndPort {
        ["::", "0.0.0.0"].contains(address.host) ? HostAndPort(host: "127.0.0.1", port: address.port) : address
    }
}
