internal import ACSNodeConfiguration
internal import ACSREST
internal import ACSRuntime
internal import AutoClusterSyncNode
internal import Logging

/// Gives a running node the collections, views and roles that its files or its cluster have now. A fault changes nothing.
/// Calls must not overlap.
final class DeclarationReload: Sendable {
    private let node: Node
    private let tokens: HTTPTokens
    /// Reads the settings as at the start.
    private let read: @Sendable () throws -> Settings
    /// Makes the server answer by the node's declarations.
    private let publish: @Sendable () -> Void
    private let roles: LockedBox<[String: Settings.TokenSource]>
    private let own: LockedBox<OwnDeclarations>

    init(
        _ node: Node, tokens: HTTPTokens, read: @escaping @Sendable () throws -> Settings,
        publish: @escaping @Sendable () -> Void
    ) {
        (self.node, self.tokens, self.read, self.publish) = (node, tokens, read, publish)
        roles = LockedBox(node.configuration.http.roles)
        own = LockedBox(OwnDeclarations(digest: Declarations(node.configuration).digest))
    }

    /// The fault of a reload that has found an edit of declarations which the node ignores. It ends when the files are as
    /// before, or when `apply` brings the same declarations.
    var ignoredEdit: [String] { own.value.hasIgnoredEdit ? [OwnDeclarations.ignoredEditFault] : [] }

    /// Call this before the node runs. `request` asks for a call of `follow`.
    func onSharedDeclarations(_ request: @escaping @Sendable () -> Void) {
        node.onSharedDeclarations(serve: publish, follow: request)
    }

    /// Takes what the files have. It has logged the faults that it returns.
    func run() async -> ReloadResult {
        var reloaded: [String] = []
        let faults: [String] = await logging(
            "Could not reload collections, views and roles: the previous ones stay in use"
        ) {
            let isShared: Bool = await node.hasSharedDeclarations
            guard let (settings, useRoles) = try await Blocking.run({ [self] in try changes(isShared: isShared) })
            else {
                return
            }
            func serve() {
                useRoles()
                roles.value = settings.http.roles
                publish()
            }
            if isShared {
                node.serveAnew(serve)
                reloaded = ["roles"]
                return
            }
            if node.configuration.collections.isEmpty, !settings.collections.isEmpty {
                try await node.requireMetCluster()
            }
            node.logger.info("Applying changed declarations")
            node.logger.noteWarnings(of: settings)
            let declared = Declarations(settings)
            try await node.declare(declared, isForced: settings.forcesDeclarations, serve: serve)
            own.value = OwnDeclarations(digest: declared.digest)
            reloaded = ["collections", "views", "roles"]
        }
        return ReloadResult(reloaded: reloaded, faults: faults)
    }

    /// Follows the shared declarations. Logs the result, and returns the faults.
    func follow() async -> [String] {
        await logging("Could not follow the shared declarations: the previous tables stay, with no withdrawn right") {
            noteSharedDeclarations()
            let hasWork: Bool = node.hasToFollow
            if hasWork { node.logger.info("Applying the shared declarations") }
            try await node.followSharedDeclarations(serve: publish)
            for fault in node.configuration.openingWarnings(ofShared: node.replacedByApply) {
                node.logger.log(.error, "The shared declarations have a fault; apply mended ones", [.reason: fault])
            }
            guard hasWork else { return }
            var settings: Settings = node.configuration
            settings.http.roles = roles.value
            for warning in settings.warnings(ofShared: node.declarations.file) {
                node.logger.log(.warning, "Check the shared declarations", [.reason: warning])
            }
            node.logger.log(.info, "Reloaded", [.reloaded: "shared collections, views"])
        }
    }

    private func noteSharedDeclarations() {
        let file: CollectionsFile = node.replacedByApply
        own.update { $0.note(inForce: (file.collections + file.views).digest) }
    }

    private func logging(_ failure: Logger.Message, _ body: () async throws -> Void) async -> [String] {
        do { try await body() } catch {
            guard !Task.isCancelled else { return [] }
            node.logger.log(.error, failure, [.reason: "\(error)"])
            return ["\(error)"]
        }
        return []
    }

    /// `nil` if nothing has changed, or if a file was a pipe. `isShared`: the declarations in the files do not count. Blocks.
    private func changes(isShared: Bool) throws -> (Settings, @Sendable () -> Void)? {
        let files: [String] = node.configuration.declarationFiles
        guard !files.isEmpty, !files.contains(where: ConfigurationFile.isPipe) else { return nil }
        let settings: Settings = try read()
        // The new `access` was written for the new guards, and could mean something else under the old ones.
        let old: Settings.HTTP = node.configuration.http
        guard settings.http.jwt == old.jwt, (settings.http.tokens == nil) == (old.tokens == nil) else {
            throw StartError("node.http.jwt has changed, or whether there is a node.http.token; that needs a restart")
        }
        guard settings.http.allowsOpen ?? false == old.allowsOpen ?? false,
            settings.http.clearNetworks ?? [] == old.clearNetworks ?? [],
            settings.isOpenOnPurpose == node.configuration.isOpenOnPurpose
        else {
            throw StartError("node.http.allow_open, allow_clear or 'token: null' has changed; that needs a restart")
        }
        if settings.http.adminTokens != old.adminTokens {
            node.logger.warning("node.http.admin_token or admin_tokens_file has changed; that needs a restart")
        }
        if settings.sharesDeclarations != node.configuration.sharesDeclarations
            || settings.cluster?.profile != node.configuration.cluster?.profile
        {
            node.logger.warning("cluster.declarations or cluster.profile has changed; that needs a restart")
        }
        if settings.cluster?.hub != node.configuration.cluster?.hub
            || settings.cluster?.site != node.configuration.cluster?.site
        {
            node.logger.warning("cluster.hub or node.site has changed; that needs a restart")
        }
        let own = Declarations(settings)
        if isShared {
            self.own.update { $0.note(inFiles: own.digest) }
            noteSharedDeclarations()
            for fault in ignoredEdit {
                node.logger.log(.error, "Could not reload collections and views", [.reason: fault])
            }
        }
        let isChanged: Bool = own != node.declarations || node.keptDeclarations != nil
        guard !isShared && isChanged || settings.http.roles != roles.value else {
            return nil
        }
        return (settings, try tokens.prepare(roles: settings.http.roles))
    }
}
