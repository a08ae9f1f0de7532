internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSREST
internal import ACSRuntime
internal import ACSStore
internal import AutoClusterSyncNode
internal import Logging
internal import NIOSSL

/// The credentials of the REST API: certificate, key, CA of the clients, and tokens. They are read from files at the
/// start, and again at each `reload`.
struct HTTPCredentials: Sendable {
    /// `nil`: HTTP without TLS.
    let tls: LockedBox<NIOSSLContext>?
    let tokens: HTTPTokens
    /// `nil` if the settings have an admin token, or no node runs.
    let madeAdmin: MadeAdminToken?
    private let settings: Settings.HTTP
    private let logger: Logger
    private let files: CredentialFiles
    private let trust: LockedBox<LoginTrust>
    private let certificate: LockedBox<(validity: CertificateValidity, isTold: Bool)?>

    /// Blocks. Throws an error whose description is one sentence for the operator. `clock`: that of the node, if one runs.
    init(
        _ settings: Settings.HTTP, database: String = "", locator: FileLocator = FileLocator(),
        madeAdmin: MadeAdminToken? = nil, clock: HeldClock = HeldClock(), logger: Logger
    ) throws {
        self.settings = settings
        self.logger = logger
        self.madeAdmin = madeAdmin
        let files = CredentialFiles(locator: locator, logger: logger)
        self.files = files
        let loaded = try settings.tls.map { try Self.load($0, files, logger) }
        tls = loaded.map { LockedBox($0.context) }
        certificate = LockedBox(loaded.map { ($0.validity, false) })
        let trust: LockedBox<LoginTrust> = LockedBox(try Self.loadTrust(settings, files, logger))
        self.trust = trust
        let download: HTTPTokens.Download = { try await HTTPClient.download($0, maximumBytes: $1, trust: trust.value) }
        tokens = try HTTPTokens(
            settings, database: database, download: download, madeAdmin: madeAdmin.map { ($0.token, $0.path) },
            files: files, clock: clock, logger: logger)
    }

    /// Reads the files again, for later connections and requests. Files of TLS that cannot be used change nothing. A token
    /// that cannot be read is withdrawn. Blocks. It has logged the faults that it returns.
    @discardableResult
    func reload() -> ReloadResult {
        var reloaded: [String] = []
        var faults: [String] = []
        madeAdmin?.restoreFile()
        if let tls, let paths = settings.tls {
            do {
                let loaded = try Self.load(paths, files, logger)
                tls.value = loaded.context
                certificate.value = (loaded.validity, false)
                reloaded.append("certificate")
            } catch {
                faults.append("\(error)")
                noteFailure("\(error)")
            }
        }
        // The reload of the keys begins a fetch, which needs the new CAs.
        do { trust.value = try Self.loadTrust(settings, files, logger) } catch {
            faults.append("\(error)")
            noteFailure("\(error)")
        }
        for (name, run) in tokens.reloads {
            do {
                try run()
                reloaded.append(name)
            } catch {
                faults.append("\(error)")
                guard name != "jwt" else {
                    noteFailure("\(error)")
                    continue
                }
                logger.log(
                    .error, "Could not reload a file of API tokens: only its readable tokens stay valid",
                    [.reason: "\(error)"])
            }
        }
        return ReloadResult(reloaded: reloaded, faults: faults)
    }

    /// Logs that credentials were not reloaded and stay as they were.
    func noteFailure(_ reason: String) {
        logger.log(.error, "Could not reload: the previous files stay in use", [.reason: reason])
    }

    /// When the certificate in use ends, in seconds since 1970; `nil` without TLS.
    var certificateEnd: Int? { certificate.value?.validity.end }

    /// Warns once for each certificate that ends soon. `now`: seconds since 1970.
    func noteCertificateEnd(now: Int) {
        guard let (validity, isTold) = certificate.value, !isTold, validity.endsSoon(now) else { return }
        certificate.value = (validity, true)
        logger.log(
            .warning, "The certificate of node.http.tls ends soon: renew it, and send this process SIGHUP",
            [.date: Timestamp.format(Int64(validity.end) * 1_000)])
    }

    private static func loadTrust(_ settings: Settings.HTTP, _ files: CredentialFiles, _ logger: Logger) throws
        -> LoginTrust
    {
        guard case .url(let url)? = settings.jwt?.keys, url.hasPrefix("https:") else { return LoginTrust() }
        return try LoginTrust(caFile: settings.jwt?.caFile, files, logger)
    }

    private static func load(_ paths: Settings.TLSFiles, _ files: CredentialFiles, _ logger: Logger) throws
        -> TLSContext.Loaded
    {
        let loaded = try TLSContext.load(paths, from: files)
        for warning in loaded.warnings { logger.log(.warning, "Check the files of node.http.tls", [.reason: warning]) }
        return loaded
    }
}
