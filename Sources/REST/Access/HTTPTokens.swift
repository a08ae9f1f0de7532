internal import ACSAPIValues
package import ACSNodeConfiguration
package import ACSOperations
internal import ACSRuntime
internal import AutoClusterSyncNode
package import Logging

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

    /// Blocks. Throws an error whose description is one sentence for the operator. Only a role may have no token.
    package init(_ settings: Settings.HTTP, files: CredentialFiles, logger: Logger) throws {
        (self.settings, self.files, self.logger) = (settings, files, logger)
        func load(_ source: Settings.TokenSource, _ name: String, mayBeEmpty: Bool = false) throws -> AccessTokens {
            switch source {
            case .token(let token): return try AccessTokens([token])
            case .file(let path):
                let tokens: AccessTokens = try AccessTokens([])
                try Self.fill(tokens, from: path, name, mayBeEmpty: mayBeEmpty, files, logger)
                return tokens
            }
        }
        general = try settings.tokens.map { try load($0, "tokens") }
        admin = try settings.adminTokens.map { try load($0, "admin_tokens") }
        roles = try Dictionary(
            uniqueKeysWithValues: settings.roles.sorted { $0.key < $1.key }.map { role, source in
                (role, try load(source, "roles.\(role).tokens", mayBeEmpty: true))
            })
    }

    /// For each file of tokens: its name, and a function that reads it again. It blocks. Afterwards only the tokens that
    /// it has found are accepted, also if it throws.
    package var reloads: [(name: String, run: () throws -> Void)] {
        let sets: [(String, AccessTokens?, Settings.TokenSource?)] =
            [("tokens", general, settings.tokens), ("admin_tokens", admin, settings.adminTokens)]
            + roles.keys.sorted().map { ("roles.\($0).tokens", roles[$0], settings.roles[$0]) }
        return sets.compactMap { name, tokens, source in
            guard let tokens, case .file(let path)? = source else { return nil }
            return (name, { try Self.fill(tokens, from: path, name, mayBeEmpty: true, files, logger) })
        }
    }

    /// A fault must neither keep a withdrawn token alive, nor lock out the clients of the file's other lines.
    private static func fill(
        _ tokens: AccessTokens, from path: String, _ name: String, mayBeEmpty: Bool, _ files: CredentialFiles,
        _ logger: Logger
    ) throws {
        let key: String = "node.http.\(name)_file"
        let file: SmallFile
        do { file = try files.read(path, key: key, maximumBytes: AccessTokenFile.maximumBytes) } catch {
            try tokens.replace(with: [])
            throw error
        }
        let found: [AccessToken]
        do { found = try AccessTokenFile.parse(file.bytes, mayBeEmpty: mayBeEmpty) } catch {
            try tokens.replace(with: AccessTokenFile.validTokens(in: file.bytes))
            throw UnusableFile(key: key, path: path, reason: error.description)
        }
        try tokens.replace(with: found)
        if found.isEmpty {
            logger.log(.warning, "\(key) holds no token, and admits nobody", [.path: path])
        } else if file.isReadableByAll {
            logger.log(.warning, "Every user of this machine can read \(key)", [.path: path])
        }
    }
}
