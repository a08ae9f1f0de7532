internal import ACSCommands
internal import ACSNodeConfiguration
internal import Foundation
internal import TransportKit

/// What remains after `init`, as a shell script: each line is a command or a comment.
struct InitSteps {
    let cluster: ClusterFiles
    /// The file to import or to restore.
    let source: String?
    let isBackup: Bool
    /// The names of the declared collections.
    let collections: [String]
    /// The options with which `source` was declared.
    let importArguments: [String]

    var lines: [String] { starts + [""] + load + [""] + hints }

    private var starts: [String] {
        let nodes: [String?] = cluster.hosts.isEmpty ? [nil] : cluster.hosts
        let wrote: String = "# Wrote the files of \(nodes.count.counted("node")) into \(cluster.directory)."
        let backup: String? = isBackup ? source.map(Self.word) : nil
        guard !cluster.isLocal else {
            var lines: [String] = [wrote] + secrets + [""]
            if let backup { lines.append("auto-cluster-sync restore \(backup) \(file("todos.db")) --new-cluster") }
            return lines + nodes.map { Self.word(cluster.folder(of: $0) + "start") }
        }
        let port: UInt16 = ClusterFiles.clusterPort
        let ports: String =
            cluster.publishes
            ? "TCP ports \(port) and \(ClusterFiles.publishPort)"
            : "port \(port), over \(cluster.transport.kind.uppercased()) and TCP"
        let notes: [String] = [
            wrote + " They hold the cluster key and the API tokens.",
            "# The hosts must reach each other at \(ports).",
            "# The API at port \(cluster.port) has no TLS, so API tokens travel unencrypted. Unless you trust the network, first",
            "# turn it on: docs/deploy.md#tls.",
            "# These commands need the Debian package in this directory or on the hosts, and ssh with root or sudo.",
            "# For other hosts, see docs/deploy.md#without-the-package.",
        ]
        let installs: [String] = cluster.hosts.map { host in
            let command: String = Self.word(cluster.folder(of: host) + "install") + " auto-cluster-sync_*.deb"
            guard let backup, host == cluster.hosts.first else { return command }
            return "\(command) --restore \(backup)"
        }
        return notes + secrets + [""] + installs
    }

    private var secrets: [String] {
        guard isBackup else { return [] }
        let tokens: String =
            "# A backup has no secrets, so all API tokens are new. Put in the old ones if you have them."
        let jwt: String = "# Set node.http.jwt in each config.yaml as it was. Until then, your users' JWTs get 401."
        return cluster.needsJWT ? [tokens, jwt] : [tokens]
    }

    private var load: [String] {
        let wait: String = "auto-cluster-sync probe --synced --wait 5m \(options("tokens"))"
        guard let source, !isBackup else { return [wait] }
        let words: String = ([Self.word(source)] + importArguments.map(Self.quoted)).joined(separator: " ")
        return [
            wait, "auto-cluster-sync import \(words) \(options("admin-tokens"))",
            "# The first scheduled backup precedes this import, and the next follows after \(cluster.backupInterval).",
            "# To save the data sooner: auto-cluster-sync backup imported.db \(options("admin-tokens"))",
        ]
    }

    private var hints: [String] {
        let list: String = Self.quoted(url + (collections.first.map { "/api/\($0)" } ?? "/todos"))
        // A restored collection may be closed to the ordinary token.
        let tokens: String = file(isBackup && !collections.isEmpty ? "admin-tokens" : "tokens")
        return [
            "# To look at the result:", "#   auto-cluster-sync status \(options("tokens"))",
            "#   curl --oauth2-bearer \"$(cat \(tokens))\" \(list)",
            cluster.isLocal
                ? "# No node starts again after a reboot. For production, use --hosts: docs/deploy.md#a-new-cluster."
                : "# On each host, root's commands need no options. The manual is in /usr/share/doc/auto-cluster-sync.",
        ]
    }

    /// That of the first node.
    private var url: String { "http://\(HostAndPort(host: cluster.hosts.first ?? "127.0.0.1", port: cluster.port))" }

    private func options(_ tokens: String) -> String { "--url \(Self.quoted(url)) --token-file \(file(tokens))" }

    private func file(_ name: String) -> String { Self.word(cluster.folder(of: cluster.hosts.first) + name) }

    /// A path that no program takes for an option.
    private static func word(_ path: String) -> String { quoted(path.hasPrefix("-") ? "./" + path : path) }

    private static func quoted(_ text: String) -> String {
        let isPlain: Bool = text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_./:".contains($0)) }
        guard !isPlain || text.isEmpty else { return text }
        // A quote with a combining mark is another character to Swift, but not to a shell.
        return "'" + text.unicodeScalars.map { $0 == "'" ? "'\\''" : String($0) }.joined() + "'"
    }
}
