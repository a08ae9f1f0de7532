internal import ACSNodeConfiguration
internal import ACSREST
internal import ACSRuntime
internal import AutoClusterSyncNode
internal import CNIOLinux
internal import Glibc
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

    /// Logs the result. Calls must not overlap.
    func run() async {
        do {
            guard let (settings, useRoles) = try await Blocking.run({ [self] in try changes() }) else { return }
            node.logger.info("Applying changed declarations")
            try await node.declare(Declarations(settings))
            guard !Task.isCancelled else { return }
            useRoles()
            roles.value = settings.http.roles
            publish()
            node.logger.log(.info, "Reloaded", [.reloaded: "collections, views, roles"])
        } catch {
            guard !Task.isCancelled else { return }
            node.logger.log(
                .error, "Could not reload collections, views and roles: the previous ones stay in use",
                [.reason: "\(error)"])
        }
    }

    /// `nil` if nothing has changed, or if a file was a pipe. Blocks.
    private func changes() throws -> (Settings, @Sendable () -> Void)? {
        let files: [String] = node.configuration.declarationFiles
        guard !files.isEmpty, !files.contains(where: Self.isPipe) else { return nil }
        let settings: Settings = try read()
        // The new `access` was checked against the new keys, and could mean something else under the old ones.
        guard settings.http.jwt == node.configuration.http.jwt else {
            throw StartError("node.http.jwt has changed, which needs a restart")
        }
        guard Declarations(settings) != node.declarations || settings.http.roles != roles.value else { return nil }
        return (settings, try tokens.prepare(roles: settings.http.roles))
    }

    private static func isPipe(_ path: String) -> Bool {
        var status: stat = stat()
        return stat(path, &status) == 0 && status.st_mode & S_IFMT != S_IFREG
    }
}
