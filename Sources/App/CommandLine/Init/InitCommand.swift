internal import ACSAPIValues
internal import ACSCommands
internal import ACSImport
internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSRuntime
internal import ArgumentParser
internal import Foundation
internal import NIOCore
internal import TransportKit

/// Writes the files of a new cluster or of further hosts, and prints the commands that start them.
struct InitCommand: ParsableCommand {
    static let configuration = CommandConfiguration.ofOperator(
        "init", "Writes the files of a cluster's hosts, and prints the commands that remain.",
        """
        Each host gets a folder with its configuration, the cluster key, API tokens, a certificate, the declaration, and two scripts: \
        'install' runs the node with the Debian package, and 'start' without it. Only you can read them. Nothing is \
        started or copied to a host. The directory's own 'install' runs that of each host, and its \
        prometheus.yml scrapes them all. Clients trust its ca.pem, whose key ca.key stays in the directory.

        With --hub, the hosts connect through WireGuard, so only the hub needs a public address. Each host then has \
        tokens of its own, and exchanges changes only with the hub and its own site.

        In the directory of a cluster, it adds hosts. They get the settings of an old one. In the old folders it replaces \
        only first.db, wg0.conf and the scripts. Without options, it brings all folders up to this release, \
        and renews their certificates.

        With --from it takes the options of 'declare', and repeats them in the printed import. From a backup it takes \
        the declarations, and the printed commands restore the data. A .yaml or .yml file becomes the declarations.

        Example: auto-cluster-sync init shop --hosts a,b,c --from shop.db
        """, failure: "nothing was written")

    private static let defaultPort: UInt16 = 8080
    private static let defaultBackupInterval: String = "12h"

    @Argument(help: "The directory for the files. The cluster gets its name.", completion: .directory)
    var directory: String
    @Option(
        name: CommandLineNames.both("hosts"),
        help: ArgumentHelp(
            "The names or addresses at which the hosts reach each other. Default: one node on this machine. "
                + "With a hub, a+b are two hosts of one site, which reach each other also without the hub.",
            valueName: "a,b,c"))
    var hosts: String?
    @Option(
        name: CommandLineNames.both("hub"),
        help: ArgumentHelp("A further host, at whose public name or address all others meet.", valueName: "host"))
    var hub: String?
    @Option(name: CommandLineNames.both("transport"), help: ArgumentHelp("As for a node.", valueName: "kind"))
    var transport: String?
    @Option(
        name: CommandLineNames.both("from"),
        help: ArgumentHelp(
            "Declare the collections of this table, JSON file, SQLite database, backup or YAML file.", valueName: "file"
        ),
        completion: .file())
    var source: String?
    @Option(
        name: CommandLineNames.both("collection"),
        help: ArgumentHelp("With --from: the collection's name. Of a database, only this table.", valueName: "name"))
    var collection: String?
    @OptionGroup var options: ReadingOptions
    @Option(name: CommandLineNames.both("port"), help: "The HTTP port of each node. (default: \(defaultPort))")
    var port: UInt16?
    @Option(
        name: CommandLineNames.both("backup-interval"),
        help: ArgumentHelp(
            "The time between a node's backups. (default: \(defaultBackupInterval))", valueName: "duration"))
    var backupInterval: String?
    @Option(
        name: CommandLineNames.both("renew"),
        help: ArgumentHelp(
            "In the directory of a cluster with a hub: give these hosts new WireGuard keys.", valueName: "a,b"))
    var renewed: String?
    /// For `install --restore`, in the folder of one host.
    @Option(name: .customLong("check-backup"), help: .private) var backup: String?
    @OptionGroup var result: ResultOptions

    private var hostList: HostList { HostList(hub: hub, hosts: hosts) }

    /// The first given option that tells how to read a table.
    private var readingOption: String? { collection == nil ? options.arguments.first : "--collection" }

    func validate() throws {
        guard !directory.isEmpty else { throw ValidationError("expected the name of a directory") }
        if let port, [0, Placement.clusterPort, Placement.publishPort].contains(port) {
            throw ValidationError("--port: expected a port that the nodes do not use among themselves, found \(port)")
        }
        if let backupInterval, !Settings.Backup.isInterval(backupInterval) {
            throw ValidationError("--backup-interval: expected 1s to 365d, such as 6h")
        }
        try hostList.validate()
        if renewed != nil, !hostList.all.isEmpty { throw ValidationError("--renew takes neither --hosts nor --hub") }
        if let collection { try DeclareCommand.check(name: collection) }
        if source == nil, let readingOption { throw ValidationError("\(readingOption) needs --from") }
        if let source, source == "-" || ConfigurationFile.isPipe(source) {
            throw ValidationError("--from: expected a regular file, since 'import' reads it again")
        }
    }

    func run() throws {
        if let backup { return try HostFolder(of: nil, in: directory).check(backup: backup) }
        let lines: [String] = try ClusterDirectory(directory).map(change) ?? writeCluster()
        let commands: [JSONValue] = lines.filter { !$0.isEmpty && !$0.hasPrefix("#") }.map(JSONValue.string)
        try result.show(
            lines: lines.map { Terminal.output.paint($0, $0.hasPrefix("#") ? .plain : .strong) },
            ["directory": .string(directory), "commands": .array(commands)])
    }

    /// Returns the steps that remain.
    private func change(_ cluster: ClusterDirectory) throws -> [String] {
        let given: KeyValuePairs<String, Bool> = [
            "--transport": transport != nil, "--from": source != nil, "--port": port != nil,
            "--backup-interval": backupInterval != nil,
        ]
        if let option = given.first(where: { $0.value })?.key {
            throw CommandFailure(
                "\(option) is for a new cluster, and \(directory) has one, whose settings new hosts get. "
                    + ClusterDirectory.updateAdvice)
        }
        if hostList.all.isEmpty {
            let names: [String] = HostList(hub: nil, hosts: renewed).all
            return try cluster.steps(afterUpdate: cluster.update(renewing: names), renewing: names)
        }
        return try cluster.steps(after: cluster.add(hostList), of: hostList)
    }

    /// Returns the steps that remain.
    private func writeCluster() throws -> [String] {
        guard renewed == nil else { throw CommandFailure("--renew: \(directory) has no cluster") }
        let transports: TransportRegistry = .current
        guard let plugin = transports.plugin(named: transport ?? transports.standard.kind) else {
            throw ValidationError("--transport: expected one of \(transports.kinds.joined(separator: ", "))")
        }
        guard hub != nil || !hostList.hasNeighbours else { throw ValidationError("--hosts: + needs --hub") }
        let isYAML: Bool = [".yaml", ".yml"].contains { source?.lowercased().hasSuffix($0) == true }
        let carried: CarriedDeclarations? = try source.flatMap {
            isYAML ? try CarriedDeclarations(yamlFile: $0) : try CarriedDeclarations($0)
        }
        if carried != nil, let readingOption {
            let kind: String = isYAML ? "a file of declarations" : "a backup, which is restored whole"
            throw ValidationError("\(readingOption) does not apply to \(kind)")
        }
        let proposal: (yaml: String, notes: [String])? =
            try carried.map { (yaml: $0.yaml, notes: $0.warnings) }
            ?? source.map { try DeclareCommand.proposal(for: $0, collection: collection, options: options) }
        let isDatabase: Bool =
            try source.flatMap { try InputFile($0).nextPiece() }?.readableBytesView.starts(
                with: "SQLite format 3\0".utf8)
            ?? false
        var cluster = ClusterFiles(
            directory: directory, hosts: hostList, transport: plugin, port: port ?? Self.defaultPort,
            backupInterval: backupInterval ?? Self.defaultBackupInterval)
        if let carried {
            // A role with another name can only come from a JWT.
            cluster.roles = carried.roles.filter { RowKey.isFieldName($0.utf8) }
            cluster.needsJWT = carried.needsJWT || cluster.roles != carried.roles
            cluster.isRestored = !isYAML
        }
        let names: [String] = try cluster.write(declaration: proposal?.yaml).collections.map(\.name)
        for note in proposal?.notes ?? [] { TerminalProgress.warn(Terminal.errors.paint(note)) }
        // The tables of a database name their collections.
        let target: [String] = (isDatabase ? collection : names.first).map { ["--collection", $0] } ?? []
        return InitSteps(
            cluster: cluster, source: isYAML ? nil : source, collections: names, mayBeClosed: carried != nil,
            importArguments: target + options.arguments
        ).lines
    }
}
