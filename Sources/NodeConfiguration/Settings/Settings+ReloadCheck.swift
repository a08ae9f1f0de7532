extension Settings {
    /// For a check beside a node that reloads: throws the faults of that reload and of the next start. Reads no named pipe,
    /// since its content is meant for the node. Blocks.
    ///
    /// - Returns: the settings without the credentials that come through pipes, and whether they have their cluster key.
    ///   `nil`: the configuration itself is a pipe.
    package static func resolveWithoutPipes(_ path: String, flags: [String: String], transports: TransportRegistry)
        throws(ConfigurationError) -> (settings: Settings, hasKey: Bool)?
    {
        guard !FileLocator().isNamedPipe(path) else { return nil }
        let flags: [String: String] = flags.merging(["config": path]) { $1 }
        let text: String = try ConfigurationFile.read(path).text
        let draft: SettingsDraft
        do throws(ConfigurationError) {
            draft = try SettingsDraft(yaml: text, flags: flags, transports: transports)
        } catch { throw ConfigurationError(path: path, faults: error.faults) }
        let locator: FileLocator = draft.settings.locator
        let hasCollections: Bool = !locator.isNamedPipe(draft.collectionsFile)
        let hasKey: Bool = hasCollections && !locator.isNamedPipe(draft.keyFile)

        var settings: Settings = draft.finished(hostName: ConfigurationFile.hostName())
        if hasCollections { settings = try resolve(flags, transports: transports, isReload: true) }
        if hasKey { settings = try resolve(flags, transports: transports) }
        settings.http.removePipes(locator)
        return (settings, hasKey)
    }
}

extension Settings.HTTP {
    fileprivate mutating func removePipes(_ locator: FileLocator) {
        func isPipe(_ source: Settings.TokenSource?) -> Bool {
            guard case .file(let path)? = source else { return false }
            return locator.isNamedPipe(path)
        }
        if isPipe(tokens) { tokens = nil }
        if isPipe(adminTokens) { adminTokens = nil }
        roles = roles.filter { !isPipe($0.value) }
        let tlsFiles: [String?] = [tls?.certificate, tls?.key, tls?.clientCA]
        if tlsFiles.contains(where: locator.isNamedPipe) { tls = nil }
        let jwtFile: String? =
            switch jwt?.keys {
            case .file(let path)?, .secretFile(let path)?: path
            case .url?, nil: jwt?.caFile
            }
        if locator.isNamedPipe(jwtFile) { jwt = nil }
    }
}
