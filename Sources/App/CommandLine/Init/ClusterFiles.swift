internal import ACSNodeConfiguration
internal import ACSStore
internal import Foundation
internal import Keys
internal import Transport
internal import TransportKit

/// The files of a new cluster.
struct ClusterFiles {
    let directory: String
    /// Checked. Empty: one node stands alone.
    let hosts: HostList
    let transport: TransportPlugin
    let port: UInt16
    /// A checked duration.
    let backupInterval: String
    /// The roles that get a file of tokens.
    var roles: [String] = []
    /// Whether the declarations are valid only with `node.http.jwt`.
    var needsJWT: Bool = false
    /// The first host restores a backup, which founds the cluster in place of `first.db`.
    var isRestored: Bool = false
    /// Each backup is a full copy on the disk of the database.
    private static let keptBackupCount: Int = 6

    /// The name of the cluster, and of its folder on each host. Neither YAML nor a shell gives it a meaning.
    var name: String {
        let last: String = URL(fileURLWithPath: directory).standardizedFileURL.lastPathComponent
        let words: [Substring] = last.split { !$0.isASCII || !($0.isLetter || $0.isNumber || $0 == "_") }
        return words.isEmpty ? "cluster" : String(words.joined(separator: "-").prefix(64))
    }

    /// Whether the transport has a second listener. A firewall needs a fixed port for it.
    var publishes: Bool { transport.options.contains { $0.name == "publish_addr" } }

    /// Writes all files with new secrets, and returns the settings of the first node. Replaces nothing.
    func write(declaration: String?) throws -> Settings {
        let key: String = try ClusterKey.random().base64
        var tunnels: Tunnels? = try hosts.hub.map { try Tunnels(hub: $0, ports: Tunnel.clusterPorts + [port]) }
        for site in hosts.sites { try tunnels?.connect(site) }
        let common: [String: String] = newSecrets()
        return try FileChanges.make { changes in
            if access(directory, F_OK) != 0 { try changes.createFolder(directory) }
            let cluster: FirstDatabase? = hosts.all.isEmpty || isRestored ? nil : FirstDatabase(clusterName: name)
            let first: [UInt8]? = try cluster.map {
                try HostFolder(of: nil, in: directory).content(of: $0, members: hosts.all)
            }
            var authority = try Authority(directory: directory)
            let nodes: [String?] = hosts.all.isEmpty ? [nil] : hosts.all
            let settings: [Settings] = try nodes.map { host in
                let folder = HostFolder(of: host, in: directory)
                if host != nil { try changes.createFolder(folder.path) }
                let tunnel: Tunnel? = host.flatMap { tunnels?[$0] }
                var files: [String: String] = tunnels == nil ? common : newSecrets()
                files[HostFolder.configuration] = configuration(
                    host.map { placement(of: $0, tunnels) }, tunnel: tunnel, key: key)
                files["collections.yaml"] = declaration ?? Self.noDeclaration
                files[Tunnel.fileName] = tunnel?.text
                for (name, text) in files.sorted(by: { $0.key < $1.key }) {
                    try changes.create(folder.path + name, text.utf8)
                }
                if let first { try changes.create(folder.path + HostFolder.firstDatabase, first) }
                if let cluster, host == hosts.all.first {
                    let founder: [UInt8] = try folder.content(of: cluster, members: hosts.all, isFounder: true)
                    try changes.create(folder.path + HostFolder.founderDatabase, founder)
                }
                if let host {
                    try authority.certify(host, aliases: tunnel.map { [$0.address] } ?? [], in: folder, &changes)
                }
                try folder.createScripts(for: host, cluster: name, hub: hosts.hub, &changes)
                return try folder.settings()
            }
            if !hosts.isLocal {
                let script: String = HostFolder(of: nil, in: directory).path + InstallScript.fileName
                try changes.create(script, RolloutScript.text.utf8, mode: 0o700)
            }
            try ScrapeFile(directory: directory, hosts: nodes, tunnels: tunnels, certified: hosts.all).write(&changes)
            return settings[0]
        }
    }

    /// By the name of the file.
    private func newSecrets() -> [String: String] {
        let names: [String] =
            ["tokens", "admin-tokens"] + roles.map { "\($0).tokens" } + (needsJWT ? ["jwt-secret"] : [])
        return Dictionary(uniqueKeysWithValues: names.map { ($0, HostFolder.newToken()) })
    }

    private func placement(of host: String, _ tunnels: Tunnels?) -> Placement {
        Placement(
            host: host, tunnelAddress: tunnels?[host]?.address,
            seeds: Placement.seeds(tunnels?.seeds(of: host, in: hosts) ?? hosts.all),
            site: tunnels == nil ? nil : hosts.sites.first { $0.contains(host) }?.first)
    }

    /// `nil` is the node that stands alone.
    private func configuration(_ placement: Placement?, tunnel: Tunnel?, key: String) -> String {
        var lines: [String] = [
            "# The files that the node reads lie beside this one. configs/reference.yaml explains every setting.",
            "collections_file: collections.yaml", "node:", placement?.nameLine ?? "  name: \"\(name)\"",
        ]
        if let site = placement?.siteLine { lines.append(site) }
        lines += ["  transport:", "    kind: \(transport.kind)"]
        if let placement { lines += placement.addressLines + (publishes ? [placement.publishLine] : []) }
        lines += [
            "  http:", placement?.httpLine ?? "    host: \"127.0.0.1\"", "    port: \(port)", "    tokens_file: tokens",
            "    admin_tokens_file: admin-tokens",
        ]
        lines += placement == nil ? [TLSLines.unusedLine] : TLSLines(tunnel: tunnel).all
        if !roles.isEmpty {
            lines.append("    roles:")
            lines += roles.map { "      \"\($0)\": {tokens_file: \"\($0).tokens\"}" }
        }
        if needsJWT { lines.append("    jwt: {secret_file: jwt-secret, roles_claim: roles}") }
        if !hosts.isLocal, hosts.hub == nil, hosts.all.count > 1 {
            lines += [
                "    drain: 10 # A stopping node serves for these seconds, while a balancer turns away.",
                "    # balanced: true # Behind a balancer that adds no X-Forwarded-For. Refuses /todos/{id}.",
            ]
        }
        lines += [
            "  database:", "    path: todos.db", "  backup:",
            "    # The package's service sets this variable to /var/backups/auto-cluster-sync.",
            "    directory: ${AUTO_CLUSTER_SYNC_BACKUPS:-backups}", "    interval: \(backupInterval)",
            "    keep: \(Self.keptBackupCount)",
        ]
        if let placement {
            lines += [
                "cluster:", "  name: \"\(name)\"", placement.seedsLine, "  encrypt_key: \"\(key)\"",
            ]
            if let hub = hosts.hub { lines += ["  profile: wan", "  hub: \"\(hub)\""] }
        }
        return lines.joined(separator: "\n") + "\n"
    }

    private static let noDeclaration: String = """
        # The same on all nodes. See docs/collections.md, or let "auto-cluster-sync declare FILE" propose a collection.
        collections:
        #  products:
        #    fields: {name: string, price: integer}

        """
}
