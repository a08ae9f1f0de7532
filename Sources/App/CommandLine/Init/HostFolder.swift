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

    /// Reads the configuration as a node would.
    func settings() throws -> Settings {
        try Settings.resolve(["config": path + Self.configuration], transports: .current)
    }

    /// The content of `first.db`. SQLite makes it in this folder.
    func content(of database: FirstDatabase, members: [String]) throws -> [UInt8] {
        let name: String = "draft-\(Self.newToken().prefix(16)).db"
        defer { remove(path + name) }
        try database.write(to: path + name, members: members)
        return try read(name).bytes
    }

    /// Writes `start`, and `install` for a host other than this machine.
    func createScripts(for host: String?, cluster: String, _ changes: inout FileChanges) throws {
        try changes.create(path + "start", StartScript(cluster: cluster).text.utf8, mode: 0o700)
        guard let host, !HostList.isLoopback(host) else { return }
        let script = InstallScript(host: host, cluster: cluster, id: String(Self.newToken().prefix(16)))
        try changes.create(path + "install", script.text.utf8, mode: 0o700)
    }
}
