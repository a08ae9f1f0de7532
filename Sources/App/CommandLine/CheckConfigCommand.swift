internal import ACSAPIValues
internal import ACSCommands
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSRuntime
internal import ArgumentParser
internal import AutoClusterSyncNode
internal import Logging
internal import TransportKit

/// Checks a configuration by the same code as a start.
struct CheckConfigCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "check-config", abstract: "Checks a configuration file without starting a node.",
        discussion: """
            Also reads the certificates, tokens and keys that the file names. Binds no port and does not open the database, \
            so the node may be running. Flags beat the file, as for a node. The file of the Debian package is checked in \
            the service's directory, and for root as the service's user.

            Exit status: 0 for a valid configuration; 1 if a named file is unusable; 2 for faults in the configuration, \
            which includes cluster.encrypt_key_file.
            """, helpNames: CommandLineNames.help)

    @Argument(help: "The YAML file.", completion: .file()) var file: String = PackagedService.configuration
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
        let settings = try Settings.resolve(flags.values.merging(["config": path]) { $1 }, transports: .current)
        let logger = Logger(label: "auto-cluster-sync") { LineLogHandler(label: $0, writer: .standardError) }
        logger.noteWarnings(of: settings)
        logger.noteMissingDirectory(of: settings)
        try await Blocking.run {
            try HTTPCredentials(
                settings.http, database: settings.database.path, locator: settings.locator, logger: logger
            ).warnOfExposure()
            try settings.node.checkKeys(logger: logger)
        }
        let role = settings.cluster.map { "is a member over \($0.transport.kind)" } ?? "stands alone"
        try result.show(
            "\(file) is valid: \(settings.nodeName) \(role).",
            ["valid": true, "node_name": .string(settings.nodeName), "cluster_mode": .boolean(settings.cluster != nil)])
    }
}
