internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSREST
internal import ACSRuntime
internal import ACSServer
internal import ACSStore
internal import AutoClusterSyncNode
internal import Glibc
internal import Keys
internal import Logging
internal import ServiceLifecycle
internal import Transport
internal import TransportKit
internal import UnixSignals

/// How long a node may take to finish requests and say farewell after it was told to stop.
private let shutdownLimit: Duration = .seconds(4)
/// How long the store may take after that. Then the process ends anyway.
private let closingLimit: Duration = .seconds(2)

extension StopSignals {
    /// The stop signals of a node. Make them before anything else.
    static func ofNode() -> StopSignals {
        StopSignals(exitAfter: shutdownLimit + closingLimit) {
            LineWriter.standardError.write(
                LogLine(level: .warning, message: "Stopped before all work was finished").text(for: .standardError))
            LineWriter.standardError.flush(within: .milliseconds(200))
            _exit(0)
        }
    }
}

/// Runs a node until SIGTERM or SIGINT. Throws an error whose description is one sentence for the operator. `reread`
/// gives the settings again, for each of `hangups`.
func serve(
    _ settings: Settings, _ signals: StopSignals, hangups: UnixSignalsSequence,
    reread: @escaping @Sendable () throws -> Settings
) async throws {
    if settings.hasSecrets { CoreDumps.forbid() }
    LoggingSystem.bootstrap { LineLogHandler(label: $0, writer: .standardError) }
    var logger = Logger(label: "auto-cluster-sync")
    logger.logLevel = settings.logLevel
    let tap: LogTap? = settings.rpc == nil ? nil : LogTap()
    if let tap {
        let base = LineLogHandler(label: logger.label, writer: .standardError, logLevel: settings.logLevel)
        logger.handler = TappedLogHandler(base, tap: tap)
    }
    logger.noteWarnings(of: settings)

    let (http, logging) = (settings.http, logger)
    let node: Node = Node(settings: settings, logger: logger)
    let credentials = try await Blocking.run {
        let path: String = settings.database.path
        let madeAdmin: MadeAdminToken? = http.adminTokens == nil ? MadeAdminToken(database: path, logger: logging) : nil
        return try HTTPCredentials(
            http, database: path, locator: settings.locator, madeAdmin: madeAdmin, clock: node.clock, logger: logging)
    }
    try await Blocking.run { [path = settings.database.path] in SQLiteProcess.keepTemporaryFiles(beside: path) }
    let parts = NodeParts(node, signals: signals)
    do {
        try await run(settings, credentials, parts, signals, tap, logger) { publish in
            ReloadService(
                parts: parts, credentials: credentials,
                declarations: DeclarationReload(parts.node, tokens: credentials.tokens, read: reread, publish: publish),
                signals: hangups)
        }
    } catch {
        await parts.node.close()
        throw error
    }
    await parts.node.close()
    logger.info("Stopped")
}

private func run(
    _ settings: Settings, _ credentials: HTTPCredentials, _ parts: NodeParts, _ signals: StopSignals, _ tap: LogTap?,
    _ logger: Logger, reload: (_ publish: @escaping @Sendable () -> Void) -> ReloadService
) async throws {
    let limits = try limits(settings.http.limits, logger)
    let tokens = credentials.tokens.general
    let pageWantsToken: Bool = tokens != nil || settings.http.hasCredentials && !settings.http.isLoopback
    let rest = NodeAPI(
        parts, tokens: credentials.tokens, limits: limits, certificateEnd: { credentials.certificateEnd },
        basePath: settings.http.basePath,
        pages: { [PageEndpoint(health: $0, wantsToken: pageWantsToken).endpoint, ClientScript.endpoint] })
    let waits: AddressWaits = parts.node.addressWaits
    let listener = Listener(
        for: "HTTP", key: "node.http.host", at: HostAndPort(host: settings.http.host, port: settings.http.port),
        waits: waits)
    let http = HTTPServer(
        rest.api, port: settings.http.port, limits: limits,
        tls: credentials.tls,
        browsers: settings.browserRules, tokens: tokens, unsent: rest.unsent, isTight: { Descriptors.isTight },
        observer: rest.observer, logger: logger,
        onListening: { port in
            let address = HostAndPort(host: settings.http.host, port: port)
            logger.log(.info, "Listening for HTTP", [.url: settings.http.url(address.forLocalClient)])
            logger.noteCutOffs(of: settings)
            let bound = HostAndPort(host: listener.boundHost, port: port)
            try? await Blocking.run { credentials.madeAdmin?.noteListening(at: bound) }
            listener.port.announce(port)
        })
    // Without a name, the library would describe each service by reflection, which takes a fifth of the start.
    var services: [ServiceGroupConfiguration.ServiceConfiguration] = [
        .init(service: reload { http.serve(rest.describe()) }, serviceName: "reload")
    ]
    var listeners = [listener.port]
    if let address = settings.http.adminAddress {
        let listener = Listener(for: "HTTP", key: "node.http.admin", at: address, waits: waits)
        listeners.append(listener.port)
        let admin = HTTPServer.admin(
            port: address.port, rest.probes, browsers: settings.adminBrowserRules,
            observer: rest.observer, logger: logger
        ) { port in
            let address = HostAndPort(host: address.host, port: port)
            logger.log(.info, "Listening for probes", [.url: "http://\(address.forLocalClient)"])
            listener.port.announce(port)
        }
        // This service comes before the others, so it ends after them.
        services.append(
            .init(
                service: HTTPService(server: admin, findHost: listener.host, limit: .milliseconds(200)),
                failureTerminationBehavior: .gracefullyShutdownGroup, serviceName: "probes"))
    }
    if let cluster = settings.cluster, let rpc = settings.rpc, let tap {
        let agent = SerfAgent(parts: parts, tap: tap, isEncrypted: !cluster.keyring.acceptsClear, logger: logger)
        let listener = Listener(for: "Serf's RPC", key: "node.transport.rpc_addr", at: rpc.address, waits: waits)
        let service = RPCService(settings: rpc, node: agent, listener: listener, logger: logger)
        listeners.append(listener.port)
        // This service ends after the node, so a monitor sees the farewell.
        services.append(
            .init(service: service, failureTerminationBehavior: .gracefullyShutdownGroup, serviceName: "rpc"))
    }
    var hooks: NodeHooks = rest.hooks
    hooks.onOpened = { credentials.madeAdmin?.noteDatabaseHeld() }
    let node = NodeService(settings: settings, parts: parts, listeners: listeners, hooks: hooks)
    services += [
        .init(service: node, successTerminationBehavior: .gracefullyShutdownGroup, serviceName: "node"),
        .init(
            service: HTTPService(
                server: http, findHost: listener.host, finishWrites: { await parts.node.finishWrites() },
                limit: .milliseconds(500)),
            failureTerminationBehavior: .gracefullyShutdownGroup,
            serviceName: "http"),
    ]
    // These services end before the server, which would wait for the readers.
    services += rest.services.map { .init(service: $0.service, serviceName: $0.name) }
    if let service = NotifyService(parts: parts) { services.append(.init(service: service, serviceName: "notify")) }
    var configuration = ServiceGroupConfiguration(services: services, logger: quiet(logger))
    configuration.maximumGracefulShutdownDuration = shutdownLimit
    let group = ServiceGroup(configuration: configuration)
    let drain = settings.http.drain
    signals.set(
        StopSignals.Actions(
            drain: {
                // A node that does not serve todos has no clients to wait for.
                guard drain > .zero, parts.isServing else { return .zero }
                logger.log(
                    .info, "Told to stop: serving on until clients have turned away", [.seconds: drain.inSeconds])
                return drain
            },
            stop: { Task { await group.triggerGracefulShutdown() } }))
    do {
        try await group.run()
    } catch {
        // The group cancels everything that still runs after the limit. That is no failure of a node that was told to
        // stop.
        guard signals.isStopping, !(error is HTTPServerError), !(error is StartError), !(error is StoreError)
        else {
            throw error
        }
        logger.warning("Stopped before all requests were finished")
    }
}

extension HostAndPort {
    /// A browser cannot open the address that stands for every interface.
    fileprivate var forLocalClient: Self {
        ["::", "0.0.0.0"].contains(host) ? Self(host: "localhost", port: port) : self
    }
}

/// The configured limits, with fewer connections if the process may not open enough files.
private func limits(_ configured: HTTPLimits, _ logger: Logger) throws(StartError) -> HTTPLimits {
    guard let share = OpenFiles.connectionShare else {
        throw StartError(
            "this process may open \(OpenFiles.limit) files, and a node needs \(OpenFiles.leastLimit) here: raise the limit (ulimit -n)"
        )
    }
    guard configured.maximumConnections > share else { return configured }
    logger.log(
        .warning, "This process may open too few files for node.http.limits.connections: fewer are let in",
        [.count: share])
    var limits = configured
    limits.maximumConnections = share
    return limits
}

/// A logger without the service group's own messages, which repeat those of the node.
private func quiet(_ logger: Logger) -> Logger {
    var logger = logger
    if logger.logLevel > .debug { logger.logLevel = .error }
    return logger
}
