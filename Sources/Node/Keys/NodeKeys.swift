internal import ACSCluster
internal import ACSNodeConfiguration
internal import ACSRuntime
internal import Keys
package import Logging
internal import TransportKit

/// The keys of a node outside of its core: the keyring file, and the ring that the transport uses.
struct NodeKeys: Sendable {
    /// For the core.
    let configuration: KeyConfiguration
    let shared: SharedKeyring
    private let path: String
    private let logger: Logger

    /// Reads the keyring file, if there is one. Creates nothing.
    init(_ settings: NodeSettings, _ cluster: NodeSettings.Cluster, logger: Logger) throws(UnusableFile) {
        path = cluster.keyringFile ?? settings.database.path + ".keyring"
        let saved = try KeyringFile.read(path, configured: cluster.keyring)
        var configuration = KeyConfiguration(
            configured: cluster.keyring, saved: saved, firstTicket: .random(in: .min ... .max))
        configuration.isFixed = !cluster.transport.followsKeyring
        let ring = configuration.file.ring
        guard ring.entries.count == 1 || !configuration.isFixed else {
            throw UnusableFile(
                key: NodeSettings.keyringFileSetting, path: path,
                reason: "it has several keys, and this transport has no keyring")
        }
        (self.configuration, self.logger, shared) = (configuration, logger, SharedKeyring(ring))
        if ring != cluster.keyring {
            logger.log(
                .warning,
                "The keyring file overrides the keys of the configuration, and all its keys decrypt: update the configuration, or remove the file",
                [.path: path, .keys: ring.names.text])
        }
        if saved != nil, SmallFile.isReadableByAll(path) {
            logger.log(.warning, "Every user of this machine can read the keyring file: chmod 600", [.path: path])
        }
    }

    /// Replaces the keyring file. Returns `false` after a failure, which it logs.
    func save(_ file: KeyringFile) async -> Bool {
        do {
            try await Blocking.run { [path] in try file.write(to: path) }
            return true
        } catch {
            logger.log(.error, "Could not write the keyring file: the keys stay as they are", [.reason: "\(error)"])
            return false
        }
    }
}

extension NodeSettings {
    /// Reads the keyring file as a start does, with the same errors and warnings. Blocks.
    package func checkKeys(logger: Logger) throws { _ = try cluster.map { try NodeKeys(self, $0, logger: logger) } }
}
