internal import ACSCommands
internal import ACSNodeConfiguration
internal import ACSRuntime
internal import ACSStore
internal import ArgumentParser
internal import AutoClusterSyncNode
internal import Glibc
internal import Keys
internal import Logging
internal import UnixSignals

/// Runs a node until it is told to stop.
struct ServeCommand: AsyncParsableCommand {
    static let examples = """
        Examples:
          auto-cluster-sync
              One node that stands alone: port 8080, database ./todos.db.
          auto-cluster-sync -port 3000 -db /tmp/todos.db
              The same elsewhere.
          auto-cluster-sync -config configs/local_1.yaml
              A node of a cluster; local_2.yaml and local_3.yaml are its peers.
              Beside them are clusters over other transports.
          auto-cluster-sync -node-name a -bind-addr 127.0.0.1:7946
          auto-cluster-sync -node-name b -bind-addr 127.0.0.1:7947 \\
                  -seeds 127.0.0.1:7946 -port 8081 -db b.db
              A cluster of two without a file.
          auto-cluster-sync -keygen
              A new key for cluster.encrypt_key.

        Flags take one dash or two and beat the file; the file beats the defaults. \
        configs/reference.yaml explains every setting.
        """

    static let configuration = CommandConfiguration(
        commandName: "serve", abstract: "Run a node: your data over HTTP, the same on every node of a cluster.",
        usage: "auto-cluster-sync [<flags>]", discussion: examples,
        helpNames: CommandLineNames.help)

    @OptionGroup var options: ServeOptions

    func run() async throws {
        guard !options.keygen else { return KeyAnnouncement(key: try .random()).write() }
        let signals = StopSignals.ofNode()
        OpenFiles.setLimit()
        // Without this, SIGHUP would end the process. A signal that arrives early waits in the sequence.
        let hangups: UnixSignalsSequence = await UnixSignalsSequence(trapping: .sighup)
        let (flags, transports): ([String: String], TransportRegistry) = (options.values, .current)
        let given: GivenSettings = options.config == nil ? Container.settings : GivenSettings()
        let settings: Settings = try Settings.resolve(flags, given: given, transports: transports)
        if options.config == nil || settings.isFileEmpty {
            try Self.checkUnconfigured(settings, isNamed: flags["db"]?.isEmpty == false)
        }
        if options.config == nil { try Container.provideToken() }
        try await serve(settings, signals, hangups: hangups) {
            try Settings.resolve(flags, given: given, transports: transports, isReload: true)
        }
    }

    /// Only a configuration declares collections. A start without it would also lack its tokens and its addresses.
    /// Throws for a database with collections, or only warns if the operator has named it.
    private static func checkUnconfigured(_ settings: Settings, isNamed: Bool) throws {
        let path: String = settings.database.path
        // The store names the fault of a file that cannot be read.
        guard let file = try? FileCollections(path) else { return }
        // An earlier start may have lacked the declarations. But a member also stores what only its peers declare.
        let undeclared: [String] = settings.cluster == nil ? file.undeclared : []
        let names: [String] = file.tables.map(\.name) + file.histories + undeclared
        guard let first = names.first else { return }
        guard isNamed else {
            throw ValidationError(
                "The database \(path) has declared collections, such as \(first). Name its configuration with "
                    + "-config FILE, which must not be empty. To start without declarations and API tokens, "
                    + "name a database with -db. Nothing was changed.")
        }
        var logger = Logger(label: "auto-cluster-sync") { LineLogHandler(label: $0, writer: .standardError) }
        logger.logLevel = settings.logLevel
        logger.log(
            .warning,
            "The database has declared collections: without -config they are hidden, and no API token is needed",
            [.path: path])
    }
}

/// The flags of a node.
struct ServeOptions: ParsableArguments {
    @Option(
        name: CommandLineNames.both("config"), help: ArgumentHelp("YAML configuration file.", valueName: "file"),
        completion: .file())
    var config: String?

    @OptionGroup var settings: SettingFlags

    @Flag(name: CommandLineNames.both("keygen"), help: "Print a new cluster key and exit.")
    var keygen = false

    /// The given flags, by name without dashes.
    var values: [String: String] {
        var values = settings.values
        values["config"] = config
        return values
    }
}

/// The output of `-keygen`: the key alone goes to the standard output, for scripts, and an explanation for people to the standard
/// error.
struct KeyAnnouncement {
    let key: ClusterKey

    func write() {
        print(key.base64)
        // Both may go to one terminal, where the key comes first.
        fflush(nil)
        LineWriter.standardError.write(explanation)
    }

    var explanation: String {
        """

        This is a new key for a cluster: 32 random bytes in base64. Put it into the configuration file of every node:

            cluster:
              encrypt_key: "THE KEY"

        Nodes with another key, or none, cannot join. Keep it secret.

        """
    }
}
