internal import ACSNodeConfiguration
internal import ACSCommands
internal import ACSREST
internal import ACSRuntime
internal import Logging
internal import NIOSSL

/// The CAs that may vouch for the server of `node.http.jwt.jwks_url`.
struct LoginTrust: Sendable {
    private static let setting: String = "node.http.jwt.jwks_ca"
    private static let variable: String = "SSL_CERT_FILE"
    private static let advice: String = "install the package ca-certificates, or set \(setting)"

    private var roots: [NIOSSLCertificate] = []
    private var includesSystem: Bool = true

    /// The CAs of the system.
    init() {}

    /// Those in `caFile` alone, or else those of the system and of `SSL_CERT_FILE`. Blocks.
    init(caFile: String?, _ files: CredentialFiles, _ logger: Logger) throws(UnusableFile) {
        if let caFile {
            let path: String = try files.locator.locate(caFile, key: Self.setting)
            roots = try TLSContext.certificates(path, key: Self.setting, files)
            includesSystem = false
        } else if let path = Environment[Self.variable] {
            // The variable may be meant for other programs, so it stops no start.
            do { roots = try TLSContext.certificates(path, key: Self.variable, files) } catch {
                logger.warning("\(error.description)")
            }
        }
    }

    /// Reads the system's certificates. Blocks.
    func makeContext() throws -> NIOSSLContext {
        var configuration: TLSConfiguration = .makeClientConfiguration()
        configuration.additionalTrustRoots = [.certificates(roots)]
        // The library fails without a reason on a system that has no certificates.
        if includesSystem, let context = try? NIOSSLContext(configuration: configuration) { return context }
        guard !roots.isEmpty else { throw CommandFailure("this system has no readable certificates: \(Self.advice)") }
        configuration.trustRoots = .certificates([])
        return try NIOSSLContext(configuration: configuration)
    }

    /// Why a server has given no answer, for the operator.
    func reason(_ error: any Error) -> String {
        if (error as? NIOSSLExtraError) == NIOSSLExtraError.failedToValidateHostname {
            return "the server's certificate is for another host than the URL names"
        }
        guard error is NIOSSLError || error is NIOSSLExtraError || error is BoringSSLError else {
            return NodeClient.reason(error)
        }
        if case .uncleanShutdown? = error as? NIOSSLError { return HTTPClient.Failure.closed.rawValue }
        // The library tells the cause of a failed handshake only as text.
        let text: String = "\(error)"
        if text.contains("WRONG_VERSION_NUMBER") { return "the server does not speak https" }
        guard text.contains("CERTIFICATE_VERIFY_FAILED") else { return "TLS failed: \(text)" }
        let place: String = includesSystem ? "of this system: \(Self.advice)" : "in \(Self.setting)"
        return "the server's certificate is not valid at this time, or leads to no CA \(place)"
    }
}
