internal import ACSCommands
internal import ACSNodeConfiguration
internal import ACSRuntime
internal import ACSStore
internal import ArgumentParser
internal import Foundation
internal import TransportKit

/// The directory of a cluster that `init` has written. A new host gets the files of an old one, with the operator's edits.
struct ClusterDirectory {
    /// What `add` has done.
    struct Addition {
        let newHosts: [String]
        /// The old hosts whose tunnels have changed, the hub first.
        let changedHosts: [String]
        /// Whether old folders had the scripts of another release.
        let wasOutdated: Bool
        /// The host whose files were copied.
        let model: String
        let hasHub: Bool
        /// Those of a new host.
        let settings: Settings
        /// The new hosts that have a copy of the operator's certificate.
        let uncertified: [String]
    }

    /// What `update` has done.
    struct Update {
        /// Whether any script or tunnel is another.
        var hasNewScripts: Bool = false
        /// Whether any host has another file of TLS.
        var hasNewCertificates: Bool = false
        var hasNewAuthority: Bool = false
        /// The hosts whose configurations had no TLS.
        var secured: [String] = []
        /// The addresses of the tunnel, with a hub.
        var tunnelRange: String?
    }

    static let updateAdvice: String = "Without options, init renews the scripts and the certificates"

    let path: String
    /// The names of the folders, sorted.
    let hosts: [String]

    /// `nil` unless a folder in it has a configuration and the script `start`.
    init?(_ path: String) {
        let names: [String] = (try? FileManager.default.contentsOfDirectory(atPath: path)) ?? []
        let hosts: [String] = names.sorted().filter { name in
            let folder = HostFolder(of: name, in: path)
            guard folder.has("start"), let text = try? folder.read(HostFolder.configuration).text else { return false }
            return text.contains("\ncluster:")
        }
        guard !hosts.isEmpty else { return nil }
        self.path = path
        self.hosts = hosts
    }

    /// Brings the scripts, TLS, the tunnels and the scrape file up to date, and prepares new keys.
    func update(renewing renewed: [String]) throws -> Update {
        var tunnels: Tunnels? = try readTunnels()
        guard tunnels != nil || renewed.isEmpty else {
            throw CommandFailure(
                "--renew: \(path) has no hub, and so no WireGuard keys; see docs/security.md#changing-the-key")
        }
        for host in renewed { try tunnels?.renewKey(of: host) }
        return try FileChanges.make { changes in
            var update = Update(tunnelRange: tunnels?.hub.range)
            var authority = try Authority(directory: path)
            for host in hosts {
                let file: String = folder(host).path + HostFolder.configuration
                let text: String = try folder(host).read(HostFolder.configuration).text
                let secure: String = try TLSLines(tunnel: tunnels?[host]).added(to: text, path: file)
                if secure != text {
                    try changes.replace(file, secure.utf8)
                    update.secured.append(host)
                }
                if try certify(host, tunnels, by: &authority, &changes) { update.hasNewCertificates = true }
            }
            update.hasNewAuthority = authority.isNew
            update.hasNewScripts = try renewScripts(hub: tunnels?.hub.host, &changes)
            if try !replace(tunnels, &changes).isEmpty { update.hasNewScripts = true }
            try ScrapeFile(directory: path, hosts: hosts, tunnels: tunnels, certified: authority.certified)
                .write(&changes)
            return update
        }
    }

    /// Leaves a host alone whose configuration names other files. Returns whether any file is new.
    @discardableResult
    private func certify(
        _ host: String, _ tunnels: Tunnels?, by authority: inout Authority, _ changes: inout FileChanges
    )
        throws -> Bool
    {
        let file: String = changes.draft(of: folder(host).path + HostFolder.configuration)
        // The configuration may need files or variables that only the host has.
        guard let http = Settings.HTTP.salvage(from: file, locator: FileLocator(), transports: .current)?.http,
            http.hasFilesOfInit
        else { return false }
        let aliases: [String] = http.hosts + (tunnels?[host].map { [$0.address] } ?? [])
        return try authority.certify(host, aliases: aliases, in: folder(host), &changes)
    }

    /// Writes the folders of the new hosts. In the old folders it replaces only `first.db`, `wg0.conf` and the scripts.
    func add(_ list: HostList) throws -> Addition {
        let old: Tunnels? = try readTunnels()
        let newHosts: [String] = try newHosts(in: list, hub: old?.hub.host)
        var tunnels: Tunnels? = old
        for site in list.sites { try tunnels?.connect(site) }
        // The hub may have settings and secrets that no site should have.
        let model: String = old?.sites.first?.host ?? hosts[0]
        let settings: Settings = try folder(model).settings()
        guard let cluster = settings.cluster else { throw CommandFailure("\(folder(model).path) has no cluster") }
        return try FileChanges.make { changes in
            let first: [UInt8]? = try firstDatabase(of: model, cluster: cluster.name, members: hosts + newHosts)
            var authority = try Authority(directory: path)
            let written: [Settings] = try newHosts.map { host in
                let seeds: [HostAndPort] =
                    tunnels.map { Placement.seeds($0.seeds(of: host, in: list)) }
                    ?? cluster.seeds + Placement.seeds(newHosts).filter { !cluster.seeds.contains($0) }
                let placement = Placement(
                    host: host, tunnelAddress: tunnels?[host]?.address, seeds: seeds,
                    site: cluster.hub == nil ? nil : tunnels.map { siteName(of: host, $0) })
                var files: [String: [UInt8]] = try files(of: model, settings, for: placement, tunnel: tunnels?[host])
                files[Tunnel.fileName] = tunnels?[host].map { Array($0.text.utf8) }
                files[HostFolder.firstDatabase] = first
                try changes.createFolder(folder(host).path)
                for (name, content) in files { try changes.create(folder(host).path + name, content) }
                try folder(host).createScripts(for: host, cluster: cluster.name, hub: old?.hub.host, &changes)
                try certify(host, tunnels, by: &authority, &changes)
                return try checkedSettings(of: placement, model: model)
            }
            let wasOutdated: Bool = try renewScripts(hub: old?.hub.host, &changes)
            let changed: [String] = try replace(tunnels, &changes)
            try ScrapeFile(directory: path, hosts: hosts + newHosts, tunnels: tunnels, certified: authority.certified)
                .write(&changes)
            // An old host that loses its disk has to wait for the new ones too.
            for host in hosts where folder(host).has(HostFolder.firstDatabase) {
                if let first { try changes.replace(folder(host).path + HostFolder.firstDatabase, first) }
                guard first != nil, folder(host).has(HostFolder.founderDatabase) else { continue }
                let path: String = folder(host).path + HostFolder.founderDatabase
                try changes.replace(
                    path,
                    folder(host).content(of: FirstDatabase(path: path), members: hosts + newHosts, isFounder: true))
            }
            return Addition(
                newHosts: newHosts, changedHosts: changed, wasOutdated: wasOutdated, model: model, hasHub: old != nil,
                settings: written[0], uncertified: newHosts.filter { !authority.certified.contains($0) })
        }
    }

    /// The name that a host of this site has for it, or else the name of its first host.
    private func siteName(of host: String, _ tunnels: Tunnels) -> String {
        let site: [String] = tunnels.site(of: host)
        return site.lazy.compactMap { value(of: "site", in: $0) }.first ?? site.first ?? host
    }

    /// A setting that stands directly below its section. See `ports(of:)` for why this reads lines.
    private func value(of key: String, in host: String) -> String? {
        let lines: [String] =
            (try? folder(host).read(HostFolder.configuration).text)?.components(separatedBy: "\n") ?? []
        let prefix: String = "  \(key):"
        return lines.first { $0.hasPrefix(prefix) }.map {
            $0.dropFirst(prefix.count).components(separatedBy: " #")[0].trimmingCharacters(in: [" ", "\"", "'"])
        }
    }

    /// Whether all nodes run on this machine.
    var isLocal: Bool { hosts.allSatisfy(HostList.isLoopback) }

    var rolloutScript: String { HostFolder(of: nil, in: path).path + InstallScript.fileName }

    private func folder(_ host: String) -> HostFolder { HostFolder(of: host, in: path) }

    /// Returns whether any script was another.
    private func renewScripts(hub: String?, _ changes: inout FileChanges) throws -> Bool {
        let results: [Bool] = try hosts.map { try folder($0).renewScripts(for: $0, hub: hub, &changes) }
        guard !isLocal else { return results.contains(true) }
        return try changes.replace(rolloutScript, RolloutScript.text.utf8, mode: 0o700) || results.contains(true)
    }

    /// Returns the old hosts whose files were other, the hub first. A site that is locked out does not count.
    private func replace(_ tunnels: Tunnels?, _ changes: inout FileChanges) throws -> [String] {
        guard let tunnels else { return [] }
        return try tunnels.all.filter { hosts.contains($0.host) }.filter { tunnel in
            try changes.replace(folder(tunnel.host).path + Tunnel.fileName, tunnel.text.utf8)
                && (tunnel.isHub || tunnels.hub.hasPeer(named: tunnel.host))
        }.map(\.host)
    }

    /// The ports of a host's node. Its configuration may need files or variables that only the host has, so this reads lines.
    private func ports(of host: String) throws -> [UInt16] {
        let lines: [String] = try folder(host).read(HostFolder.configuration).text.components(separatedBy: "\n")
        let ports: [UInt16] = lines.compactMap { line in
            let words: [Substring] = line.prefix { $0 != "#" }.split { " :\"'".contains($0) }
            guard let key = words.first, ["bind_addr", "publish_addr", "port"].contains(key) else { return nil }
            return words.last.flatMap { UInt16($0) }
        }
        return Tunnel.clusterPorts + ports
    }

    private func readTunnels() throws -> Tunnels? {
        let all: [Tunnel] = try hosts.filter { folder($0).has(Tunnel.fileName) }.map { host in
            let text: String = try folder(host).read(Tunnel.fileName).text
            let ports: [UInt16] = try ports(of: host)
            do { return try Tunnel(host: host, text: text, ports: ports) } catch {
                throw CommandFailure("\(folder(host).path + Tunnel.fileName): \(error)")
            }
        }
        guard !all.isEmpty else { return nil }
        let model: Tunnel = all.first { !$0.isHub } ?? all[0]
        guard let tunnels = Tunnels(all, ports: try ports(of: model.host)) else {
            throw CommandFailure("\(path) lacks the folder of its hub")
        }
        return tunnels
    }

    private func newHosts(in list: HostList, hub: String?) throws -> [String] {
        let known: String = "\(path) has the hosts \(hosts.joined(separator: ", "))"
        guard list.hub == nil || list.hub == hub else {
            throw ValidationError("--hub: \(known), and \(hub.map { "the hub \($0)" } ?? "no hub")")
        }
        guard hub != nil || !list.hasNeighbours else { throw ValidationError("--hosts: + needs a cluster with a hub") }
        guard !list.sites.isEmpty else { throw CommandFailure("\(known). Name further ones with --hosts") }
        for site in list.sites {
            let found: [String] = site.filter { host in hosts.contains { $0.lowercased() == host.lowercased() } }
            // An old site may be named beside a new neighbour.
            guard found.count < site.count, found.allSatisfy({ hosts.contains($0) && $0 != hub }) else {
                throw CommandFailure(
                    "\(known), so \(found.joined(separator: "+")) exists already. \(Self.updateAdvice)")
            }
        }
        guard list.isLocal == isLocal else {
            throw ValidationError("--hosts: other hosts cannot reach a loopback address, and \(known)")
        }
        return list.sites.joined().filter { !hosts.contains($0) }
    }

    /// `nil` if the cluster has none, or has got another name since.
    private func firstDatabase(of model: String, cluster: String, members: [String]) throws -> [UInt8]? {
        guard folder(model).has(HostFolder.firstDatabase) else { return nil }
        let first = try FirstDatabase(path: folder(model).path + HostFolder.firstDatabase)
        return first.clusterName == cluster ? try folder(model).content(of: first, members: members) : nil
    }

    /// The configuration, and the files in the model's folder that it names. With a hub, tokens and a JWT secret are new.
    private func files(of model: String, _ settings: Settings, for placement: Placement, tunnel: Tunnel?) throws
        -> [String: [UInt8]]
    {
        let source: HostFolder = folder(model)
        let text: String = try source.read(HostFolder.configuration).text
        let words: Set<Substring> = Set(text.split { $0.isWhitespace || "\"',{}[]/".contains($0) })
        let secrets: [String] = placement.tunnelAddress == nil ? [] : settings.http.secretFiles
        var files: [String: [UInt8]] = [:]
        for name in try FileManager.default.contentsOfDirectory(atPath: source.path) where words.contains(name[...]) {
            // A node that `start` has run keeps its data in the folder.
            let isOwn: Bool =
                name.hasSuffix(".db") || ["start", "install", "tunnel", "node.log", "node.pid"].contains(name)
            guard !isOwn, !ConfigurationFile.isPipe(source.path + name) else { continue }
            let isSecret: Bool = secrets.contains { $0 == name || $0.hasSuffix("/" + name) }
            files[name] = isSecret ? Array(HostFolder.newToken().utf8) : try source.read(name).bytes
        }
        // Only a certificate that the operator has made for this host too is of use to it.
        let certificate: Certificate? = try source.certificate(Authority.hostCertificateFile)
        let isShared: Bool = certificate.map { !$0.isOfInit && $0.names(placement.host) } ?? false
        if !isShared, settings.http.tls == nil || settings.http.hasFilesOfInit {
            for name in [Authority.hostCertificateFile, Authority.hostKeyFile] { files[name] = nil }
        }
        let configuration: String = try TLSLines(tunnel: tunnel)
            .added(to: placement.applied(to: text), path: source.path + HostFolder.configuration)
        files[HostFolder.configuration] = Array(configuration.utf8)
        return files
    }

    private func checkedSettings(of placement: Placement, model: String) throws -> Settings {
        guard let settings = try? folder(placement.host).settings(), settings.nodeName == placement.host,
            let cluster = settings.cluster, cluster.seeds == placement.seeds,
            cluster.bindAddress.host == placement.bindHost,
            cluster.advertiseAddress == nil || cluster.advertiseAddress?.host == placement.host
        else {
            throw CommandFailure(
                "\(folder(model).path + HostFolder.configuration): expected name, bind_addr, advertise_addr and seeds "
                    + "each on a line of its own, as init writes them, and the files that it names in its folder")
        }
        return settings
    }
}

extension Settings.HTTP {
    private var tokenSources: [Settings.TokenSource] { [tokens, adminTokens].compactMap { $0 } + roles.values }

    /// The paths of the files with tokens, and of a JWT secret.
    fileprivate var secretFiles: [String] {
        var paths: [String] = tokenSources.compactMap { if case .file(let path) = $0 { path } else { nil } }
        if case .secretFile(let path)? = jwt?.keys { paths.append(path) }
        return paths
    }

    /// Whether `tls` names the files that `Authority` writes, as they lie in the folder or on the host.
    fileprivate var hasFilesOfInit: Bool {
        ["", "./", PackagedService.folder + "/"].contains {
            tls?.certificate == $0 + Authority.hostCertificateFile && tls?.key == $0 + Authority.hostKeyFile
        }
    }

    /// Whether the configuration itself has a token.
    var hasInlineToken: Bool { tokenSources.contains { if case .token = $0 { true } else { false } } }
}
