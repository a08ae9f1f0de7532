internal import ACSAPIValues
internal import ACSCommands
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSRuntime
internal import ArgumentParser
internal import AutoClusterSyncNode
internal import Glibc
internal import Logging
internal import TransportKit

/// Checks a configuration by the same code as a start.
struct CheckConfigCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "check-config", abstract: "Checks a configuration file without starting a node.",
        discussion: """
            Also reads the certificates, API tokens and other secrets that the file names. Binds no port and does not open the database, \
            so the node may be running. Flags beat the file, as for a node. The file of the Debian package is checked in \
            the service's directory, and for root as the service's user.

            Also takes a file with only collections and views, as 'apply' and 'init --from' do. It then names the roles \
            that the nodes need.

            Exit status: 0 for a valid configuration; 1 if a named file is unusable; 2 for faults in the configuration, \
            which includes cluster.encrypt_key_file.

            During a reload by systemd, which sets MAINPID, it reads no named pipe and refuses empty YAML files. It also \
            waits for the node's own result. The status is then 3 if the node could start with the files, but has refused the reload.
            """, helpNames: CommandLineNames.help)

    /// The package's postinst lets an upgrade go on after this status.
    private static let notInUse = ExitCode(3)

    @Argument(help: "The YAML file.", completion: .file()) var file: String = PackagedService.configuration
    @Flag(help: "Ends with status 1 if clients may be refused for lack of allow_open, allow_clear or token.")
    var upgrade: Bool = false
    @OptionGroup var flags: SettingFlags
    @OptionGroup var result: ResultOptions

    func run() async throws {
        guard PackagedService.isSeenFromOutside(file) else { return try await check(file) }
        PackagedService.enterDirectory()
        let isServiceUser: Bool = try PackagedService.becomeUser()
        do { try await check(PackagedService.configuration) } catch {
            if isServiceUser, "\(error)".contains("Permission denied") {
                LineWriter.standardError.write(
                    "The service reads its files as the user \(PackagedService.user). Give them that group and the mode 640.\n"
                )
            }
            throw error
        }
    }

    private func check(_ path: String) async throws {
        let logger = Logger(label: "auto-cluster-sync") { LineLogHandler(label: $0, writer: .standardError) }
        guard Environment["MAINPID"] == nil else { return try await checkReload(path, logger) }
        let settings: Settings
        do {
            settings = try Settings.resolve(flags.values.merging(["config": path]) { $1 }, transports: .current)
        } catch {
            guard let declarations = declarations(in: path) else { throw error }
            return try check(declarations)
        }
        logger.noteWarnings(of: settings)
        logger.noteMissingDirectory(of: settings)
        try await Blocking.run {
            _ = try HTTPCredentials(
                settings.http, database: settings.database.path, locator: settings.locator, logger: logger)
            try settings.node.checkKeys(logger: logger)
        }
        logger.noteCutOffs(of: settings)
        if upgrade, settings.http.jwt != nil {
            logger.warning("A JWT without exp is refused: check that yours have it")
        }
        guard !upgrade || settings.cutOffs.isEmpty else {
            throw CommandFailure(
                "\(path) may refuse clients that an earlier version has served; add the lines above first")
        }
        try showValid(settings)
    }

    /// `nil` unless the file has only collections and views. Flags, or the package's path, show that a node is meant to
    /// start with the file. A pipe cannot be read a second time.
    private func declarations(in path: String) -> CarriedDeclarations? {
        guard flags.values.isEmpty, path != PackagedService.configuration else { return nil }
        var status = stat()
        guard stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { return nil }
        return try? CarriedDeclarations(yamlFile: path)
    }

    /// Checks as `apply` does: roles and JWTs belong to the configuration of each node.
    private func check(_ declarations: CarriedDeclarations) throws {
        let defaults: Settings = try Settings.resolve([:], transports: .current)
        _ = try defaults.check(shared: declarations.yaml)
        var lines: [String] = ["\(file) is valid as a file of declarations, but no node starts with it alone."]
        if !declarations.roles.isEmpty {
            let roles: String = declarations.roles.joined(separator: ", ")
            lines.append("The nodes need node.http.roles, or node.http.jwt.roles_claim, for: \(roles)")
        }
        if declarations.needsJWT { lines.append("The nodes need node.http.jwt.") }
        try result.show(
            lines: lines.map { Terminal.output.paint($0) },
            [
                "valid": true, "roles": .array(declarations.roles.map(JSONValue.string)),
                "needs_jwt": .boolean(declarations.needsJWT),
            ])
    }

    private func checkReload(_ path: String, _ logger: Logger) async throws {
        guard let (settings, hasKey) = try Settings.resolveWithoutPipes(path, flags: flags.values, transports: .current)
        else { return logger.log(.warning, "The configuration is a pipe: nothing was checked", [.path: path]) }
        logger.noteWarnings(of: settings)
        logger.noteMissingDirectory(of: settings)
        try await Blocking.run {
            if hasKey { try settings.node.checkKeys(logger: logger) }
            _ = try HTTPCredentials(
                settings.http, database: settings.database.path, locator: settings.locator, logger: logger)
        }
        if let faults = try await ReloadVerdict()?.faults() {
            logger.log(.error, "The files are valid, but the node has not reloaded them", [.reason: faults])
            throw Self.notInUse
        }
        try showValid(settings)
    }

    private func showValid(_ settings: Settings) throws {
        let role = settings.cluster.map { "is a member over \($0.transport.kind)" } ?? "stands alone"
        try result.show(
            "\(file) is valid: \(settings.nodeName) \(role).",
            ["valid": true, "node_name": .string(settings.nodeName), "cluster_mode": .boolean(settings.cluster != nil)])
    }
}
