internal import ACSCommands
internal import ACSNodeConfiguration
internal import ACSRuntime
internal import ACSStore
internal import Foundation
internal import TransportKit

/// The folder of one host. Its files name each other by relative paths, so it works wherever it is copied.
struct HostFolder {
    static let configuration: String = "config.yaml"
    static let firstDatabase: String = "first.db"
    /// Stands in for `first.db` at the first start of the first host. The script that has used it removes it.
    static let founderDatabase: String = "founder.db"
    private static let maxFileBytes: Int = 16 << 20

    /// Ends with a slash.
    let path: String

    /// `nil` is the node that stands alone, which has its files in `directory` itself.
    init(of host: String?, in directory: String) {
        path = (directory.hasSuffix("/") ? directory : directory + "/") + (host.map { $0 + "/" } ?? "")
    }

    /// A line with 256 random bits.
    static func newToken() -> String {
        (0..<64).map { _ in String(UInt8.random(in: 0..<16), radix: 16) }.joined() + "\n"
    }

    func has(_ name: String) -> Bool { access(path + name, F_OK) == 0 }

    func read(_ name: String) throws -> SmallFile {
        do { return try SmallFile(path + name, maximumBytes: Self.maxFileBytes) } catch {
            throw CommandFailure("\(path + name): \(error)")
        }
    }

    /// Reads the configuration as a node in this folder would.
    func settings() throws -> Settings {
        try Settings.resolve(["config": path + Self.configuration], transports: .current, workingDirectory: path)
    }

    /// The content of `first.db`. SQLite makes it in this folder.
    func content(of database: FirstDatabase, members: [String], isFounder: Bool = false) throws -> [UInt8] {
        let name: String = "draft-\(Self.newToken().prefix(16)).db"
        defer { remove(path + name) }
        try database.write(to: path + name, members: members, isFounder: isFounder)
        return try read(name).bytes
    }

    /// Writes `start`, `install` for a host other than this machine, and `tunnel` in a cluster with a hub.
    func createScripts(for host: String?, cluster: String, hub: String?, _ changes: inout FileChanges) throws {
        let install = InstallScript(
            host: host ?? "localhost", cluster: cluster, id: InstallScript.newID(), hub: host == hub ? nil : hub)
        for (name, text) in Self.scripts(with: install, hasTunnel: hub != nil) {
            try changes.create(path + name, text.utf8, mode: 0o700)
        }
    }

    /// Replaces the scripts by those of this release. Returns whether any was another.
    func renewScripts(for host: String, hub: String?, _ changes: inout FileChanges) throws -> Bool {
        let install = try InstallScript(renewing: self, host: host, hub: host == hub ? nil : hub)
        return try Self.scripts(with: install, hasTunnel: hub != nil).map { name, text in
            try changes.replace(path + name, text.utf8, mode: 0o700)
        }.contains(true)
    }

    private static func scripts(with install: InstallScript, hasTunnel: Bool) -> [String: String] {
        var scripts: [String: String] = [StartScript.fileName: StartScript(cluster: install.cluster).text]
        if !HostList.isLoopback(install.host) { scripts[InstallScript.fileName] = install.text }
        if hasTunnel { scripts[TunnelScript.fileName] = TunnelScript.text }
        return scripts
    }

    /// Throws unless a node with this backup would belong to the cluster of `first.db`.
    func check(backup: String) throws {
        guard try FirstDatabase(path: backup) == FirstDatabase(path: path + Self.firstDatabase) else {
            throw CommandFailure(
                "the backup is of another cluster than first.db, so its node would stay apart. Install without "
                    + "--restore, and the node fetches all data. For a new cluster, see docs/backup.md#all-hosts-are-lost"
            )
        }
    }
}
