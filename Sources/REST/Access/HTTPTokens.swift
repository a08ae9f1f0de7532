internal import APIValues
internal import AutoClusterSyncNode
package import Logging
package import NodeConfiguration
package import Operations

/// The tokens of the REST API, as the settings and their files give them.
package struct HTTPTokens: Sendable {
    /// `nil`: requests need no token.
    package let general: AccessTokens?
    /// `nil`: admin operations answer only over loopback.
    package let admin: AccessTokens?
    /// By the name of the role.
    package let roles: [String: AccessTokens]
    private let settings: Settings.HTTP
    private let files: CredentialFiles
    private let logger: Logger

    /// Blocks. Throws an error whose description is one sentence for the operator.
    package init(_ settings: Settings.HTTP, files: CredentialFiles, logger: Logger) throws {
        (self.settings, self.files, self.logger) = (settings, files, logger)
        general = try settings.tokens.map { try AccessTokens(try Self.read($0, "tokens", files, logger)) }
        admin = try settings.adminTokens.map { try AccessTokens(try Self.read($0, "admin_tokens", files, logger)) }
        roles = try Dictionary(
            uniqueKeysWithValues: settings.roles.sorted { $0.key < $1.key }.map { role, source in
                (role, try AccessTokens(try Self.read(source, "roles.\(role).tokens", files, logger)))
            })
    }

    /// For each file of tokens: its name, and a function that reads it again. The tokens stay if that throws. It blocks.
    package var reloads: [(name: String, run: () throws -> Void)] {
        let sets: [(String, AccessTokens?, Settings.TokenSource?)] =
            [("tokens", general, settings.tokens), ("admin_tokens", admin, settings.adminTokens)]
            + roles.keys.sorted().map { ("roles.\($0).tokens", roles[$0], settings.roles[$0]) }
        return sets.compactMap { name, tokens, source in
            guard let tokens, let source, case .file = source else { return nil }
            return (name, { try tokens.replace(with: try Self.read(source, name, files, logger)) })
        }
    }

    private static func read(
        _ source: Settings.TokenSource, _ name: String, _ files: CredentialFiles, _ logger: Logger
    ) throws -> [AccessToken] {
        switch source {
        case .token(let token): return [token]
        case .file(let path):
            let key: String = "node.http.\(name)_file"
            let (tokens, isReadableByAll) = try AccessTokenFile.read(path, key: key, from: files)
            if isReadableByAll { logger.log(.warning, "Every user of this machine can read \(key)", [.path: path]) }
            return tokens
        }
    }
}
