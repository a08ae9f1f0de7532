package import ACSAPIValues
package import ACSNodeConfiguration
package import ACSOperations
internal import ACSRuntime
package import AutoClusterSyncNode
package import Logging

/// The tokens of the REST API, as the settings and their files give them.
package struct HTTPTokens: Sendable {
    /// Gets the text at a URL, in bounded time.
    package typealias Download = @Sendable (_ url: String, _ maximumBytes: Int) async throws -> String
    private typealias Role = (source: Settings.TokenSource, tokens: AccessTokens)

    /// `nil`: requests need no token.
    package let general: AccessTokens?
    /// `nil`: admin operations admit nobody.
    package let admin: AccessTokens?
    /// The file of the admin token, if the program has made that token.
    let adminTokenPath: String?
    /// `nil`: no JWT is valid.
    private let verifier: JWTVerifier?
    /// For keys that come from a URL. It must run beside the server.
    let fetcher: KeySetFetcher?
    private let roleSets: LockedBox<[String: Role]> = LockedBox([:])
    private let settings: Settings.HTTP
    private let files: CredentialFiles
    private let logger: Logger

    /// Blocks. Throws an error whose description is one sentence for the operator. Only a role may have no token. Fetched
    /// keys are kept beside `database`. `madeAdmin` is for settings without an admin token.
    package init(
        _ settings: Settings.HTTP, database: String = "", download: Download? = nil,
        madeAdmin: (token: AccessToken, path: String)? = nil, files: CredentialFiles, clock: HeldClock, logger: Logger
    ) throws {
        (self.settings, self.files, self.logger) = (settings, files, logger)
        general = try settings.tokens.map { try Self.load($0, "tokens", files, logger) }
        let adminSource: Settings.TokenSource? = settings.adminTokens ?? madeAdmin.map { .token($0.token) }
        admin = try adminSource.map { try Self.load($0, "admin_tokens", files, logger) }
        adminTokenPath = madeAdmin?.path
        verifier = settings.jwt.map { JWTVerifier($0, clock: clock) }
        if let verifier, case .url(let url)? = settings.jwt?.keys {
            guard let download else {
                throw StartError("node.http.jwt.jwks_url needs the program auto-cluster-sync; use jwks_file")
            }
            let file: KeySetCopy = KeySetCopy(of: url, at: database + "-jwks", clock: clock, logger: logger)
            fetcher = KeySetFetcher(url: url, file: file, download: download, for: verifier, logger: logger)
        } else {
            fetcher = nil
            try loadKeys()
        }
        try prepare(roles: settings.roles)()
    }

    /// By the name of the role.
    package var roles: [String: AccessTokens] { roleSets.value.mapValues(\.tokens) }

    /// See `API.identify`.
    var identify: (@Sendable (String) async -> Result<Identity, Identity.Fault>)? {
        guard let verifier else { return nil }
        return { [fetcher] token in await verifier.identify(token) { await fetcher?.refresh() } }
    }

    /// Reads the tokens of new and changed roles. Blocks. The result puts them to use, and withdraws the replaced ones.
    package func prepare(roles: [String: Settings.TokenSource]) throws -> @Sendable () -> Void {
        let old: [String: Role] = roleSets.value
        var new: [String: Role] = old.filter { roles[$0.key] == $0.value.source }
        for (name, source) in roles.sorted(by: { $0.key < $1.key }) where new[name] == nil {
            new[name] = (source, try Self.load(source, "roles.\(name).tokens", mayBeEmpty: true, files, logger))
        }
        return { [roleSets, new] in
            roleSets.value = new
            for (name, role) in old where new[name]?.tokens !== role.tokens { try? role.tokens.replace(with: []) }
        }
    }

    /// For each file of tokens or keys: its name, and a function that reads it again. It blocks. Afterwards only the tokens
    /// that it has found are accepted, also if it throws. Keys stay as they are then.
    package var reloads: [(name: String, run: () throws -> Void)] {
        let sets: [(String, AccessTokens?, Settings.TokenSource?)] =
            [("tokens", general, settings.tokens), ("admin_tokens", admin, settings.adminTokens)]
            + roleSets.value.sorted { $0.key < $1.key }.map { ("roles.\($0).tokens", $1.tokens, $1.source) }
        let all: [(name: String, run: () throws -> Void)] = sets.compactMap { name, tokens, source in
            guard let tokens, case .file(let path)? = source else { return nil }
            return (name, { try Self.fill(tokens, from: path, name, mayBeEmpty: true, files, logger) })
        }
        return all + (verifier == nil ? [] : [("jwt", loadKeys)])
    }

    private func loadKeys() throws {
        func read(_ path: String, _ name: String, _ parse: (SmallFile, String) throws -> [SigningKey]) throws {
            let key: String = "node.http.jwt.\(name)"
            let path: String = try files.locator.locate(path, key: key)
            let file: SmallFile = try files.read(path, key: key, maximumBytes: SigningKey.maximumSetBytes)
            do { verifier?.keys = try parse(file, path) } catch {
                throw UnusableFile(key: key, path: path, reason: "\(error)")
            }
        }
        switch settings.jwt?.keys {
        case .file(let path)?:
            try read(path, "jwks_file") { file, _ in
                try SigningKey.all(in: file.text) { fault in
                    logger.log(.warning, "Skipped an unusable key of the login service", [.reason: fault])
                }
            }
        case .secretFile(let path)?:
            try read(path, "secret_file") { file, path in
                if file.isReadableByAll {
                    logger.log(.warning, "Every user of this machine can read node.http.jwt.secret_file", [.path: path])
                }
                return [try SigningKey(secret: file.bytes)]
            }
        case .url?, nil: fetcher?.request()
        }
    }

    private static func load(
        _ source: Settings.TokenSource, _ name: String, mayBeEmpty: Bool = false, _ files: CredentialFiles,
        _ logger: Logger
    ) throws -> AccessTokens {
        switch source {
        case .token(let token): return try AccessTokens([token])
        case .file(let path):
            let tokens: AccessTokens = try AccessTokens([])
            try fill(tokens, from: path, name, mayBeEmpty: mayBeEmpty, files, logger)
            return tokens
        }
    }

    /// A fault must neither keep a withdrawn token alive, nor lock out the clients of the file's other lines.
    private static func fill(
        _ tokens: AccessTokens, from given: String, _ name: String, mayBeEmpty: Bool, _ files: CredentialFiles,
        _ logger: Logger
    ) throws {
        let key: String = "node.http.\(name)_file"
        let path: String
        do { path = try files.locator.locate(given, key: key) } catch {
            // The operator may have withdrawn a token in either file.
            let lists: [[AccessToken]] = files.locator.contents(of: given).map {
                AccessTokenFile.validTokens(in: $0 ?? [])
            }
            try tokens.replace(with: lists[0].filter { token in lists.allSatisfy { $0.contains(token) } })
            throw error
        }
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
