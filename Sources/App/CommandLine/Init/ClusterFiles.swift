internal import ACSCommands
internal import ACSImport
internal import ACSNodeConfiguration
internal import ACSRuntime
internal import Foundation
internal import Keys
internal import Transport
internal import TransportKit

/// The files of a new cluster. Their paths are relative, so a host's folder works wherever it is copied.
struct ClusterFiles {
    static let reservedPorts: [UInt16] = [clusterPort, publishPort]
    static let clusterPort: UInt16 = 7946
    static let publishPort: UInt16 = 7947

    let directory: String
    /// Checked names or addresses. Empty: one node stands alone, and has its files in `directory` itself.
    let hosts: [String]
    let transport: TransportPlugin
    let port: UInt16
    /// A checked duration.
    let backupInterval: String
    /// The roles that get a file of tokens.
    var roles: [String] = []
    /// Whether the declarations are valid only with `node.http.jwt`.
    var needsJWT: Bool = false
    /// Each backup is a full copy on the disk of the database.
    private static let keptBackupCount: Int = 6

    /// The name of the cluster, and of its folder on each host. Neither YAML nor a shell gives it a meaning.
    var name: String {
        let last: String = URL(fileURLWithPath: directory).standardizedFileURL.lastPathComponent
        let words: [Substring] = last.split { !$0.isASCII || !($0.isLetter || $0.isNumber || $0 == "_") }
        return words.isEmpty ? "cluster" : String(words.joined(separator: "-").prefix(64))
    }

    /// Whether all nodes run on this machine.
    var isLocal: Bool { hosts.allSatisfy { HostAndPort(host: $0, port: port).isLoopback } }

    /// Whether the transport has a second listener. A firewall needs a fixed port for it.
    var publishes: Bool { transport.options.contains { $0.name == "publish_addr" } }

    /// `nil` is the node that stands alone.
    func folder(of host: String?) -> String {
        (directory.hasSuffix("/") ? directory : directory + "/") + (host.map { $0 + "/" } ?? "")
    }

    /// Writes all files with new secrets, and returns the settings of the first node. Replaces nothing. After a failure
    /// it removes what it has made.
    func write(declaration: String?, transports: TransportRegistry) throws -> Settings {
        let key: String = try ClusterKey.random().base64
        var shared: [(name: String, text: String)] = [
            ("collections.yaml", declaration ?? Self.noDeclaration), ("tokens", Self.newToken()),
            ("admin-tokens", Self.newToken()), ("start", Self.startScript),
        ]
        shared += roles.map { (name: "\($0).tokens", text: Self.newToken()) }
        if needsJWT { shared.append(("jwt-secret", Self.newToken())) }
        let id: String = String(Self.newToken().prefix(16))
        var made: [String] = []
        do {
            if access(directory, F_OK) != 0 { try Self.create(directory, noting: &made) }
            let nodes: [String?] = hosts.isEmpty ? [nil] : hosts
            let settings: [Settings] = try nodes.map { host in
                let folder: String = folder(of: host)
                if host != nil { try Self.create(folder, noting: &made) }
                for (name, text) in [("config.yaml", configuration(of: host, key: key))] + shared {
                    try Self.create(folder + name, text, mode: name == "start" ? 0o700 : 0o600, noting: &made)
                }
                if let host, !isLocal {
                    let script: InstallScript = InstallScript(host: host, id: id)
                    try Self.create(folder + "install", script.text, mode: 0o700, noting: &made)
                }
                return try Settings.resolve(["config": folder + "config.yaml"], transports: transports)
            }
            return settings[0]
        } catch {
            for path in made.reversed() { remove(path) }
            throw CommandFailure("\(error)".trimmingCharacters(in: .newlines) + "\nNothing was written.")
        }
    }

    private func configuration(of host: String?, key: String) -> String {
        // Many hosts resolve their own name to a loopback address. So a node neither binds nor announces a name.
        let bound: String = isLocal ? host ?? "127.0.0.1" : "::"
        func address(_ host: String, _ port: UInt16) -> String { "\"\(HostAndPort(host: host, port: port))\"" }
        var lines: [String] = [
            "# The files that the node reads lie beside this one. docs/configuration.md explains every setting.",
            "collections_file: collections.yaml", "node:", "  name: \"\(host ?? name)\"", "  transport:",
            "    kind: \(transport.kind)",
        ]
        if let host {
            lines.append("    bind_addr: \(address(bound, Self.clusterPort))")
            if !isLocal, PeerAddress(HostAndPort(host: host, port: Self.clusterPort).description) != nil {
                lines.append("    advertise_addr: \(address(host, Self.clusterPort))")
            }
            if publishes { lines.append("    publish_addr: \(address(bound, Self.publishPort))") }
        }
        lines += [
            "  http:", "    host: \"\(bound)\"", "    port: \(port)", "    tokens_file: tokens",
            "    admin_tokens_file: admin-tokens", "    # tls: {cert: node.pem, key: node.key}",
        ]
        if !roles.isEmpty {
            lines.append("    roles:")
            lines += roles.map { "      \"\($0)\": {tokens_file: \"\($0).tokens\"}" }
        }
        if needsJWT { lines.append("    jwt: {secret_file: jwt-secret, roles_claim: roles}") }
        if !isLocal, hosts.count > 1 {
            lines += [
                "    drain: 10 # A stopping node serves for these seconds, while a balancer turns away.",
                "    # balanced: true # Behind a balancer. Refuses /todos/{id}, which differs between nodes.",
            ]
        }
        lines += [
            "  database:", "    path: todos.db", "  backup:",
            "    # The package's service sets this variable to /var/backups/auto-cluster-sync.",
            "    directory: ${AUTO_CLUSTER_SYNC_BACKUPS:-backups}", "    interval: \(backupInterval)",
            "    keep: \(Self.keptBackupCount)",
        ]
        if host != nil {
            let seeds: String = hosts.map { address($0, Self.clusterPort) }.joined(separator: ", ")
            lines += ["cluster:", "  name: \"\(name)\"", "  seeds: [\(seeds)]", "  encrypt_key: \"\(key)\""]
        }
        return lines.joined(separator: "\n") + "\n"
    }

    /// A line with 256 random bits.
    private static func newToken() -> String {
        (0..<64).map { _ in String(UInt8.random(in: 0..<16), radix: 16) }.joined() + "\n"
    }

    private static func create(_ folder: String, noting made: inout [String]) throws {
        guard mkdir(folder, 0o700) == 0 else { throw SystemFailure(cannot: "create \(folder)") }
        made.append(folder)
    }

    private static func create(_ path: String, _ text: String, mode: mode_t, noting made: inout [String]) throws {
        let descriptor: Int32 = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode)
        guard descriptor >= 0 else { throw SystemFailure(cannot: "create \(path)") }
        defer { close(descriptor) }
        made.append(path)
        try Array(text.utf8).withUnsafeBytes { try $0.write(to: descriptor, named: path) }
    }

    private static let noDeclaration: String = """
        # The same on all nodes. See docs/collections.md, or let "auto-cluster-sync declare FILE" propose a collection.
        collections:
        #  products:
        #    fields: {name: string, price: integer}

        """

    private static let startScript: String = """
        #!/bin/sh
        # Starts the node without systemd. Its log is node.log, and this stops it: kill $(cat node.pid)
        set -eu
        cd "$(dirname "$0")"
        umask 077
        auto-cluster-sync check-config config.yaml
        # The node inherits this lock, and holds it until it ends.
        exec 9>>node.pid
        flock -n 9 || { echo "The node runs already." >&2; exit 1; }
        setsid auto-cluster-sync -config config.yaml </dev/null >>node.log 2>&1 &
        echo $! >node.pid
        # Show why a node ends at once, such as a port in use.
        exec 9>&-
        if flock -w 1 node.pid true; then tail -n 3 node.log >&2; exit 1; fi

        """
}
