internal import ACSAPIValues
internal import ACSCommands
internal import ACSImport
internal import ACSNodeConfiguration
internal import ACSReplication
internal import ACSRuntime
internal import ArgumentParser
internal import Foundation
internal import NIOCore
internal import TransportKit

/// Writes the files of a new cluster, and prints the commands that start it.
struct InitCommand: ParsableCommand {
    static let configuration = CommandConfiguration.ofOperator(
        "init", "Writes the files of a new cluster, and prints the commands that remain.",
        """
        Each host gets a folder with its configuration, the cluster key, API tokens, the declaration, and two scripts: \
        'install' runs the node with the Debian package, and 'start' without it. Only you can read them. Nothing is \
        overwritten, started or copied to a host.

        With --from it takes the options of 'declare', and repeats them in the printed import. From a backup it takes \
        the declarations, and the printed commands restore the data.

        Example: auto-cluster-sync init shop --hosts a,b,c --from shop.db
        """, failure: "nothing was written")

    @Argument(help: "The directory for the files. The cluster gets its name.", completion: .directory)
    var directory: String
    @Option(
        name: CommandLineNames.both("hosts"),
        help: ArgumentHelp(
            "The names or addresses at which the hosts reach each other. Default: one node on this machine.",
            valueName: "a,b,c"))
    var hosts: String?
    @Option(name: CommandLineNames.both("transport"), help: ArgumentHelp("As for a node.", valueName: "kind"))
    var transport: String?
    @Option(
        name: CommandLineNames.both("from"),
        help: ArgumentHelp(
            "Declare the collections of this table, JSON file, SQLite database or backup.", valueName: "file"),
        completion: .file())
    var source: String?
    @Option(
        name: CommandLineNames.both("collection"),
        help: ArgumentHelp("With --from: the collection's name. Of a database, only this table.", valueName: "name"))
    var collection: String?
    @OptionGroup var options: ReadingOptions
    @Option(name: CommandLineNames.both("port"), help: "The HTTP port of each node.")
    var port: UInt16 = 8080
    @Option(
        name: CommandLineNames.both("backup-interval"),
        help: ArgumentHelp("The time between a node's backups.", valueName: "duration"))
    var backupInterval: String = "12h"
    @OptionGroup var result: ResultOptions

    private var hostList: [String] {
        (hosts?.components(separatedBy: ",") ?? []).map { $0.trimmingCharacters(in: [" ", "[", "]"]) }
    }

    func validate() throws {
        guard !directory.isEmpty else { throw ValidationError("expected the name of a directory") }
        guard port > 0, !ClusterFiles.reservedPorts.contains(port) else {
            throw ValidationError("--port: expected a port that the nodes do not use among themselves, found \(port)")
        }
        guard Settings.Backup.isInterval(backupInterval) else {
            throw ValidationError("--backup-interval: expected 1s to 365d, such as 6h")
        }
        if let wrong = hostList.first(where: { !HostAndPort.isHost($0) || $0.hasPrefix("-") }) {
            throw ValidationError(
                "--hosts: expected a host name or an address, without user or port, found '\(wrong)'")
        }
        guard Set(hostList.map { $0.lowercased() }).count == hostList.count else {
            throw ValidationError("--hosts: expected each host once")
        }
        guard Set(hostList.map { HostAndPort(host: $0, port: port).isLoopback }).count <= 1 else {
            throw ValidationError("--hosts: other hosts cannot reach a loopback address; name this machine as they do")
        }
        if let collection { try DeclareCommand.check(name: collection) }
        if source == nil, let option = collection == nil ? options.arguments.first : "--collection" {
            throw ValidationError("\(option) needs --from")
        }
        if let source, source == "-" || ConfigurationFile.isPipe(source) {
            throw ValidationError("--from: expected a regular file, since 'import' reads it again")
        }
    }

    func run() throws {
        let transports: TransportRegistry = .current
        guard let plugin = transports.plugin(named: transport ?? transports.standard.kind) else {
            throw ValidationError("--transport: expected one of \(transports.kinds.joined(separator: ", "))")
        }
        let carried: CarriedDeclarations? = try source.flatMap { try CarriedDeclarations($0) }
        if carried != nil, let option = collection == nil ? options.arguments.first : "--collection" {
            throw ValidationError("\(option) does not apply to a backup, which is restored whole")
        }
        let proposal: (yaml: String, notes: [String])? = try source.map {
            try DeclareCommand.proposal(for: $0, collection: collection, options: options)
        }
        let isDatabase: Bool =
            try source.flatMap { try InputFile($0).nextPiece() }?.readableBytesView.starts(
                with: "SQLite format 3\0".utf8)
            ?? false
        var cluster: ClusterFiles = ClusterFiles(
            directory: directory, hosts: hostList, transport: plugin, port: port, backupInterval: backupInterval)
        if let carried {
            // A role with another name can only come from a JWT.
            cluster.roles = carried.roles.filter { RowKey.isFieldName($0.utf8) }
            cluster.needsJWT = carried.needsJWT || cluster.roles != carried.roles
        }
        let settings: Settings = try cluster.write(declaration: proposal?.yaml, transports: transports)
        for note in carried?.warnings ?? proposal?.notes ?? [] { TerminalProgress.warn(Terminal.errors.paint(note)) }
        let names: [String] = settings.collections.map(\.name)
        // The tables of a database name their collections.
        let target: [String] = (isDatabase ? collection : names.first).map { ["--collection", $0] } ?? []
        let steps: InitSteps = InitSteps(
            cluster: cluster, source: source, isBackup: carried != nil, collections: names,
            importArguments: target + options.arguments)
        let lines: [String] = steps.lines
        let commands: [JSONValue] = lines.filter { !$0.isEmpty && !$0.hasPrefix("#") }.map(JSONValue.string)
        try result.show(
            lines: lines.map { Terminal.output.paint($0, $0.hasPrefix("#") ? .plain : .strong) },
            ["directory": .string(directory), "commands": .array(commands)])
    }
}
