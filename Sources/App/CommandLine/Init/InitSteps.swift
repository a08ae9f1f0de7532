internal import ACSCommands
internal import ACSNodeConfiguration
internal import ACSRuntime
internal import Foundation
internal import TransportKit

/// What remains after `init` has written a new cluster, as a shell script: each line is a command or a comment.
struct InitSteps {
    let cluster: ClusterFiles
    /// The file to import or to restore.
    let source: String?
    /// The names of the declared collections.
    let collections: [String]
    /// Whether `access` may close them to the ordinary token.
    let mayBeClosed: Bool
    /// The options with which `source` was declared.
    let importArguments: [String]

    var lines: [String] { starts + [""] + load + [""] + hints }

    private var hosts: [String] { cluster.hosts.all }

    private var starts: [String] {
        let nodes: [String?] = hosts.isEmpty ? [nil] : hosts
        let wrote: String = "# Wrote the files of \(nodes.count.counted("node")) into \(cluster.directory)."
        let backup: String? = cluster.isRestored ? source?.shellPath : nil
        let commands: [String] = nodes.map { HostFolder(of: $0, in: cluster.directory).command(for: $0) }
        guard !cluster.hosts.isLocal else {
            let restore: String? = backup.map { "auto-cluster-sync restore \($0) \(file("todos.db")) --new-cluster" }
            return [wrote] + secrets + [""] + (restore.map { [$0] } ?? []) + commands
        }
        var notes: [String] = [wrote + " They hold the cluster key and the API tokens."] + network
        notes += [
            "# Clients call https at port \(cluster.port), and trust \(authority). Commands find it beside the token file.",
            "# These commands need the Debian package in this directory or on the hosts, and ssh with root or sudo.",
            cluster.hosts.hub == nil ? "# For other hosts, see docs/deploy.md#without-the-package." : Self.withoutSSH,
        ]
        let first: String = commands[0] + (backup.map { " --restore \($0) --new-cluster" } ?? "")
        return notes + secrets + ["", first] + commands.dropFirst()
    }

    static let withoutSSH: String =
        "# Where ssh does not reach a site, take its folder and the package there, and add --here."

    private var network: [String] {
        if let hub = cluster.hosts.hub {
            return [
                "# Each host has tokens of its own. The sites must reach \(hub) at WireGuard's UDP port \(Tunnel.port), and need no open port."
            ] + (cluster.hosts.hasNeighbours ? [Self.neighbours] : [])
        }
        let port: UInt16 = Placement.clusterPort
        let ports: String =
            cluster.publishes
            ? "TCP ports \(port) and \(Placement.publishPort)"
            : "port \(port), over \(cluster.transport.kind.uppercased()) and TCP"
        return ["# The hosts must reach each other at \(ports)."]
    }

    static let neighbours: String =
        "# The hosts of one site must reach each other by their names, at WireGuard's UDP port \(Tunnel.port)."

    private var secrets: [String] {
        guard cluster.isRestored else {
            return cluster.needsJWT
                ? ["# JWTs are checked with the new file jwt-secret. For a login service, set node.http.jwt."] : []
        }
        let tokens: String =
            "# A backup has no secrets, so all API tokens are new. Put in the old ones if you have them."
        let jwt: String = "# Set node.http.jwt in each config.yaml as it was. Until then, your users' JWTs get 401."
        return cluster.needsJWT ? [tokens, jwt] : [tokens]
    }

    private var load: [String] {
        // Sites may be installed on other days.
        let state: String = cluster.hosts.hub == nil ? "--synced " : ""
        let wait: String = "auto-cluster-sync probe \(state)--wait 5m \(options("tokens"))"
        guard let source, !cluster.isRestored else { return [wait] }
        let words: String = ([source.shellPath] + importArguments.map(\.shellWord)).joined(separator: " ")
        return [
            wait, "auto-cluster-sync import \(words) \(options("admin-tokens"))",
            "# The first scheduled backup precedes this import, and the next follows after \(cluster.backupInterval).",
            "# To save the data sooner: auto-cluster-sync backup imported.db \(options("admin-tokens"))",
        ]
    }

    private var hints: [String] {
        let list: String = (url + (collections.first.map { "/api/\($0)" } ?? "/todos")).shellWord
        let tokens: String = file(mayBeClosed && !collections.isEmpty ? "admin-tokens" : "tokens")
        return [
            "# To look at the result:", "#   auto-cluster-sync status \(options("tokens"))",
            "#   curl \(hosts.isEmpty ? "" : "--cacert \(authority) ")--oauth2-bearer \"$(cat \(tokens))\" \(list)",
            cluster.hosts.isLocal
                ? "# No node starts again after a reboot. For production, name other machines in --hosts: docs/deploy.md#a-new-cluster."
                : "# On each host, root's commands need no options. The manual is in /usr/share/doc/auto-cluster-sync.",
        ] + (cluster.hosts.isLocal ? [] : ["# Later, \(rollout) brings a new package or changed files to all hosts."])
    }

    private var rollout: String { (HostFolder(of: nil, in: cluster.directory).path + InstallScript.fileName).shellPath }

    /// That of the first node.
    private var url: String {
        (hosts.isEmpty ? "http" : "https") + "://\(HostAndPort(host: hosts.first ?? "127.0.0.1", port: cluster.port))"
    }

    private var authority: String {
        (HostFolder(of: nil, in: cluster.directory).path + Authority.certificateFile).shellPath
    }

    private func options(_ tokens: String) -> String { "--url \(url.shellWord) --token-file \(file(tokens))" }

    private func file(_ name: String) -> String {
        (HostFolder(of: hosts.first, in: cluster.directory).path + name).shellPath
    }
}

extension ClusterDirectory {
    private static let renewedScripts: String =
        "# The scripts are now those of this release. For hosts without the package, see docs/upgrading.md."

    /// What remains after `update`, in the form of `InitSteps`.
    func steps(afterUpdate update: Update, renewing renewed: [String]) -> [String] {
        let needsPackage: Bool = update.hasNewScripts || !update.secured.isEmpty
        let package: String = " auto-cluster-sync_*.deb"
        let notes: [String] = notes(onTLS: update)
        guard renewed.isEmpty else {
            return notes + [
                "# The next WireGuard keys of \(renewed.joined(separator: ", ")) are in \(path). Tokens and the cluster key stay.",
                "# A former key counts until this has reached the host and all its peers. Then copy \(path) to a safe place.",
                "", rolloutScript.shellPath + (update.secured.isEmpty ? "" : package),
            ]
        }
        guard needsPackage || update.hasNewCertificates else {
            return ["# \(path) is up to date. To add hosts, name them with --hosts."]
        }
        return notes + (update.hasNewScripts ? [Self.renewedScripts] : [])
            + (isLocal ? [] : ["", rolloutScript.shellPath + (needsPackage ? package : "")])
    }

    private var authority: String { (HostFolder(of: nil, in: path).path + Authority.certificateFile).shellPath }

    /// What the clients have to change.
    private func notes(onTLS update: Update) -> [String] {
        guard update.secured.isEmpty else {
            let ranges: String = (update.tunnelRange.map { $0 + ", " } ?? "") + "192.168.1.0/24"
            let exempt: String = update.tunnelRange == nil ? "" : " or in the tunnel"
            return [
                "# TLS is now set in the config.yaml of \(update.secured.joined(separator: ", ")). It counts from a node's next start.",
                "# Clients on other machines then have to call https, and to trust \(authority). Those on the host\(exempt) need no change.",
                "# To keep serving http to a network that you trust, first name it below node.http in each config.yaml:",
                "#     allow_clear: [\(ranges)]",
            ]
        }
        guard update.hasNewCertificates else { return [] }
        return [
            update.hasNewAuthority
                ? "# The certificates are from a new authority. First let all clients trust \(authority) too."
                : "# The certificates are up to date again. Clients keep their \(Authority.certificateFile).",
            "# A node without the package needs the files *.pem and node.key of its folder, and SIGHUP.",
        ]
    }

    /// What remains after `add`, in the form of `InitSteps`.
    func steps(after addition: Addition, of list: HostList) -> [String] {
        let model: String = HostFolder(of: addition.model, in: path).path
        var lines: [String] = [
            "# Added \(addition.newHosts.joined(separator: ", ")) to \(path), with the settings and the cluster key of \(model)."
        ]
        if addition.wasOutdated { lines.append(Self.renewedScripts) }
        if addition.hasHub {
            lines += ["# Each new host has tokens of its own.", InitSteps.withoutSSH]
            if list.hasNeighbours { lines.append(InitSteps.neighbours) }
            if case .secretFile? = addition.settings.http.jwt?.keys {
                lines.append("# The JWT secret is new too. For a login service, see docs/security.md#jwt-public-keys.")
            }
            if addition.settings.http.hasInlineToken {
                lines.append("# But config.yaml itself has a token, which is a copy. Replace it first.")
            }
        } else {
            lines.append("# The other hosts need no change.")
        }
        if !addition.uncertified.isEmpty {
            lines.append(
                "# The TLS certificate and its key are copies. Replace them first, unless they are for all hosts.")
        }
        if addition.uncertified != addition.newHosts {
            lines.append("# Clients of a new host call https, and trust \(authority).")
        }
        if !addition.settings.http.hosts.isEmpty {
            lines.append(
                "# node.http.hosts is a copy too, and a certificate of init has these names: docs/deploy.md#tls.")
        }
        let old: [String] = addition.changedHosts.map { (HostFolder(of: $0, in: path).path + "install").shellPath }
        return lines + [""] + old + addition.newHosts.map { HostFolder(of: $0, in: path).command(for: $0) }
    }
}

extension HostFolder {
    /// The command that gives this folder's host its node.
    fileprivate func command(for host: String?) -> String {
        guard let host, !HostList.isLoopback(host) else { return (path + "start").shellPath }
        return (path + "install").shellPath + " auto-cluster-sync_*.deb"
    }
}

extension String {
    /// A path that no program takes for an option.
    fileprivate var shellPath: String { (hasPrefix("-") ? "./" + self : self).shellWord }
}
