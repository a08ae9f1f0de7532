internal import ACSNodeConfiguration
internal import ACSREST
internal import ACSRuntime
internal import AutoClusterSyncNode
internal import Logging

/// Gives a running node the collections, views and roles that its files have now. A fault changes nothing.
final class DeclarationReload: Sendable {
    private let node: Node
    private let tokens: HTTPTokens
    /// Reads the settings as at the start.
    private let read: @Sendable () throws -> Settings
    /// Makes the server answer by the node's declarations.
    private let publish: @Sendable () -> Void
    private let roles: LockedBox<[String: Settings.TokenSource]>

    init(
        _ node: Node, tokens: HTTPTokens, read: @escaping @Sendable () throws -> Settings,
        publish: @escaping @Sendable () -> Void
    ) {
        (self.node, self.tokens, self.read, self.publish) = (node, tokens, read, publish)
        roles = LockedBox(node.configuration.http.roles)
    }

    /// Logs the result, and returns the faults. Calls must not overlap.
    func run() async -> [String] {
        do {
            guard let (settings, useRoles) = try await Blocking.run({ [self] in try changes() }) else { return [] }
            node.logger.info("Applying changed declarations")
            node.logger.noteWarnings(of: settings)
            try await node.declare(Declarations(settings)) {
                useRoles()
                roles.value = settings.http.roles
                publish()
            }
            node.logger.log(.info, "Reloaded", [.reloaded: "collections, views, roles"])
            return []
        } catch {
            guard !Task.isCancelled else { return [] }
            node.logger.log(
                .error, "Could not reload collections, views and roles: the previous ones stay in use",
                [.reason: "\(error)"])
            return ["\(error)"]
        }
    }

    /// `nil` if nothing has changed, or if a file was a pipe. Blocks.
    private func changes() throws -> (Settings, @Sendable () -> Void)? {
        let files: [String] = node.configuration.declarationFiles
        guard !files.isEmpty, !files.contains(where: ConfigurationFile.isPipe) else { return nil }
        let settings: Settings = try read()
        // The new `access` was written for the new guards, and could mean something else under the old ones.
        let old: Settings.HTTP = node.configuration.http
        guard settings.http.jwt == old.jwt, (settings.http.tokens == nil) == (old.tokens == nil) else {
            throw StartError("node.http.jwt has changed, or whether there is a node.http.token; that needs a restart")
        }
        if settings.http.adminTokens != old.adminTokens {
            node.logger.warning("node.http.admin_token or admin_tokens_file has changed; that needs a restart")
        }
        guard Declarations(settings) != node.declarations || settings.http.roles != roles.value else {
            if let warning = settings.collectionsFileWarning {
                node.logger.log(.warning, "Check the configuration", [.reason: warning])
            }
            return nil
        }
        return (settings, try tokens.prepare(roles: settings.http.roles))
    }
}
